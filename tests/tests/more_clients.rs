//! More real clients at their default settings, in `make test-more-clients` only: installing them
//! takes longer than `make test` may.

use std::process::Command;
use std::time::Duration;

use coffer_tests::{
    Launch, client_if_any, client_program, client_script, cluster_script, installed,
    package_script, skip, with_client, with_server,
};

const LIMIT: Duration = Duration::from_mins(5);

/// How many tests each script has. If fewer run, the script has lost some.
const SYNC_TESTS: usize = 1;
const FRAME_TESTS: usize = 6;
const LITESTREAM_TESTS: usize = 1;
const RUST_TESTS: usize = 7;
const JAVA_TESTS: usize = 11;
const CONFORMANCE_TESTS: usize = 2;
const IMAGE_TESTS: usize = 3;
const PODMAN_TESTS: usize = 1;
const DOCKER_TESTS: usize = 1;
const YARN_TESTS: usize = 2;
const NPM_TESTS: usize = 3;
const OPENAPI_TESTS: usize = 3;

#[test]
fn pyarrow_pandas_and_smart_open() {
    let python = installed("more/bin/python");
    with_server(|server| {
        client_program(&python, server).arg("more/frames.py").passes(FRAME_TESTS, LIMIT);
    });
}

#[test]
fn openapi_validator_generator_and_fuzzer() {
    let python = installed("more/bin/python");
    // The only place, besides its own drive, that generated requests may name to the server.
    let scratch = tempfile::tempdir().expect("a directory");
    let mut server = Launch::on(&scratch.path().join("drive")).start();
    // Backups to the unusable targets among them fail with a warning.
    server.announce("coffer::backup::jobs");
    client_program(&python, &server)
        .arg("more/management_api.py")
        .text("MANAGEMENT", &format!("http://{}", server.management))
        .text("SCHEMATHESIS_TELEMETRY", "false")
        .env("SCRATCH", scratch.path())
        .env("HYPOTHESIS_STORAGE_DIRECTORY", &scratch.path().join("hypothesis"))
        .passes(OPENAPI_TESTS, 2 * LIMIT);
    server.stop();
}

#[test]
fn aws_cli_syncs() {
    with_server(|server| {
        client_script("cli.py", server).arg("Sync").passes(SYNC_TESTS, LIMIT);
    });
}

#[test]
fn aws_sdk_for_rust() {
    let program = installed("rust/debug/coffer-clients");
    with_server(|server| client_program(&program, server).arg("aws-sdk").passes(RUST_TESTS, LIMIT));
}

#[test]
fn object_store_for_rust() {
    let program = installed("rust/debug/coffer-clients");
    with_server(|server| {
        client_program(&program, server).arg("object-store").passes(RUST_TESTS, LIMIT);
    });
}

#[test]
fn litestream() {
    with_client("go/litestream", "litestream.py", LITESTREAM_TESTS, LIMIT);
}

#[test]
fn aws_sdk_for_java() {
    let Some(java) = client_if_any("java", "java/bin/java") else { return };
    let Some(library) = client_if_any("maven-packages", "java/lib") else { return };
    with_server(|server| {
        let script = client_program(&java, server).arg("-cp");
        let script = script.arg(&format!("{}/*", library.display()));
        script.arg("java/Sdk.java").passes(JAVA_TESTS, LIMIT);
    });
}

#[test]
fn oci_conformance() {
    let programs = installed("oci");
    package_script("conformance.py").env("CLIENT", &programs).passes(CONFORMANCE_TESTS, LIMIT);
}

#[test]
fn a_layer_above_5_gib() {
    package_script("large_layer.py").passes(1, 2 * LIMIT);
}

#[test]
fn crane_oras_and_regctl() {
    let programs = installed("oci");
    let script = package_script("with_images.py").env("CLIENT", &programs);
    script.arg("InGo").passes(IMAGE_TESTS, LIMIT);
}

#[test]
fn podman_and_buildah() {
    if ["podman", "buildah"].iter().all(|name| client_if_any(name, name).is_some()) {
        package_script("with_images.py").arg("Podman").passes(PODMAN_TESTS, LIMIT);
    }
}

