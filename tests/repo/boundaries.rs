//! The direction of imports, and what the core must not do.
//!
//! All of `src/` but `driver/`, `threads/` and `testing/` decides and never waits: it has no socket, thread, sleep or clock. A
//! folder imports only from those below it. No front-end names the other. Only the dev-dependencies have an executor.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The folders of `src/`, from the top to the bottom.
const FOLDERS: [&str; 13] = [
    "internal",
    "testing",
    "features",
    "api",
    "driver",
    "threads",
    "worker",
    "queue",
    "events",
    "handler",
    "sql",
    "connection",
    "job",
];

/// The single files below all folders.
const TOOLS: [&str; 9] = ["duration", "error", "hash", "limits", "manual", "panic_boundary", "sync", "text", "time"];

/// Imports that point up, each for a reason: who imports, and what.
const UPWARDS: &[(&str, &str)] = &[
    // An error says which jobs of many were enqueued before it.
    ("src/error.rs", "job::enqueued::Enqueued"),
    // An error names the job that its caller has waited for.
    ("src/error.rs", "job::id::JobId"),
    // A worker gets the settings and duties of the features from their registry.
    ("src/driver/worker.rs", "features::registry"),
    ("src/worker/builder.rs", "features::registry::Schedule"),
    ("src/worker/settings.rs", "features::registry::FeatureSettings"),
];

/// These may wait. The rest of `src/` never does.
const WAITING: [&str; 4] = ["src/driver/", "src/threads/", "src/testing/", "src/features/doctor/driver.rs"];

/// Words that files must not contain, comments left out.
struct Rule {
    folders: &'static [&'static str],
    forbidden: &'static [&'static str],
    /// Files, folders that end with a slash, and roles in features. Each is exempt for a reason.
    exempt: &'static [&'static str],
}

const RULES: &[Rule] = &[
    Rule {
        folders: &["src"],
        forbidden: &[
            "Instant::now",
            "SystemTime::now",
            "sleep(",
            "TcpStream",
            "UnixStream",
            "crossbeam",
            "async_io",
            "async_channel",
            "futures_lite",
            "futures_util",
            "postgres::Client",
            "tokio_postgres::Client",
        ],
        exempt: &WAITING,
    },
    // A step only asks which thread runs it.
    Rule {
        folders: &["src"],
        forbidden: &["thread::"],
        exempt: &[WAITING[0], WAITING[1], WAITING[2], WAITING[3], "src/handler/steps/admission.rs"],
    },
    // Outside the driver, code awaits nothing but replies: of a `Runner`, a worker or the application's client.
    Rule {
        folders: &["src"],
        forbidden: &[".await", "async fn", "async move"],
        exempt: &[
            "src/driver/",
            "src/threads/",
            "src/testing/",
            "src/api/",
            "src/handler/ending.rs",
            "src/internal.rs",
            "src/queue/by_search_path.rs",
            "src/queue/runner.rs",
            "src/queue/transactions.rs",
            "api",
            "calls",
            "driver",
        ],
    },
    // A panic must not poison a lock.
    Rule { folders: &["src", "blocking", "async"], forbidden: &["PoisonError", "std::sync::Mutex"], exempt: &[] },
    // A logger may panic, and these calls stand where that would end a worker.
    Rule {
        folders: &["src", "blocking", "async"],
        forbidden: &["log::error!", "log::warn!", "log::info!", "log::debug!", "log::log!"],
        exempt: &["src/panic_boundary.rs"],
    },
    // The test kit works with the front-end that is there, and each feature adds methods to both.
    Rule {
        folders: &["src"],
        forbidden: &["crate::blocking", "crate::r#async"],
        exempt: &["src/testing/", "src/api/", "src/internal.rs", "api"],
    },
    // The core decides whether to encrypt. Only those who talk to the server do it.
    Rule {
        folders: &["src"],
        forbidden: &["connection::tls", "tokio_rustls"],
        exempt: &["src/connection/tls/", "src/driver/"],
    },
    Rule {
        folders: &["blocking"],
        forbidden: &["r#async", "async_io", "async_channel", "futures_", ".await"],
        exempt: &[],
    },
    Rule { folders: &["async"], forbidden: &["crate::blocking", "crossbeam", "parking_lot"], exempt: &[] },
    Rule {
        folders: &["src", "blocking", "async"],
        forbidden: &[
            "tokio::spawn",
            "tokio::runtime",
            "tokio::task",
            "tokio::time",
            "smol::",
            "async_std",
            "async_executor",
        ],
        exempt: &[],
    },
];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The Rust files below a folder of this package, by their names in it.
fn files(folder: &str) -> Vec<String> {
    fn add(folder: &Path, found: &mut Vec<PathBuf>) {
        for entry in fs::read_dir(folder).expect("the folder is there") {
            let path = entry.expect("its entries can be read").path();
            if path.is_dir() {
                add(&path, found);
            } else if path.extension().is_some_and(|extension| extension == "rs") {
                found.push(path);
            }
        }
    }
    let mut found = Vec::new();
    add(&root().join(folder), &mut found);
    found.sort();
    let name =
        |path: &PathBuf| path.strip_prefix(root()).expect("a file of this package").to_string_lossy().into_owned();
    found.iter().map(name).collect()
}

