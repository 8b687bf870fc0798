//! The names of several queues, and the links between their pages.

use maud::{Html, html};

/// Paths of the first level that no queue can have.
const TAKEN: [&str; 6] = ["", ".", "..", "style.css", "refresh.js", "icon.svg"];

/// The page of all queues.
pub(crate) const ALL: &str = "overview";

/// A queue among others.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Mount {
    pub(crate) name: String,
    /// The folder of its pages, as it stands in addresses.
    pub(crate) folder: String,
}

/// Gives each queue a folder of its own.
pub(crate) fn mounts(names: impl Iterator<Item = String>) -> Vec<Mount> {
    let mut mounts: Vec<Mount> = Vec::new();
    for name in names {
        let mut folder = escaped(&name);
        while folder == ALL || TAKEN.contains(&&*folder) || mounts.iter().any(|it| it.folder == folder) {
            folder.push('-');
        }
        mounts.push(Mount { name, folder });
    }
    mounts
}

fn escaped(name: &str) -> String {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte);
    let escape = |byte| if is_plain(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") };
    name.bytes().map(escape).collect()
}

/// A menu that leads to the same page of the other queues. It needs no script.
pub(crate) fn menu(mounts: &[Mount], here: Option<&Mount>, page: &str) -> Html {
    let up = if here.is_some() { "../" } else { "" };
    html! {
        details.queues {
            summary { (here.map_or("All queues", |here| &here.name)) }
            nav aria-label="Queues" {
                a href={ (up) (ALL) } aria-current=[here.is_none().then_some("page")] { "All queues" }
                @for it in mounts {
                    a href={ (up) (it.folder) "/" (page) } aria-current=[(Some(it) == here).then_some("true")] { (it.name) }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_queue_has_a_folder_that_fits_into_an_address() {
        let names = ["north", "north", "overview", "a/b {ö}", "..", ""];
        let folders: Vec<String> =
            mounts(names.map(str::to_owned).into_iter()).into_iter().map(|it| it.folder).collect();
        assert_eq!(folders, ["north", "north-", "overview-", "a%2Fb%20%7B%C3%B6%7D", "..-", "-"]);
    }
}