#[test]
fn docker() {
    if !Command::new("docker").arg("info").output().is_ok_and(|info| info.status.success()) {
        skip("no docker daemon is running");
        return;
    }
    package_script("with_images.py").arg("Docker").passes(DOCKER_TESTS, LIMIT);
}

#[test]
fn a_kill_at_each_step_of_a_publish() {
    if client_if_any("strace", "strace").is_some() {
        package_script("each_step.py").passes(1, 2 * LIMIT);
    }
}

#[test]
fn npm_12() {
    let modules = installed("npm12/node_modules");
    let script = package_script("with_npm.py").env("CLIENT", &modules);
    script.arg("WithNpm").passes(NPM_TESTS, LIMIT);
}

#[test]
fn older_and_newer_zig() {
    for version in ["0.14.1", "0.16.0", "0.17.1"] {
        let zig = installed(&format!("zig-{version}/ziglang"));
        package_script("with_zig.py").env("CLIENT", &zig).arg("WithZig").passes(3, 2 * LIMIT);
    }
}

#[test]
fn pygithub_and_octokit() {
    let octokit = installed("octokit/node_modules");
    let python = installed("more/bin/python");
    let script = package_script("with_github_clients.py").env("PYGITHUB", &python);
    script.env("OCTOKIT", &octokit).passes(2, LIMIT);
}

#[test]
fn yarn() {
    let modules = installed("yarn/node_modules");
    let script = package_script("with_yarn.py").env("CLIENT", &modules);
    script.env("NPM", &installed("npm/node_modules/.bin")).passes(YARN_TESTS, LIMIT);
}

#[test]
fn yarn_and_bun_audit() {
    let modules = installed("yarn/node_modules");
    let script = package_script("audits.py").env("CLIENT", &installed("npm/node_modules"));
    script.env("MORE_CLIENTS", &modules).arg("OtherClients").passes(3, LIMIT);
}

/// Runs a class of a script whose first program is its client, unless a program is missing.
fn with_programs(script: &str, class: &str, programs: &[&str], tests: usize) {
    let find = |path: &&str| client_if_any(path.rsplit('/').next()?, path);
    let Some(found) = programs.iter().map(find).collect::<Option<Vec<_>>>() else { return };
    package_script(script).env("CLIENT", &found[0]).arg(class).passes(tests, 3 * LIMIT);
}

/// Reports the test as skipped unless all these variables are set.
fn has_origins(variables: &[&str]) -> bool {
    let missing =
        variables.iter().find(|name| std::env::var_os(name).is_none_or(|it| it.is_empty()));
    if let Some(name) = missing {
        skip(&format!("{name} is not set; see with_public_origins.py"));
    }
    missing.is_none()
}

fn with_public_origin(class: &str, program: &str, variables: &[&str], tests: usize) {
    if has_origins(variables) {
        with_programs("with_public_origins.py", class, &[program], tests);
    }
}

#[test]
fn dotnet() {
    let dotnet = installed("conda/dotnet/lib/dotnet/dotnet");
    package_script("with_dotnet.py").env("DOTNET", &dotnet).passes(2, LIMIT);
}

#[test]
fn micromamba() {
    with_programs("with_micromamba.py", "LocalOrigin", &["bin/micromamba"], 1);
}

#[test]
fn micromamba_with_a_public_origin() {
    if has_origins(&["ORIGIN_CONDA"]) {
        with_programs("with_micromamba.py", "PublicOrigin", &["bin/micromamba"], 1);
    }
}

#[test]
fn hugging_face() {
    let script = package_script("with_hf.py").env("HF", &installed("hf/bin/hf"));
    script.arg("Local").arg("Datasets").passes(2, LIMIT);
}

#[test]
fn hugging_face_with_a_public_origin() {
    if has_origins(&["ORIGIN_HUGGINGFACE"]) {
        package_script("with_hf.py")
            .env("HF", &installed("hf/bin/hf"))
            .arg("Published")
            .passes(1, LIMIT);
    }
}

#[test]
fn a_model_file_of_more_than_5_gib() {
    package_script("hub_large.py").passes(1, 3 * LIMIT);
}

#[test]
fn cargo_with_a_public_origin() {
    with_public_origin("Cargo", "bin/cargo", &["ORIGIN_CARGO"], 1);
}

#[test]
fn npm_with_a_public_origin() {
    with_public_origin("Npm", "bin/npm", &["ORIGIN_NPM"], 1);
}

