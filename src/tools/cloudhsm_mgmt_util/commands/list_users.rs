//! The `listUsers` command.

use crate::tools::cloudhsm_mgmt_util::command::Command;
use kmu_hsm::user::User;

const TITLES: &str = "    User Id    \t\tUser Type      \tUser Name      \t\t\t   MofnPubKey  \t \
                      LoginFailureCnt       \t 2FA\n";

pub static COMMAND: Command = Command::new("listUsers", &[], |context, _| {
    context.send_to_each_with(
        |request| request.list_users(),
        |context, number, users| {
            let server_name = context.server_name(number);
            let count = users.len();
            let rows: String = users.iter().map(row).collect();
            context.print(&format!(
                "Users on {server_name}:\nNumber of users found:{count}\n\n{TITLES}{rows}"
            ));
        },
    )
});

fn row(user: &User) -> String {
    let yes_or_no = |value| if value { "YES" } else { "NO" };
    format!(
        "{:>10}     \t\t{:<7}\t\t{:<39}\t{:>3}{:>16}    \t       \t  {}\n",
        user.id,
        user.user_type.word(),
        user.name,
        yes_or_no(user.has_quorum_key),
        user.login_failures,
        yes_or_no(user.has_second_factor)
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use kmu_hsm::user::UserType;

    /// `expected` is copied from the `listUsers` output in Alibaba's documentation of its version
    /// of this tool, because that source preserves the tabs.
    #[test]
    fn user_list_is_spaced_exactly_as_in_the_real_tool() {
        let user = User {
            id: 1,
            name: String::from("admin"),
            user_type: UserType::CryptoOfficer,
            login_failures: 0,
            has_quorum_key: false,
            has_second_factor: false,
        };
        let expected = "         1     \t\tCO     \t\tadmin                                  \t NO\
                        \u{20}              0    \t       \t  NO\n";
        assert_eq!(row(&user), expected);
    }
}
