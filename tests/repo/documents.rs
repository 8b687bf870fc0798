//! Checks that each command, link, program and manifest in the documents works.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Commands that need no file of ours.
const OTHERS: &[&str] = &["cargo run", "cargo new", "git worktree add", "MILLIONS=", "DATABASE_URL="];

/// The path of this repository in commands of a reader's own package.
const CLONE: &str = "../venturi";

/// `scripts/release/check-manual` builds this page, because the workspace does not depend on sqlx.
const TUTORIAL: &str = "docs/start/tutorial.md";

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn text(path: impl AsRef<Path>) -> String {
    fs::read_to_string(root().join(path)).expect("the file is text")
}

/// The path of each document in this package.
fn documents() -> Vec<PathBuf> {
    let mut found = Vec::new();
    let manual = ["docs", "docs/start", "docs/guides", "docs/operate", "docs/reference", "docs/internals"];
    for folder in ["", "migrations", "migrations/functions", "benches", "examples"].into_iter().chain(manual) {
        let entries = fs::read_dir(root().join(folder)).expect("the folder is there");
        let paths = entries.map(|entry| entry.expect("its entries can be read").path());
        found.extend(paths.filter(|path| path.extension().is_some_and(|it| it == "md")));
    }
    found.iter().map(|path| path.strip_prefix(root()).expect("it is in the package").to_owned()).collect()
}

/// The lines of all code blocks in one of these languages.
fn blocks(document: &str, languages: &[&str]) -> Vec<String> {
    let mut lines = Vec::new();
    let mut inside = None;
    for line in document.lines() {
        match line.trim_start().strip_prefix("```") {
            Some("") if inside.is_some() => inside = None,
            Some(language) if inside.is_none() => inside = Some(languages.contains(&language)),
            _ if inside == Some(true) => lines.push(line.to_owned()),
            _ => {}
        }
    }
    lines
}

/// The names after `--example` and `--bench`.
fn targets(command: &str) -> Vec<&str> {
    let words = command.split_whitespace();
    let pairs = words.clone().zip(words.skip(1));
    pairs.filter(|(option, _)| ["--example", "--bench"].contains(option)).map(|(_, name)| name).collect()
}

fn is_target(manifest: &str, name: &str) -> bool {
    manifest.contains(&format!("name = \"{name}\"")) || root().join(format!("examples/{name}/main.rs")).is_file()
}