#[test]
fn pip_with_a_public_origin() {
    with_public_origin("Pip", "pypi/bin/pip", &["ORIGIN_PYPI"], 1);
}

#[test]
fn uv_with_a_public_origin() {
    with_public_origin("Uv", "pypi/bin/uv", &["ORIGIN_PYPI"], 1);
}

#[test]
fn go_with_a_public_origin() {
    with_public_origin("Go", "bin/go", &["ORIGIN_GO"], 2);
}

#[test]
fn maven_with_a_public_origin() {
    with_public_origin("Maven", "bin/mvn", &["ORIGIN_MAVEN"], 3);
}

#[test]
fn gradle_with_a_public_origin() {
    with_public_origin("Gradle", "bin/gradle", &["ORIGIN_MAVEN"], 1);
}

#[test]
fn apt_with_a_public_origin() {
    with_public_origin(
        "Apt",
        "bin/apt-get",
        &["ORIGIN_DEBIAN", "ORIGIN_DEBIAN_KEYS", "ORIGIN_DEBIAN_SUITE"],
        2,
    );
}

#[test]
fn skopeo_with_a_local_origin() {
    with_programs("with_local_origins.py", "Skopeo", &["skopeo"], 1);
}

#[test]
fn helm_with_a_local_origin() {
    with_programs("with_local_origins.py", "Helm", &["bin/helm", "gpg"], 1);
}

#[test]
fn dnf_with_a_local_origin() {
    with_programs("with_local_origins.py", "Dnf", &["dnf", "rpmbuild", "createrepo_c", "gpg"], 1);
}

#[test]
fn recorded_installs_work_in_an_outage_and_after_a_removal() {
    for (class, programs) in [
        ("Curl", &["curl"][..]),
        ("CargoFetch", &["bin/cargo"]),
        ("NpmInstall", &["bin/npm"]),
        ("PipInstall", &["pypi/bin/pip"]),
        ("SkopeoCopy", &["skopeo"]),
        ("MavenValidate", &["bin/mvn"]),
        ("GoGet", &["bin/go"]),
        ("HelmPull", &["bin/helm"]),
        ("AptInstall", &["bin/apt-get"]),
        ("DnfInstall", &["dnf", "rpmbuild"]),
    ] {
        with_programs("replayed_clients.py", class, programs, 1);
    }
}

#[test]
fn periodic_flush_of_statistics() {
    package_script("usage_slow.py").passes(1, LIMIT);
}

#[test]
fn timers_under_wrong_clocks() {
    package_script("wrong_clocks.py").passes(8, LIMIT);
}

#[test]
fn sites_under_wrong_clocks() {
    coffer_tests::site_script("clocks.py").passes(2, LIMIT);
}

#[test]
fn declarative_lists() {
    package_script("declarative_slow_lists.py").passes(2, 2 * LIMIT);
}

#[test]
fn declarative_replication() {
    package_script("declarative_slow_replication.py").passes(6, 2 * LIMIT);
}

#[test]
fn cluster_failures_under_full_load() {
    let script = cluster_script("failures.py").arg("FullLoad").arg("Failover").arg("Transfers");
    script.arg("TransfersOnSeveralDrives").passes(7, Duration::from_mins(90));
}

#[test]
fn cluster_follower_is_cut_off() {
    if cluster_script("namespaces.py").start().wait().is_ok_and(|status| status.success()) {
        cluster_script("failures.py").arg("CutOff.test_a_follower").passes(1, LIMIT);
    } else {
        skip("network namespaces need root and iproute2");
    }
}

#[test]
fn cluster_peers_by_name() {
    if cluster_script("namespaces.py").start().wait().is_ok_and(|status| status.success()) {
        cluster_script("names.py").passes(4, LIMIT);
    } else {
        skip("network namespaces need root and iproute2");
    }
}

#[test]
fn cluster_behind_a_tcp_balancer() {
    cluster_script("connections.py").passes(2, LIMIT);
}

#[test]
fn cluster_bad_cases() {
    cluster_script("bad_cases.py").passes(14, 2 * LIMIT);
}

#[test]
fn cluster_unfit_nodes() {
    cluster_script("unfit_nodes.py").passes(4, 2 * LIMIT);
}

