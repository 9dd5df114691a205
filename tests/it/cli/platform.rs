//! fabkube on other people's machines: checkouts, proxies, clocks, contexts and subfolders.

use crate::apply::{command_in, run_in, server_with_headers};
use crate::support::{Project, copy_tree, root};
use fabkube_project::clock;
use time::Duration;
use time::format_description::well_known::Rfc2822;

/// The address of an API server without objects, whose clock is behind by so many minutes.
fn empty_cluster(minutes: i64) -> String {
    let date = clock::now() - Duration::minutes(minutes);
    let header = format!(
        "Date: {}\r\n",
        date.format(&Rfc2822).unwrap().replace("+0000", "GMT")
    );
    server_with_headers(header, |request| {
        if request.contains("-restore") {
            (404, r#"{"kind": "Status", "code": 404}"#)
        } else {
            (200, r#"{"items": []}"#)
        }
    })
}

#[test]
fn crlf_changes_no_manifest_and_no_file() {
    let project = Project::empty();
    project.ok("init --sample go --peers 1 --orderers 1");
    project.write(
        "chaincode/META-INF/statedb/couchdb/indexes/owner.json",
        "{\n\"index\": {\"fields\": [\"owner\"]}\n}\n",
    );
    let before = project.stdout("render");
    project.ok("render --output-dir deploy");
    for (path, bytes) in project.tree(".") {
        if let Ok(text) = String::from_utf8(bytes) {
            project.write(path.to_str().unwrap(), &text.replace('\n', "\r\n"));
        }
    }
    let files = project.tree(".");
    assert!(project.stdout("render") == before);
    project.ok("render --output-dir deploy --check");
    assert!(project.tree(".") == files);
}

#[test]
fn a_wrong_clock_is_named_and_stops_changes() {
    let project = Project::sample_with_stores();
    let run = |minutes, arguments| run_in(&project, &empty_cluster(minutes), "{}", arguments);
    let status = run(20, "status");
    assert_contains!(
        status,
        "warning[FK0933]: this machine's clock is 20 minutes ahead"
    );
    let apply = run(-20, "apply --skip-manifests --yes");
    assert!(
        apply.starts_with("1 error[FK0933]") && apply.contains("behind"),
        "{apply}"
    );
    let plan = run(3, "plan --skip-manifests");
    assert!(plan.starts_with('0') && !plan.contains("clock"), "{plan}");
}

#[test]
fn the_proxy_is_named_unless_no_proxy_has_the_server() {
    let project = Project::sample_with_stores();
    let status = |excepted: &str| {
        let mut command = command_in(&project, "0.0.0.0:1", "{}");
        command
            .env("HTTP_PROXY", "127.0.0.1:2")
            .env("NO_PROXY", excepted);
        String::from_utf8(command.arg("status").output().unwrap().stderr).unwrap()
    };
    let [through, direct] = ["127.0.0.1", "0.0.0.0"].map(status);
    assert_contains!(through, "through the proxy http://127.0.0.1:2");
    assert_contains!(direct, "cannot reach");
    assert_lacks!(direct, "proxy");
}

#[test]
fn the_option_overrides_the_context_of_the_project() {
    let project = Project::sample_with_stores();
    let cluster = empty_cluster(0);
    let run = |arguments: &str| run_in(&project, &cluster, "{}", arguments);
    let first = run("apply --skip-manifests");
    assert_contains!(first, "write `kubeContext: \"c\"`");

    project.write("prod.yaml", "kubeContext: prod");
    for command in [
        "status",
        "plan",
        "destroy",
        "history",
        "logs -f Org1",
        "ledger blocks",
    ] {
        let ran = run(&format!("{command} --values prod.yaml"));
        assert!(ran.contains("unknown context `prod`"), "{command}: {ran}");
    }
    let rendered = run("render -f prod.yaml --output-dir out");
    assert_contains!(rendered, "`kubectl --context prod apply -k out`");
    let ran = run("status -f prod.yaml --context c");
    assert_contains!(ran, "not deployed");
}

#[test]
fn the_project_is_found_from_its_subfolders() {
    let project = Project::sample();
    project.write("docs/notes/todo.txt", "");
    project.run_in("docs/notes", &["crypto", "generate"]).ok();
    assert!(project.join("crypto-config").is_dir());

    project.write("prod/values.yaml", "");
    project.run_in("prod", &["check"]).wrong();
    project.write("docs/.git/HEAD", "");
    project.run_in("docs/notes", &["check"]).wrong();
    copy_tree(&root().join("samples/solo"), &project.join("other/network"));
    let other = project.run_in("other", &["render"]).wrong().stderr;
    assert_contains!(other, "the project is in the folder `network`");
}

#[test]
fn the_kustomization_lists_no_former_secrets_and_stays_if_it_is_the_users() {
    let project = Project::sample_with_stores();
    let render = |secrets| project.ok(&format!("render --output-dir deploy --secrets {secrets}"));
    render("include");
    render("omit");
    let listed = project.read("deploy/kustomization.yaml");
    for path in project.tree("deploy").keys() {
        let name = path.file_name().unwrap().to_str().unwrap();
        assert_eq!(
            listed.contains(name),
            !["kustomization.yaml", ".gitignore"].contains(&name)
                && !name.ends_with(".secret.yaml"),
            "{name}"
        );
    }
    project.write("deploy/kustomization.yaml", "resources: []");
    render("omit");
    assert_eq!(project.read("deploy/kustomization.yaml"), "resources: []");
}

#[test]
fn a_name_or_nothing_stands_for_the_only_channel() {
    let project = Project::empty();
    project.ok("init --peers 1 --orderers 1");
    let render = |channels: &str| {
        let chaincode = format!("{{name: a, image: 'a:1', orgs: [Org1, Org2], {channels}}}");
        project.write(
            "network.yaml",
            &format!("network: {{channels: [mychannel], chaincodes: [{chaincode}]}}"),
        );
        project.stdout("render")
    };
    let long = render("channels: [{name: mychannel}]");
    assert!(render("channels: [mychannel]") == long && render("") == long);
    assert!(render("channels: []") != long);
}
