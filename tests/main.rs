//! All integration tests, as one program. So shared code is compiled once, and tests that wait overlap with those that work.

mod harness;
mod suite;

#[cfg(unix)]
mod chaos;
mod checker;
mod connections;
mod features;
mod fronts;
mod releases;
mod repo;
mod shutdown;

#[test]
fn each_file_of_tests_is_part_of_this_program() {
    let tests = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests");
    for folder in ["", "connections", "features", "fronts", "repo", "shutdown", "suite"] {
        let list = tests.join(folder).join(if folder.is_empty() { "main.rs" } else { "mod.rs" });
        let listed = std::fs::read_to_string(&list).unwrap().replace("r#", "");
        for entry in std::fs::read_dir(tests.join(folder)).unwrap() {
            let file = entry.unwrap().file_name().into_string().unwrap();
            let Some(name) = file.strip_suffix(".rs").filter(|name| !["main", "mod", "simulation"].contains(name))
            else {
                continue;
            };
            assert!(listed.contains(&format!("mod {name};")), "{} lacks `mod {name};`", list.display());
        }
    }
}