#[test]
fn cluster_outlasts_a_full_node() {
    cluster_script("full_node.py").passes(4, LIMIT);
}

#[test]
fn cluster_counts_dead_space_as_free() {
    cluster_script("free_space.py").passes(2, 2 * LIMIT);
}

#[test]
fn cluster_drives_fill_up_and_change() {
    cluster_script("shards.py").passes(4, 2 * LIMIT);
}

#[test]
fn a_released_store_grows_into_a_cluster() {
    cluster_script("growth.py").passes(1, Duration::from_mins(30));
}

#[test]
fn cluster_collects_and_heals() {
    cluster_script("maintenance.py").arg("Space").arg("Healing").passes(7, 2 * LIMIT);
}

#[test]
fn cluster_restarts() {
    cluster_script("operations.py").arg("Restarts").passes(5, 2 * LIMIT);
}

#[test]
fn s3_suites_on_a_cluster() {
    cluster_script("s3_suites.py").passes(4, 2 * LIMIT);
}

#[test]
fn cluster_state_across_elections() {
    cluster_script("leader_state.py").passes(4, 2 * LIMIT);
}

#[test]
fn package_suites_on_a_cluster() {
    cluster_script("package_suites.py").passes(40, 2 * LIMIT);
}

#[test]
fn cluster_status() {
    cluster_script("status.py").passes(4, 2 * LIMIT);
}

#[test]
fn cluster_manual() {
    cluster_script("manual.py").passes(1, LIMIT);
}

#[test]
fn one_time_codes_in_a_cluster() {
    coffer_tests::iam_script("totp.py").arg("ThreeNodes").passes(1, LIMIT);
}

#[test]
fn ldap_sign_in() {
    if !std::path::Path::new("/usr/sbin/slapd").exists() {
        return skip("Debian's slapd and ldap-utils are not installed");
    }
    let Some(chromium) = client_if_any("chromium", "chromium") else { return };
    let script = coffer_tests::iam_script("directory.py").env("CHROMIUM", &chromium);
    script.env("CLIENT", &installed("console")).passes(15, LIMIT);
}

#[test]
fn active_directory_sign_in() {
    if !std::path::Path::new("/usr/sbin/samba").exists() {
        return skip("Debian's samba and samba-ad-provision are not installed");
    }
    if !Command::new("unshare")
        .args(["--net", "true"])
        .status()
        .is_ok_and(|status| status.success())
    {
        return skip("Samba needs root and a network namespace");
    }
    coffer_tests::iam_script("active_directory.py").passes(1, 2 * LIMIT);
}

#[test]
fn a_node_is_drained_by_name_and_its_audit_file_is_final() {
    coffer_tests::iam_script("removed_node.py").passes(1, LIMIT);
}

#[test]
fn traces_across_nodes_and_with_a_failing_collector() {
    cluster_script("traces.py").arg("Failures").arg("Forwarding").passes(3, LIMIT);
}

#[test]
fn certificates_from_pebble() {
    if client_if_any("pebble", "bin/pebble").is_some() {
        cluster_script("acme.py").passes(12, 2 * LIMIT);
    }
}

#[test]
fn oidc_with_outages_and_in_a_cluster() {
    coffer_tests::oidc_script("sign_in.py").arg("Slow").passes(5, LIMIT);
    coffer_tests::oidc_script("failover.py").arg("Failover").passes(2, LIMIT);
    coffer_tests::oidc_script("web_identity.py").arg("Slow").passes(2, LIMIT);
}

#[test]
fn oidc_provider_in_a_browser() {
    let Some(chromium) = client_if_any("chromium", "chromium") else { return };
    coffer_tests::oidc_script("sign_in.py")
        .arg("RealProvider")
        .env("CHROMIUM", &chromium)
        .env("CLIENT", &installed("console"))
        .env("OIDC_PROVIDER", &installed("oidc"))
        .passes(1, LIMIT);
}

#[test]
fn alerts_by_mail_in_a_browser() {
    let Some(chromium) = client_if_any("chromium", "chromium") else { return };
    coffer_tests::event_script("mail.py")
        .env("CHROMIUM", &chromium)
        .env("CLIENT", &installed("console"))
        .env("MAILPIT", &installed("bin/mailpit"))
        .passes(1, LIMIT);
}

