//! `kmu cluster show`: summarizes a cluster's users, keys, tokens and nodes. It needs no password.

use serde_json::{Value, json};

use super::{ActionOutput, Error};
use kmu_hsm::key::Class;
use kmu_hsm::settings::{Node, Settings};
use kmu_hsm::store::{Location, Store, UserRow};
use kmu_hsm::user::{MAX_LOGIN_FAILURES, UserType};

/// Builds the text and JSON summary of a cluster from its store and settings.
pub fn describe(
    store: &Store,
    location: &Location,
    settings: &Settings,
) -> Result<ActionOutput, Error> {
    store.check()?;
    let view = store.read();
    let users = view.users()?;
    let tokens = view.tokens()?.len();
    let counts = view.keys_by_class()?;
    let public = key_count(&counts, Class::Public);
    let private = key_count(&counts, Class::Private);
    let secret = key_count(&counts, Class::Secret);
    let size = location.directory().map(Store::size);

    let mut text = format!("Cluster state in {location}\n  format {}", Store::FORMAT);
    if let Some(size) = size {
        text += &format!(", {size} bytes");
    }
    text += &format!("\n\nUsers\n{}", user_table(&users));
    text += &format!("\nKeys\n  {public} public, {private} private, {secret} secret\n");
    text += &format!("\nQuorum tokens\n  {tokens}\n");
    let mode = if settings.fips_mode { "FIPS mode" } else { "no FIPS mode" };
    text += &format!("\nNodes ({mode}, sessions talk to {})\n", settings.session_node);
    text.extend(settings.nodes.iter().map(node_line));

    let cluster = json!({
        "directory": location.to_string(),
        "format": Store::FORMAT,
        "bytes": size,
        "users": users.iter().map(user_object).collect::<Value>(),
        "keys": { "public": public, "private": private, "secret": secret },
        "tokens": tokens,
        "fips_mode": settings.fips_mode,
        "session_node": settings.session_node,
        "nodes": settings.nodes.iter().map(node_object).collect::<Value>(),
    });
    Ok(ActionOutput { text, result: Some(json!({ "cluster": cluster })) })
}

/// Looks up a class in the store's pairs of class number and key count.
fn key_count(counts: &[(u8, u64)], class: Class) -> u64 {
    let entry = counts.iter().find(|(number, _)| *number == class.number());
    entry.map_or(0, |(_, count)| *count)
}

fn type_word(row: &UserRow) -> &'static str {
    UserType::from_number(row.user_type).map_or("?", UserType::word)
}

fn user_table(users: &[UserRow]) -> String {
    let mut table = format!(
        "  {:>5}  {:<5}  {:<31}  {:<10}  {}\n",
        "id", "type", "name", "public key", "login failures"
    );
    table.extend(users.iter().map(user_line));
    table
}

fn user_line(row: &UserRow) -> String {
    let key = if row.quorum_key.is_some() { "yes" } else { "no" };
    let locked = if row.login_failures >= MAX_LOGIN_FAILURES { " (locked)" } else { "" };
    format!(
        "  {:>5}  {:<5}  {:<31}  {key:<10}  {}{locked}\n",
        row.id,
        type_word(row),
        row.name,
        row.login_failures
    )
}

fn user_object(row: &UserRow) -> Value {
    json!({
        "id": row.id,
        "type": type_word(row),
        "name": row.name,
        "quorum_key": row.quorum_key.is_some(),
        "login_failures": row.login_failures,
    })
}

fn node_line(node: &Node) -> String {
    let mut text = format!("  {:>5}  {}", node.id, if node.up { "up" } else { "down" });
    if node.synchronization_delay > 0 {
        text += &format!(", keys arrive after {} ms", node.synchronization_delay);
    }
    if node.tampered {
        text += ", tampered with";
    }
    text + "\n"
}

fn node_object(node: &Node) -> Value {
    json!({
        "id": node.id,
        "up": node.up,
        "synchronization_delay": node.synchronization_delay,
        "tampered": node.tampered,
    })
}
