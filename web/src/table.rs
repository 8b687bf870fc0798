//! The tables of all pages.

use maud::{Html, html};

/// A column, with its title.
pub(crate) enum Column {
    Text(&'static str),
    Number(&'static str),
}

/// A table whose rows become cards on a narrow screen, so that nothing is out of sight. A cell names itself there with `data-label`.
pub(crate) fn cards(caption: Option<&str>, columns: impl IntoIterator<Item = Column>, rows: Html) -> Html {
    html! { div.cards { (table(caption, columns, rows)) } }
}

fn table(caption: Option<&str>, columns: impl IntoIterator<Item = Column>, rows: Html) -> Html {
    let head = |column| match column {
        Column::Text(title) => html! { th scope="col" { (title) } },
        Column::Number(title) => html! { th.number scope="col" { (title) } },
    };
    html! {
        div.table {
            table {
                @if let Some(caption) = caption { caption { (caption) } }
                thead { tr { @for column in columns { (head(column)) } } }
                tbody { (rows) }
            }
        }
    }
}