#[test]
fn a_key_in_vault_in_a_browser() {
    let Some(chromium) = client_if_any("chromium", "chromium") else { return };
    coffer_tests::iam_script("key_service.py")
        .arg("Browser")
        .env("CHROMIUM", &chromium)
        .env("CLIENT", &installed("console"))
        .env("VAULT", &installed("bin/vault"))
        .passes(1, LIMIT);
}

#[test]
fn aws_cli_manages_iam() {
    coffer_tests::iam_script("tools.py").arg("AwsCli").passes(1, LIMIT);
}

#[test]
fn terraform_manages_iam() {
    let Ok(plugins) = std::env::var("TERRAFORM_PLUGINS") else {
        return skip("TERRAFORM_PLUGINS does not name a directory with Terraform's AWS provider");
    };
    let script = coffer_tests::iam_script("tools.py").arg("Terraform");
    script.text("TERRAFORM_PLUGINS", &plugins).passes(1, LIMIT);
}

#[test]
fn cluster_revocation() {
    cluster_script("revocation.py").passes(7, 2 * LIMIT);
}

#[test]
fn import_across_an_election() {
    coffer_tests::import_script("buckets.py").arg("Election").passes(1, LIMIT);
}

fn with_other_stores(mut script: coffer_tests::Script) -> Option<coffer_tests::Script> {
    let conda = installed("venv").with_file_name("conda");
    for (variable, name) in [("MINIO", "minio"), ("GARAGE", "garage"), ("MC", "mc")] {
        let program = conda.join(name).join("bin").join(name);
        if !program.exists() {
            skip("MinIO and Garage are installed only with micromamba");
            return None;
        }
        script = script.env(variable, &program);
    }
    Some(script)
}

#[test]
fn replication_to_minio_and_garage() {
    let Some(script) = with_other_stores(coffer_tests::event_script("to_other_stores.py")) else {
        return;
    };
    script.passes(14, 2 * LIMIT);
}

#[test]
fn ledger_under_elections() {
    coffer_tests::event_script("ledger.py").arg("Ledger.test_elections").passes(1, LIMIT);
}

#[test]
fn import_from_minio_and_garage() {
    let Some(script) = with_other_stores(coffer_tests::import_script("other_stores.py")) else {
        return;
    };
    let restic = installed("bin/restic");
    script.env("RESTIC", &restic).passes(3, Duration::from_mins(30));
}

#[test]
fn import_from_verdaccio() {
    let server = installed("bin/verdaccio");
    let npm = installed("npm/node_modules/.bin");
    let script = package_script("imports_real.py").env("SERVER", &server).env("CLIENT", &npm);
    script.arg("Verdaccio").passes(3, LIMIT);
}

#[test]
fn import_from_devpi() {
    let server = installed("devpi/bin/devpi-server");
    let script = package_script("imports_real.py").env("SERVER", &server);
    script.env("CLIENT", &installed("pypi/bin")).arg("Devpi").passes(4, LIMIT);
}

#[test]
fn import_from_docker_registry() {
    let Some(server) = client_if_any("docker-registry", "docker-registry") else { return };
    let script = package_script("imports_real.py").env("SERVER", &server);
    script.arg("DockerRegistry").passes(3, LIMIT);
}

fn broker_script(class: &str) -> coffer_tests::Script {
    coffer_tests::event_script("brokers.py").env("PYTHONPATH", &installed("consumers")).arg(class)
}

#[test]
fn events_to_nats() {
    let Some(server) = client_if_any("nats-server", "/usr/sbin/nats-server") else { return };
    broker_script("Nats").env("NATS", &server).passes(8, LIMIT);
}

#[test]
fn events_to_rabbitmq() {
    let server = installed("venv").with_file_name("conda/rabbitmq-server/bin/rabbitmq-server");
    if !server.exists() {
        return skip("RabbitMQ is installed only with micromamba");
    }
    broker_script("RabbitMq").env("RABBITMQ", &server).passes(6, LIMIT);
}

#[test]
fn events_to_kafka() {
    let Some(java) = client_if_any("java", "java/bin/java") else { return };
    let Some(jars) = client_if_any("kafka-jars", "kafka/lib") else { return };
    broker_script("Kafka").env("JAVA", &java).env("KAFKA", &jars).passes(6, LIMIT);
}