fn text(file: &str) -> String {
    fs::read_to_string(root().join(file)).expect("source is text")
}

/// The numbered lines without comments, because documentation may name what code must not.
fn code(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.lines().enumerate().map(|(number, line)| (number + 1, line.split("//").next().unwrap_or("")))
}

/// A file's text without its unit tests.
fn without_tests(text: &str) -> &str {
    text.split("#[cfg(test)]\nmod tests {").next().unwrap_or("")
}

/// Tests may wait, and name executors.
fn is_test(file: &str) -> bool {
    file.split('/').any(|part| part == "tests" || part == "tests.rs")
}

fn violations(rule: &Rule) -> Vec<String> {
    let mut found = Vec::new();
    for file in rule.folders.iter().flat_map(|folder| files(folder)) {
        let is_exempt = |exempt: &&str| file.starts_with(exempt) || role(&module(&file)) == Some(*exempt);
        if is_test(&file) || rule.exempt.iter().any(is_exempt) {
            continue;
        }
        for (number, line) in code(without_tests(&text(&file))) {
            let word = rule.forbidden.iter().find(|word| line.contains(**word));
            found.extend(word.map(|word| format!("{file}:{number}: `{word}`")));
        }
    }
    found
}

/// The paths behind each `crate::` of a line.
fn crate_paths(line: &str) -> impl Iterator<Item = &str> {
    line.split("crate::").skip(1)
}

/// The path of a file's module.
fn module(file: &str) -> Vec<&str> {
    file.trim_start_matches("src/").trim_end_matches(".rs").trim_end_matches("/mod").split('/').collect()
}

/// The paths that a line of this module names, from the root of the crate.
fn imports<'a>(module: &[&'a str], line: &'a str) -> Vec<Vec<&'a str>> {
    let paths = line.split(|letter: char| !letter.is_alphanumeric() && !"_:".contains(letter));
    let resolve = |path: &'a str| {
        let mut names = module.to_vec();
        for name in path.split_terminator("::") {
            match name {
                "crate" => names.clear(),
                "super" => _ = names.pop(),
                name => names.push(name),
            }
        }
        names
    };
    paths.filter(|path| path.starts_with("crate::") || path.starts_with("super::")).map(resolve).collect()
}

/// The role of a module in its feature, such as `duty`.
fn role<'a>(path: &[&'a str]) -> Option<&'a str> {
    if let ["features", _, role, ..] = path { Some(role) } else { None }
}

/// 0 is the top. Statements stand beside the code that sends them, but belong to the level of `sql`.
fn level(path: &[&str]) -> Option<usize> {
    let folder = match *path {
        ["features", ..] => "features",
        ["schema", ..] | [_, "queries", ..] | [_, _, "queries", ..] => "sql",
        [tool, ..] if TOOLS.contains(&tool) => return Some(FOLDERS.len()),
        _ => path.first()?,
    };
    FOLDERS.iter().position(|it| *it == folder)
}

