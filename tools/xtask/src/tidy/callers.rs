//! Callers of the management API: each endpoint is called by the console or by a command, or nobody
//! needs it. That each has a handler is tested in `mgmt-server`.

use coffer_mgmt_api::ENDPOINTS;

use super::Finding;
use super::source::{Repository, Source};

/// The files of the endpoint table. The rule applies to repositories that have one.
pub(super) const TABLE: &str = "mgmt-api/src/table/";
const CLIENTS: [&str; 2] = ["mgmt-ui/src/", "cli/src/remote/"];

pub(super) fn check(repository: &Repository) -> Vec<Finding> {
    let names = ENDPOINTS.iter().map(|line| line.name);
    check_names(repository, &names.collect::<Vec<_>>())
}

fn check_names(repository: &Repository, names: &[&str]) -> Vec<Finding> {
    let tables: Vec<_> =
        repository.sources.iter().filter(|source| source.path.starts_with(TABLE)).collect();
    let is_client = |source: &&Source| CLIENTS.iter().any(|folder| source.path.starts_with(folder));
    let clients: Vec<_> = repository.sources.iter().filter(is_client).collect();
    let uncalled = names.iter().filter(|name| !clients.iter().any(|client| calls(client, name)));
    let advice = |name: &str| {
        format!(
            "nothing in {} calls {name}: build its page or its command, or remove the endpoint",
            CLIENTS.join(" or ")
        )
    };
    // A name that no file declares is from another version of the table, and is skipped.
    let finding = |name: &&str| {
        let (table, line) = tables.iter().find_map(|table| Some((table, line_of(table, name)?)))?;
        Some(table.finding(line, "caller", advice(name)))
    };
    uncalled.filter_map(finding).collect()
}

/// Whether a file names the request of an endpoint outside its tests.
fn calls(client: &Source, name: &str) -> bool {
    client.paths().iter().any(|(path, line)| {
        path.first().is_some_and(|first| first == "coffer_mgmt_api")
            && path.iter().any(|segment| segment == name)
            && !client.is_test_line(*line)
    })
}

/// The line of the table that declares an endpoint.
fn line_of(table: &Source, name: &str) -> Option<usize> {
    let declares = |line: &str| {
        let rest = line.trim_start().strip_prefix(name);
        rest.is_some_and(|rest| rest.starts_with(": "))
    };
    table.text.lines().position(declares).map(|index| index + 1)
}

#[cfg(test)]
mod tests {
    use super::{check, check_names};
    use crate::tidy::tree::{Tree, places};

    const TABLE: &str = "mgmt-api/src/table/server.rs";

    #[test]
    fn an_endpoint_that_nobody_calls_is_found() {
        let tests = "#[cfg(test)]\nmod tests {\n    use coffer_mgmt_api::Tested;\n}\n";
        let tree = Tree::new()
            .with(
                TABLE,
                "endpoints! {\n    Called: Get;\n    Tested: Get;\n    Forgotten: Get;\n}\n",
            )
            .with("mgmt-ui/src/a.rs", "use coffer_mgmt_api::{Called, Line};\n")
            .with("mgmt-ui/src/b.rs", "use crate::parts::Forgotten;\n// Forgotten\n")
            .with("cli/src/remote/c.rs", tests)
            .with("server/lib/src/d.rs", "use coffer_mgmt_api::Forgotten;\n");
        let findings = check_names(&tree.read(), &["Called", "Tested", "Forgotten"]);
        let found =
            ["mgmt-api/src/table/server.rs:3: caller", "mgmt-api/src/table/server.rs:4: caller"];
        assert_eq!(places(&findings), found);
    }

    #[test]
    fn a_command_is_a_caller_too() {
        let call = "fn f() { call(&coffer_mgmt_api::Called {}); }\n";
        let tree = Tree::new().with(TABLE, "Called: Get;").with("cli/src/remote/a.rs", call);
        assert_eq!(check_names(&tree.read(), &["Called"]), []);
    }

    #[test]
    fn a_repository_without_the_table_has_no_endpoints() {
        assert_eq!(check(&Tree::new().with("a/src/lib.rs", "").read()), []);
    }
}
