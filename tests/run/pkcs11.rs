//! A small PKCS#11 program, which scripts call as `p11 ACTION LABEL VALUE`.

use std::ptr::null_mut;

use cryptoki_sys::*;
use kmu_test_support::child;
use kmu_test_support::library::{Library, Template, attributes, call, mechanism};

child::programs![program];

/// Defines the shell function `p11`.
pub fn function() -> String {
    let command = child::command(program);
    let words = [command.get_program()].into_iter().chain(command.get_args());
    let words: Vec<_> = words.map(|word| format!("'{}'", word.display())).collect();
    let variables = "KMU_PKCS11=standard ACTION=$1 LABEL=$2 VALUE=$3";
    format!("p11() {{ {variables} {} 2>&1 > /dev/null; }}", words.join(" "))
}

fn program() {
    let [action, label, value] = ["ACTION", "LABEL", "VALUE"].map(|it| std::env::var(it).unwrap());
    let (library, session) = Library::begin();
    let (label, value) = ((CKA_LABEL, label.as_bytes()), value.as_bytes());
    let token = (CKA_TOKEN, &[CK_TRUE][..]);
    let create = |class: CK_OBJECT_CLASS, others: Template<'_>| {
        let common = [(CKA_CLASS, &class.to_ne_bytes()[..]), token, label, (CKA_VALUE, value)];
        library.create(session, &[&common, others].concat()).err().unwrap_or(CKR_OK)
    };
    let object = || find(library, session, &[label])[0];
    let mut renamed = attributes(&[(CKA_LABEL, value)]);
    let code = match action.as_str() {
        "certificate" => {
            let kind = (CKA_CERTIFICATE_TYPE, &CKC_X_509.to_ne_bytes()[..]);
            create(CKO_CERTIFICATE, &[kind, (CKA_SUBJECT, b"subject"), (CKA_ID, &[0xa1])])
        }
        "data" => create(CKO_DATA, &[(CKA_PRIVATE, &[CK_FALSE])]),
        "private" => create(CKO_DATA, &[(CKA_PRIVATE, &[CK_TRUE])]),
        "incomplete" => create(CKO_SECRET_KEY, &[]),
        "destroy" => call!(library, C_DestroyObject(session, object())),
        "copy" => call!(library, C_CopyObject(session, object(), renamed.as_mut_ptr(), 1, &mut 0)),
        "rename" => call!(library, C_SetAttributeValue(session, object(), renamed.as_mut_ptr(), 1)),
        "edit" => {
            let mut edited = attributes(&[(CKA_VALUE, value)]);
            call!(library, C_SetAttributeValue(session, object(), edited.as_mut_ptr(), 1))
        }
        "unwrap" => {
            let (class, kind) = (CKO_SECRET_KEY.to_ne_bytes(), CKK_AES.to_ne_bytes());
            let template = [(CKA_CLASS, &class[..]), (CKA_KEY_TYPE, &kind), token];
            let mut wrap = mechanism(CKM_AES_KEY_WRAP, &mut ());
            wrap.pParameter = null_mut();
            let key = find(library, session, &[(CKA_LABEL, value)])[0];
            let wrapped = library.wrap(session, wrap, object(), key).unwrap();
            library.unwrap(session, wrap, object(), &wrapped, &template).err().unwrap_or(CKR_OK)
        }
        "password" => {
            let (mut old, mut new) = (*b"example_user:example_pwd", *b"example_user:another_pwd");
            call!(library, C_SetPIN(session, old.as_mut_ptr(), 24, new.as_mut_ptr(), 24))
        }
        "list" => return list(library, session),
        _ => panic!("unknown action {action}"),
    };
    std::process::exit(i32::from(code != CKR_OK));
}

fn list(library: Library, session: CK_SESSION_HANDLE) {
    for object in find(library, session, &[]) {
        for type_ in [CKA_CLASS, CKA_LABEL, CKA_ID, CKA_VALUE] {
            let mut value = [0u8; 32];
            let mut wanted =
                CK_ATTRIBUTE { type_, pValue: value.as_mut_ptr().cast(), ulValueLen: 32 };
            let code = call!(library, C_GetAttributeValue(session, object, &mut wanted, 1));
            eprintln!("{code} {value:?}");
        }
    }
}

fn find(
    library: Library,
    session: CK_SESSION_HANDLE,
    template: Template<'_>,
) -> Vec<CK_OBJECT_HANDLE> {
    let (mut wanted, length) = (attributes(template), template.len().try_into().unwrap());
    assert_eq!(call!(library, C_FindObjectsInit(session, wanted.as_mut_ptr(), length)), CKR_OK);
    let (mut found, mut count) = ([0; 100], 0);
    assert_eq!(call!(library, C_FindObjects(session, found.as_mut_ptr(), 100, &mut count)), CKR_OK);
    assert_eq!(call!(library, C_FindObjectsFinal(session)), CKR_OK);
    found[..count.try_into().unwrap()].to_vec()
}