#[test]
fn imports_point_at_the_core_and_the_core_never_waits() {
    let found: Vec<String> = RULES.iter().flat_map(violations).collect();
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn a_folder_imports_only_from_those_below_it() {
    let mut found = BTreeSet::new();
    for file in files("src").into_iter().filter(|file| !is_test(file)) {
        let own = module(&file);
        let Some(here) = level(&own) else { continue };
        for (_, line) in code(without_tests(&text(&file))) {
            let upwards = imports(&own, line).into_iter().filter(|path| level(path).is_some_and(|there| there < here));
            found.extend(upwards.map(|path| (file.clone(), path.join("::"))));
        }
    }
    let known = UPWARDS.iter().map(|(file, path)| ((*file).to_owned(), (*path).to_owned())).collect();
    assert_eq!(found, known, "left: what there is; right: what `UPWARDS` allows");
}

#[test]
fn the_macro_has_the_librarys_parser_of_durations() {
    let (original, copy) = ("src/duration.rs", "derive/src/duration/parser.rs");
    assert!(text(original) == text(copy), "copy {original} to {copy}");
}

#[test]
fn every_folder_is_known() {
    for entry in fs::read_dir(root().join("src")).expect("the folder is there") {
        let path = entry.expect("its entries can be read").path();
        let name = path.file_stem().expect("a name").to_string_lossy().into_owned();
        let known = level(&[&name]).is_some() || name == "lib";
        assert!(known, "{name}: add it to `FOLDERS` or `TOOLS`, where its imports put it");
    }
}

#[test]
fn imports_name_the_module_that_defines_a_thing() {
    let mut found = Vec::new();
    for file in
        ["src", "blocking", "async", "tests/fuzzing", "tests/interleavings"].iter().flat_map(|folder| files(folder))
    {
        let text = text(&file);
        // `pub use` is the public interface, which has its names from lib.rs.
        for (number, line) in code(&text).filter(|(_, line)| !line.trim_start().starts_with("pub use")) {
            let through_lib =
                |path: &str| path.starts_with(|letter: char| letter.is_uppercase() || "{*".contains(letter));
            if crate_paths(line).any(through_lib) {
                found.push(format!("{file}:{number}: {}", line.trim()));
            }
        }
    }
    assert!(found.is_empty(), "these import through lib.rs:\n{}", found.join("\n"));
}

/// A module's attribute holds for its submodules, too.
#[test]
fn every_core_file_denies_the_clock() {
    let denies = |file: &str| text(file).contains("\n#![deny(clippy::disallowed_methods)]\n");
    let folders = |file: &str| {
        let folders = Path::new(file).ancestors().skip(1).take_while(|folder| *folder != Path::new("src"));
        folders.map(|folder| folder.join("mod.rs")).filter(|module| root().join(module).exists()).collect::<Vec<_>>()
    };
    let waits = |file: &str| WAITING.iter().any(|folder| file.starts_with(folder));
    for file in files("src").into_iter().filter(|file| file != "src/lib.rs" && !is_test(file) && !waits(file)) {
        let denied = denies(&file) || folders(&file).iter().any(|module| denies(&module.to_string_lossy()));
        assert!(denied, "{file}: neither this file nor a module above it denies `disallowed_methods`");
        let text = text(&file);
        let lifted = code(without_tests(&text)).any(|(_, line)| {
            line.contains("disallowed_methods") && !line.contains("#![deny(clippy::disallowed_methods)]")
        });
        assert!(!lifted, "{file} lifts the ban of clocks");
    }
}

#[test]
fn nothing_outside_the_dev_dependencies_brings_an_executor() {
    let manifest = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("Cargo.toml")).expect("a manifest");
    let dependencies = manifest.split("[dev-dependencies]").next().unwrap_or("");
    for line in dependencies.lines().filter(|line| line.starts_with("tokio ")) {
        assert!(line.contains("default-features = false") && !line.contains("rt"), "{line}");
    }
    for executor in ["smol =", "async-std =", "async-executor =", "async-global-executor ="] {
        assert!(!dependencies.contains(executor), "{executor}");
    }
}

/// The name and the rustdoc of each public method in the blocks that begin with `head`.
fn documented_methods(source: &str, head: &str) -> Vec<(String, String)> {
    let lines = source.split(head).skip(1).flat_map(|block| block.lines().take_while(|line| *line != "}"));
    let mut methods = Vec::new();
    let mut rustdoc = String::new();
    for line in lines.map(str::trim) {
        if let Some(words) = line.strip_prefix("///") {
            rustdoc.push_str(words);
        } else if let Some((before, signature)) = line.split_once("fn ") {
            let name = signature.split(['(', '<']).next().unwrap_or_default();
            let rustdoc = std::mem::take(&mut rustdoc);
            if before.starts_with("pub ") || head.contains("trait") {
                methods.push((name.to_owned(), rustdoc));
            }
        }
    }
    methods
}

