//! Splits a script into its commands, because Citus refuses several at once.

/// The begin and end of a function's body.
pub(super) const BODY: &str = "$venturi";

/// The most bytes that are sent at once. It is half of a small buffer of a socket.
///
/// The server reads nothing while it runs a command. If its buffer stays full for the time of
/// `tcp_user_timeout`, Linux drops the connection, although the server is alive.
const BYTES_OF_A_GROUP: usize = 32_000;

/// The commands of a script of ours. Each ends where a line ends with a semicolon, unless that is inside a function.
pub(crate) fn commands(script: &str) -> Vec<&str> {
    let mut is_body = false;
    let mut ends = |line: &str| {
        is_body ^= line.matches(BODY).count() % 2 == 1;
        !is_body && line.trim_end().ends_with(';') && !line.starts_with("--")
    };
    let (mut commands, mut rest, mut length) = (Vec::new(), script, 0);
    for line in script.split_inclusive('\n') {
        length += line.len();
        if ends(line) {
            let (command, others) = rest.split_at(length);
            commands.push(command);
            (rest, length) = (others, 0);
        }
    }
    commands.push(rest);
    commands.retain(|command| !command.trim().is_empty());
    commands
}

/// The commands of a script, in groups that are each sent in one round trip.
///
/// A longer command is a group of its own, because the server reads all of it before it begins.
pub(crate) fn groups(script: &str) -> Vec<Vec<&str>> {
    let (mut groups, mut bytes) = (Vec::<Vec<&str>>::new(), 0);
    for command in commands(script) {
        bytes += command.len();
        match groups.last_mut() {
            Some(group) if bytes <= BYTES_OF_A_GROUP => group.push(command),
            _ => {
                groups.push(vec![command]);
                bytes = command.len();
            }
        }
    }
    groups
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_share_a_group_as_long_as_they_fit() {
        let half = BYTES_OF_A_GROUP / 2;
        let command = |bytes: usize| format!("{};\n", "x".repeat(bytes - 2));
        let script = [half, half, 10, 3 * half, 10, 10].map(command).concat();
        let lengths = |group: Vec<&str>| Vec::from_iter(group.into_iter().map(str::len));
        let lengths = Vec::from_iter(groups(&script).into_iter().map(lengths));
        assert_eq!(lengths, [vec![half, half], vec![10], vec![3 * half], vec![10, 10]]);
    }

    #[test]
    fn no_comment_hides_the_end_of_a_command_in_an_upgrade() {
        use super::super::{MIGRATIONS, comments::without_comments};
        for step in MIGRATIONS {
            for command in commands(step.sql) {
                assert!(commands(&without_comments(command)).len() <= 1, "{command}");
            }
        }
    }

    #[test]
    fn each_command_of_the_migrations_is_found() {
        const BEGINNINGS: [&str; 11] = [
            "ALTER ", "COMMENT ", "CREATE ", "DO ", "DROP ", "DELETE ", "INSERT ", "LOCK ", "SET ", "SELECT ",
            "UPDATE ",
        ];
        let database = crate::connection::database::Database::new("host=localhost").unwrap();
        let script = database.migration_script(0).unwrap();
        let script = script.strip_prefix("BEGIN;\n").and_then(|it| it.strip_suffix("COMMIT;\n")).unwrap();
        let all = commands(script);
        assert!(all.len() > 100, "{}", all.len());
        for command in &all {
            let first = command.lines().find(|line| !line.is_empty() && !line.starts_with("--")).unwrap();
            assert!(BEGINNINGS.iter().any(|it| first.starts_with(it)), "{command}");
            let definitions = command.lines().filter(|line| BEGINNINGS[..5].iter().any(|it| line.starts_with(it)));
            assert!(definitions.count() <= 1, "{command}");
        }
        assert_eq!(all.concat(), script);
    }
}