#[test]
fn every_command_names_a_script_or_a_program_that_is_there() {
    let manifest = text("Cargo.toml");
    let mut wrong = Vec::new();
    for document in documents() {
        for line in blocks(&text(&document), &["sh"]) {
            let command = line.split('#').next().unwrap_or_default().trim();
            let command = command.strip_prefix(&format!("{CLONE}/")).unwrap_or(command);
            let mut words = command.split_whitespace().skip_while(|word| word.contains('='));
            let known = match words.next() {
                None => true,
                Some(script) if script.contains('/') => root().join(script).is_file(),
                Some("cargo") if !targets(command).is_empty() => {
                    targets(command).into_iter().all(|name| is_target(&manifest, name))
                }
                Some("cd") => words.next().is_some_and(|folder| root().join(folder).is_dir()),
                // cli/tests/command/page.rs and cli/tests/command/backups.rs run these.
                Some("venturi" | "echo" | "psql" | "pg_dump" | "pg_restore") => true,
                Some(_) => OTHERS.iter().any(|other| command.starts_with(other)),
            };
            if !known {
                wrong.push(format!("{}: {line}", document.display()));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn every_script_is_described() {
    let described = text("CONTRIBUTING.md");
    for folder in ["scripts", "scripts/release", "scripts/tools"] {
        for entry in fs::read_dir(root().join(folder)).expect("scripts are there") {
            let name = format!("{folder}/{}", entry.expect("an entry").file_name().to_string_lossy());
            assert!(described.contains(&name), "CONTRIBUTING.md does not tell of {name}");
        }
    }
}

/// The anchor that GitHub makes of a heading.
fn anchor(heading: &str) -> String {
    let letters = heading.trim().to_lowercase();
    letters
        .chars()
        .filter_map(|it| if it == ' ' { Some('-') } else { (it.is_alphanumeric() || "-_".contains(it)).then_some(it) })
        .collect()
}

fn anchors(document: &str) -> BTreeSet<String> {
    let headings = document.lines().filter(|line| line.starts_with('#'));
    headings.map(|line| anchor(line.trim_start_matches('#'))).collect()
}

#[test]
fn every_link_leads_somewhere() {
    let mut wrong = Vec::new();
    for document in documents() {
        let page = text(&document);
        let inline = page.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        let defined = page.lines().filter_map(|line| Some(line.strip_prefix('[')?.split_once("]: ")?.1));
        for link in inline.chain(defined) {
            // This is code, or a link to another site.
            if link.contains("://") || link.contains(' ') || link.is_empty() {
                continue;
            }
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let folder = document.parent().unwrap_or(Path::new(""));
            let target = if file.is_empty() { document.clone() } else { folder.join(file) };
            let there = root().join(&target);
            if !there.exists() || !anchor.is_empty() && !anchors(&text(&target)).contains(anchor) {
                wrong.push(format!("{}: {link}", document.display()));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The Rust and SQL files in a folder and below it.
fn sources(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).expect("the folder is there") {
        let path = entry.expect("its entries can be read").path();
        if path.is_dir() {
            sources(&path, found);
        } else if path.extension().is_some_and(|it| it == "rs" || it == "sql") {
            found.push(path);
        }
    }
}

/// The files of this package that a text names between backticks.
fn named_files(text: &str) -> impl Iterator<Item = &str> {
    let folders = ["async/", "benches/", "blocking/", "docs/", "migrations/", "scripts/", "src/", "tests/"];
    let endings = [".rs", ".sql", ".md", ".txt", "/"];
    text.split('`').filter(move |word| {
        folders.iter().any(|folder| word.starts_with(folder)) && endings.iter().any(|ending| word.ends_with(ending))
    })
}

#[test]
fn every_file_that_a_document_or_comment_names_is_there() {
    let mut files: Vec<_> = documents().iter().map(|document| root().join(document)).collect();
    for folder in ["async", "benches", "blocking", "migrations", "src", "tests"] {
        sources(&root().join(folder), &mut files);
    }
    for file in files {
        let text = text(&file);
        // The reader's own program.
        for named in named_files(&text).filter(|named| *named != "src/main.rs") {
            assert!(root().join(named).exists(), "{} names {named}, which is not there", file.display());
        }
    }
}

/// A doctest includes the document. Blocks with `ignore` are excerpts.
#[test]
fn every_program_in_a_document_is_compiled() {
    let doctests = text("src/manual.rs") + &text("adapters/diesel/src/lib.rs").replace("../../../", "../");
    for document in documents() {
        let page = text(&document);
        let mut opened = page.lines().filter(|line| line.trim_start().starts_with("```rust"));
        let has_programs = opened.any(|line| !line.ends_with(",ignore"));
        let included = doctests.contains(&format!("include_str!(\"../{}\")", document.display()));
        assert!(included || !has_programs, "src/manual.rs does not compile what {} shows", document.display());
    }
}

/// rustdoc hides these lines, but a git host shows them.
#[test]
fn no_program_in_a_document_has_hidden_lines() {
    for document in documents() {
        let lines = blocks(&text(&document), &["rust", "rust,no_run", "rust,ignore"]);
        let hidden = lines.iter().find(|line| line.split_whitespace().next() == Some("#"));
        assert_eq!(hidden, None, "in {}", document.display());
    }
}

#[test]
fn every_page_of_the_manual_is_in_its_index() {
    let index = text("docs/README.md");
    for document in documents() {
        let Ok(page) = document.strip_prefix("docs") else { continue };
        let is_listed = index.contains(&format!("]({})", page.display()));
        let needs_no_entry = page.starts_with("internals") || page == Path::new("README.md");
        assert!(is_listed || needs_no_entry, "docs/README.md lacks {}", page.display());
    }
}

/// Whether `scripts/release/check-manual` builds the block. A doctest has no sqlx, and would leave out a test function.
fn is_built_for_a_release(document: &Path, block: &str) -> bool {
    let needs_a_package = block.contains("sqlx") || block.contains("#[tokio::test]");
    let is_guide = document.starts_with("docs/guides") || document == Path::new("README.md");
    document == Path::new(TUTORIAL) || is_guide && needs_a_package
}

#[test]
fn every_excerpt_in_a_document_is_compiled() {
    let squeezed = |code: &str| {
        code.lines().filter_map(|line| line.split("//").next()).flat_map(str::split_whitespace).collect::<String>()
    };
    let wiki = ["src/jobs.rs", "src/glue.rs", "src/lib.rs", "tests/wiki/main.rs"];
    let wiki = wiki.map(|file| text(format!("examples/switching/{file}"))).concat();
    let compiled = squeezed(&(text("tests/repo/excerpts.rs") + &text("web/tests/queues.rs") + &wiki));
    assert!(text("docs/start/switching.md").contains(&text("examples/switching/move.sql")));
    for document in documents() {
        for excerpt in text(&document).split("```rust,ignore").skip(1).filter_map(|rest| rest.split("```").next()) {
            assert!(
                compiled.contains(&squeezed(excerpt)) || is_built_for_a_release(&document, excerpt),
                "tests/repo/excerpts.rs lacks, of {}:{excerpt}",
                document.display()
            );
        }
    }
}

/// Each manifest of a document, as the text of its `[dependencies]` or `[dev-dependencies]`.
fn manifests(document: &Path) -> Vec<String> {
    let page = text(document);
    page.split("```toml\n").skip(1).filter_map(|rest| rest.split("```").next()).map(str::to_owned).collect()
}

/// Lets cargo read the manifest as a reader's own package. This fails if our package or one of the features does not exist.
fn resolve(folder: &Path, manifest: &str) -> Result<(), String> {
    // A git URL or a version would lack the changes that are not committed. scripts/release/check-packages tries both.
    let by_path = |line: &str| {
        let folder = if line.starts_with("venturi-web") { root().join("web") } else { root().to_owned() };
        let source = line.split_once("git = \"").or_else(|| line.split_once("version = \""));
        match source.and_then(|(head, rest)| Some((head, rest.split_once('"')?.1))) {
            Some((head, tail)) if head.starts_with("venturi") => format!("{head}path = '{}'{tail}\n", folder.display()),
            _ => format!("{line}\n"),
        }
    };
    let manifest: String = manifest.lines().map(by_path).collect();
    // It ends as that of `cargo new` does, for a block without a heading.
    let heading = if manifest.starts_with('[') { "" } else { "[dependencies]\n" };
    let package = format!("[package]\nname = \"reader\"\nedition = \"2024\"\n\n[workspace]\n\n{heading}");
    fs::create_dir_all(folder.join("src")).expect("a folder");
    fs::write(folder.join("src/main.rs"), "fn main() {}\n").expect("a program");
    fs::write(folder.join("Cargo.toml"), format!("{package}{manifest}")).expect("a manifest");
    // Offline, cargo finds only the versions that this package uses.
    fs::copy(root().join("Cargo.lock"), folder.join("Cargo.lock")).expect("a lock file");
    let mut cargo = Command::new(env!("CARGO"));
    let done = cargo.args(["tree", "--offline", "--quiet"]).current_dir(folder).output().expect("cargo runs");
    let tree = String::from_utf8_lossy(&done.stdout);
    if !done.status.success() {
        return Err(String::from_utf8_lossy(&done.stderr).into_owned());
    }
    if tree.contains(env!("CARGO_PKG_NAME")) { Ok(()) } else { Err(format!("this package is not in\n{tree}")) }
}

#[test]
fn every_manifest_in_a_document_can_be_used() {
    let folder = std::env::temp_dir().join(format!("venturi-documents-{}", std::process::id()));
    let mut wrong = Vec::new();
    let mut read = 0;
    for document in documents().into_iter().filter(|document| document != Path::new(TUTORIAL)) {
        for manifest in manifests(&document) {
            read += 1;
            if let Err(error) = resolve(&folder, &manifest) {
                wrong.push(format!("{}:\n{manifest}{error}", document.display()));
            }
        }
        let stray = text(&document).matches("venturi = {").count()
            - manifests(&document).concat().matches("venturi = {").count();
        if stray > 0 {
            wrong.push(format!(
                "{}: put each manifest into a block of its own, so that it is checked",
                document.display()
            ));
        }
    }
    let _ = fs::remove_dir_all(folder);
    assert!(read > 2, "the README has a manifest, and other pages have more");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