/// The rustdoc of the methods in `differing` has an example or a caveat for its own front-end.
fn assert_same_methods(blocking: &[(String, String)], futures: &[(String, String)], differing: &[&str]) {
    assert!(!blocking.is_empty());
    let names = |methods: &[(String, String)]| methods.iter().map(|(name, _)| name.clone()).collect::<Vec<_>>();
    assert_eq!(names(blocking), names(futures));
    let pairs = blocking.iter().zip(futures);
    let found: Vec<_> = pairs.filter(|(one, other)| one != other).map(|((name, _), _)| name).collect();
    assert_eq!(found, differing, "these methods have another rustdoc in each front-end");
}

#[test]
fn both_queues_have_the_same_methods_with_the_same_documents() {
    let shared: String = ["src/api", "src/features"].into_iter().flat_map(files).map(|file| text(&file)).collect();
    let methods = |front: &str| {
        let own = text(&format!("{}/queue.rs", front.trim_start_matches("r#")));
        let mut methods = documented_methods(&own, "impl Queue {");
        methods.extend(documented_methods(&shared, &format!("impl crate::{front}::Queue {{")));
        methods
    };
    let with_examples = [
        "enqueue",
        "call",
        "enqueue_many",
        "enqueue_with",
        "enqueue_many_with",
        "cancel",
        "set_priority_all",
        "as_user",
        "job",
        "jobs",
        "erase_lane",
        "end_leases",
        "set_limits",
        "retry",
        "if_still",
        "signal",
        "push_signal",
        "push_or_start",
    ];
    assert_same_methods(&methods("blocking"), &methods("r#async"), &with_examples);
}

#[test]
fn both_front_ends_have_the_same_steps_with_the_same_documents() {
    let methods = |file: &str| documented_methods(&text(file), "pub trait Steps: Sealed {");
    assert_same_methods(&methods("blocking/steps.rs"), &methods("async/steps.rs"), &["step"]);
}

#[test]
fn no_private_type_has_the_name_of_a_public_one() {
    let mut public = BTreeSet::new();
    let mut private = BTreeSet::new();
    for file in ["src", "blocking", "async"].into_iter().flat_map(files).filter(|file| !is_test(file)) {
        for (_, line) in code(without_tests(&text(&file))) {
            let definition = ["struct ", "enum ", "trait "].into_iter().find_map(|keyword| line.split_once(keyword));
            let Some((visibility, rest)) = definition else { continue };
            let name: String = rest.chars().take_while(|letter| letter.is_alphanumeric()).collect();
            let names = if visibility.trim() == "pub" { &mut public } else { &mut private };
            names.insert(name);
        }
    }
    assert!(public.contains("Context") && private.contains("WorkerContext"));
    assert_eq!(&public & &private, BTreeSet::new());
}

#[test]
fn only_the_engine_knows_the_engine_and_changes_what_its_parts_share() {
    const ENGINE: &str = "src/worker/engine.rs";
    let found = violations(&Rule {
        folders: &["src/worker", "src/features"],
        forbidden: &["Engine", "&mut WorkerContext", "&mut Connections", "&mut Shutdown"],
        exempt: &[ENGINE],
    });
    assert!(found.is_empty(), "{}", found.join("\n"));
    let blocks: usize = files("src").iter().map(|file| text(file).matches("impl Engine ").count()).sum();
    assert_eq!(blocks, 1);
    assert!(text(ENGINE).lines().count() < 400, "it only routes");
}

#[test]
fn the_state_of_each_part_of_the_worker_is_private() {
    let sources = ["src/worker", "src/features"].into_iter().flat_map(files).filter(|file| !is_test(file));
    let all: String = sources.map(|file| text(&file)).collect();
    let duties = all.split("impl Duty for ").skip(1).filter_map(|rest| rest.split(' ').next());
    let parts: Vec<_> = duties.chain(["Engine", "Claimer", "Settler", "Runs", "Connections", "Shutdown"]).collect();
    assert!(parts.contains(&"Renewer") && parts.contains(&"Scheduler"), "{parts:?}");
    for part in parts {
        let definition = [(" {", "\n}"), ("(", "\n"), (";", "\n")]
            .into_iter()
            .find_map(|(open, close)| all.split_once(&format!("struct {part}{open}"))?.1.split(close).next());
        assert!(!definition.expect("it is a struct").contains("pub"), "{part} has a public field");
    }
}
