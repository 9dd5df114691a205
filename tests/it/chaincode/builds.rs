//! Chaincodes that fabkube builds from source. Scripts stand in for Docker and kind.

use crate::support::{Project, without_lines, write_program};
use indoc::formatdoc;

fn project() -> Project {
    let project = Project::sample_with_stores();
    let chaincodes = "  chaincodes: [{name: Assets, path: code, channels: [{name: mychannel}]}]\n";
    project.append("network.yaml", chaincodes);
    project.write("code/go.mod", "module assets");
    project.write("code/main.go", "package main");
    project
}

fn image(project: &Project) -> String {
    project
        .stdout("images")
        .lines()
        .find(|image| image.contains("/assets:"))
        .unwrap()
        .to_owned()
}

/// Runs `chaincode build`, and returns its exit code, its stderr, and the calls of the stand-ins.
fn build(project: &Project, context: &str, docker: &str) -> String {
    build_with(project, context, docker, &[])
}

fn build_with(project: &Project, context: &str, docker: &str, options: &[&str]) -> String {
    let bin = project.join("bin");
    std::fs::create_dir_all(&bin).unwrap();
    let log = r#"echo "${0##*/} $*" >> calls
        for dir; do :; done
        [ "$1" != build ] || { /bin/ls -A "$dir" >> calls; /bin/cat "$dir/Dockerfile" > recipe; }"#;
    write_program(&bin.join("docker"), &format!("#!/bin/sh\n{log}\n{docker}"));
    write_program(&bin.join("kind"), &format!("#!/bin/sh\n{log}"));
    project.write("calls", "");
    let config = formatdoc! {"
        current-context: {context}
        contexts: [{{name: {context}, context: {{cluster: c}}}}]
        clusters: [{{name: c, cluster: {{server: 'http://127.0.0.1:1'}}}}]
    "};
    project.write("kubeconfig", &config);
    let ran = project
        .command()
        .args(["chaincode", "build"])
        .args(options)
        .envs([("KUBECONFIG", "kubeconfig"), ("PATH", "bin")])
        .output()
        .unwrap();
    let stderr = String::from_utf8(ran.stderr).unwrap();
    format!(
        "{} {stderr}{}",
        ran.status.code().unwrap(),
        project.read("calls")
    )
}

#[test]
fn tag_depends_only_on_the_sources() {
    let elsewhere = project();
    let project = project();
    project.write("code/.gitignore", "wallet/");
    elsewhere.write("code/.gitignore", "wallet/");
    for ignored in [
        "app/wallet/user.id",
        "prod/fabkube.lock",
        ".git/HEAD",
        ".main.go.swp",
        "keys/peerOrganizations/a",
    ] {
        elsewhere.write(&format!("code/{ignored}"), "");
    }
    assert_eq!(image(&project), image(&elsewhere));

    elsewhere.write("code/main.go", "package main\n");
    assert_ne!(image(&project), image(&elsewhere));
}

#[test]
fn changed_code_keeps_its_package_and_its_server() {
    let project = project();
    let render = || {
        let stream = project.stdout("render --set jobs.enabled=false");
        without_lines(&stream, "checksum/manifest").replace(&image(&project), "IMAGE")
    };
    let before = render();
    project.write("code/main.go", "package main\n");
    assert!(before.contains("image: IMAGE") || before.contains("image: \"IMAGE\""));
    assert!(before == render());
}

#[test]
fn image_is_built_once_and_loaded_into_kind() {
    let project = project();
    project.write("code/.git/HEAD", "");
    let ran = build(&project, "kind-dev", "");
    assert!(ran.starts_with('0'), "{ran}");
    let built = format!("docker build --tag {}", image(&project));
    assert_count!(ran, &built, 1);
    assert_contains!(ran, "Assets\nDockerfile\ngo.mod\nmain.go\ndocker save");
    assert_contains!(ran, "kind load image-archive --name dev");
}

#[test]
fn a_build_gets_ignored_files_only_through_the_dockerignore() {
    let project = project();
    project.write(".gitignore", ".env\n.npmrc\n*.jar\n");
    for name in [".env", ".npmrc", "sub/.git/config", "app.jar"] {
        project.write(&format!("code/{name}"), "");
    }
    let ran = build(&project, "kind-dev", "");
    assert_contains!(ran, "Assets\nDockerfile\ngo.mod\nmain.go\ndocker save");

    project.write("code/Dockerfile", "FROM scratch");
    project.write("code/.dockerignore", "!app.jar");
    let ran = build(&project, "kind-dev", "");
    assert_contains!(ran, "\napp.jar\n");
    assert_lacks!(ran, "\n.env\n");
}

#[test]
fn a_build_gets_hidden_folders() {
    let project = project();
    project.write("code/.mvn/maven.config", "");
    assert_contains!(build(&project, "kind-dev", ""), "\n.mvn\n");
}

#[test]
fn other_clusters_need_a_registry() {
    let project = project();
    let ran = build(&project, "cloud", "");
    assert!(ran.starts_with('1') && ran.contains("registry:"), "{ran}");

    project.write(
        "values.yaml",
        "chaincode: {registry: registry.example.com/team}",
    );
    let missing = "case $2 in imagetools) [ -e tag ] || { echo 'not found' >&2; exit 1; } ;; esac";
    let ran = build(&project, "cloud", missing);
    assert_contains!(ran, "docker push registry.example.com/team/assets:");

    let refusing = format!(r#"{missing}; [ "$1" != push ]"#);
    assert_contains!(build(&project, "cloud", &refusing), "cannot push");
    let outrun = format!(r#"{missing}; [ "$1" != push ] || {{ : >tag; exit 1; }}"#);
    assert_contains!(build(&project, "cloud", &outrun), "the registry keeps");
}

#[test]
fn the_daemon_is_asked_if_buildx_cannot_reach_the_registry() {
    let project = project();
    let values = "chaincode: {registry: r.example, platform: linux/amd64}";
    project.write("values.yaml", values);
    let with_pull = |answer: &str| {
        let docker = formatdoc! {r#"
            case $* in
              *imagetools*) echo 'tls: failed to verify certificate' >&2; exit 1 ;;
              pull*) {answer} ;;
              image*) echo '[{{"RepoDigests": ["a@sha256:12"], "Os": "linux", "Architecture": "amd64"}}]' ;;
            esac
        "#};
        build(&project, "cloud", &docker)
    };

    assert_contains!(
        with_pull("echo 'manifest unknown' >&2; exit 1"),
        "docker push"
    );
    for (answer, expected) in [
        ("true", "(sha256:12)"),
        (
            "echo 'status: 502 Bad Gateway' >&2; exit 1",
            "cannot find out",
        ),
        (
            "echo 'no matching manifest' >&2; exit 1",
            "but not for `linux/amd64`",
        ),
    ] {
        let ran = with_pull(answer);
        assert_contains!(ran, expected);
        assert_lacks!(ran, "docker push");
    }
}

#[test]
fn a_pushed_image_is_kept_unless_the_build_is_forced() {
    let project = project();
    project.write(
        "values.yaml",
        "chaincode: {registry: r.example, platform: linux/arm64}",
    );
    let arm = r#"{"os": "linux", "architecture": "arm64", "variant": "v8"}"#;
    let x86 = r#"{"os": "linux", "architecture": "amd64"}"#;
    let run = |config: &str, options: &[&str]| {
        let answer = format!(r#"{{"manifest": {{"digest": "sha256:12"}}, "image": {config}}}"#);
        build_with(&project, "cloud", &format!("echo '{answer}'"), options)
    };

    let both = format!(r#"{{"linux/amd64": {x86}, "linux/arm64": {arm}}}"#);
    for ran in [run(arm, &[]), run(&both, &[])] {
        assert!(ran.starts_with('0') && ran.contains("(sha256:12)"), "{ran}");
        assert_lacks!(ran, "docker build ");
        assert_lacks!(ran, "docker push");
    }
    let forced = run(arm, &["--force"]);
    assert_contains!(forced, " --pull");
    assert_contains!(forced, "docker push");
    for ran in [run(x86, &[]), run("null", &[])] {
        assert!(ran.starts_with('1') && ran.contains("--force"), "{ran}");
        assert_lacks!(ran, "docker push");
    }
}

#[test]
fn failed_build_shows_its_output_and_delivers_nothing() {
    let fails = r#"[ "$1" != build ] || { echo undefined: x; exit 1; }"#;
    let ran = build(&project(), "kind-dev", fails);
    assert!(
        ran.starts_with('1') && ran.contains("undefined: x"),
        "{ran}"
    );
    assert_lacks!(ran, "kind load");
}

#[test]
fn init_writes_the_path_relative_to_the_project() {
    let folder = Project::other_sample("app");
    let args = "init net/dev --chaincode assets=chaincode -n dev-shop --registry example.com/a";
    folder.write(".git/HEAD", "");
    folder.ok(args);
    let manifests = folder.stdout("render -C net/dev");
    assert!(
        manifests.contains("example.com/a/assets:") && manifests.contains("namespace: dev-shop")
    );
}

/// The Dockerfile that the builder gets.
fn recipe(project: &Project) -> String {
    let ran = build(project, "kind-dev", "");
    assert!(ran.starts_with('0'), "{ran}");
    project.read("recipe")
}

fn node_project(manifest: &str) -> Project {
    let project = project();
    project.replace("network.yaml", "path: code", "path: node");
    project.write("node/package.json", manifest);
    project
}

#[test]
fn base_images_come_from_the_registry_and_are_listed() {
    let project = project();
    let public = image(&project);
    project.write("values.yaml", "image: {registry: mirror.example.com/hub}");
    let base = "mirror.example.com/hub/library/golang:";
    assert_contains!(project.stdout("images"), base);
    let recipe = recipe(&project);
    assert_contains!(recipe, &format!("FROM {base}"));
    assert_lacks!(recipe, "docker.io");
    assert_eq!(image(&project), public);
}

#[test]
fn build_arguments_reach_the_build_and_change_the_tag() {
    let project = project();
    let mut images = vec![image(&project)];
    for proxy in ["https://a.example.com", "https://b.example.com"] {
        let values = format!("chaincode: {{buildArgs: {{GOPROXY: {proxy}}}}}");
        project.write("values.yaml", &values);
        assert!(!images.contains(&image(&project)));
        images.push(image(&project));
        let ran = build(&project, "kind-dev", "");
        assert_contains!(ran, &format!("--build-arg GOPROXY={proxy}"));
    }
    assert_contains!(project.read("recipe"), "AS build\nARG GOPROXY\n");
}

#[test]
fn build_arguments_with_credentials_are_refused_without_being_shown() {
    let project = project();
    for argument in [
        "GOPROXY=https://ada:hunter2@a.example.com",
        "HTTPS_PROXY=ada:hunter2@proxy:3128",
        "NPM_TOKEN=hunter2",
    ] {
        let refusal = project.refusal(&format!("render --set chaincode.buildArgs.{argument}"));
        assert_contains!(refusal, "build arguments are public");
        assert_lacks!(refusal, "hunter2");
    }
}

#[test]
fn go_resolves_versions_only_if_git_ignores_go_sum() {
    let project = project();
    assert_lacks!(recipe(&project), "-mod=mod");
    project.write("code/go.sum", "");
    assert_lacks!(recipe(&project), "-mod=mod");

    project.write(".gitignore", "go.sum\n");
    let ran = build(&project, "kind-dev", "");
    assert_contains!(ran, "`code/go.sum` is ignored");
    assert_lacks!(ran, "\ngo.sum\n");
    assert_contains!(project.read("recipe"), "-mod=mod");

    let of_author = image(&project);
    std::fs::remove_file(project.join("code/go.sum")).unwrap();
    assert_eq!(image(&project), of_author);
}

#[test]
fn npm_keeps_the_versions_of_a_lock_file() {
    let project = node_project(r#"{"dependencies": {"fabric-contract-api": "^2.5"}}"#);
    project.write("node/package-lock.json", "{}");
    assert_contains!(recipe(&project), "npm ci");

    project.write(".gitignore", "package-lock.json\n");
    assert_contains!(
        build(&project, "kind-dev", ""),
        "package-lock.json` is ignored"
    );
    assert_contains!(project.read("recipe"), "npm install");
}

#[test]
fn node_chaincode_without_the_contract_api_starts_itself() {
    let project = node_project(r#"{"dependencies": {"fabric-shim": "^2.5"}}"#);
    assert_contains!(recipe(&project), r#"ENTRYPOINT ["npm", "start""#);
}

#[test]
fn chaincode_without_a_server_gets_a_warning_before_its_build() {
    let project = project();
    project.write("code/vendor/shim/shim.go", "return shim.ChaincodeServer{}");
    project.write(
        "code/main.go",
        "package main\nfunc main() { shim.Start(c) }",
    );
    let ran = build(&project, "kind-dev", "");
    assert!(ran.starts_with("0 warning[FK0833]"), "{ran}");
    assert_contains!(ran, "code/main.go:2");

    project.write("code/server.go", "server := shim.ChaincodeServer{}");
    assert_lacks!(build(&project, "kind-dev", ""), "FK0833");
}

#[test]
fn libraries_that_are_too_old_for_a_server_get_a_warning() {
    let gradle = "implementation 'org.hyperledger.fabric-chaincode-java:fabric-chaincode-shim:@'";
    let go = "require github.com/hyperledger/fabric-contract-api-go v@";
    for (file, text, old, new) in [
        ("go.mod", go, "1.1.1", "1.2.0"),
        (
            "package.json",
            r#"{"fabric-shim": "@"}"#,
            "^1.4.6",
            "^2.0.0",
        ),
        ("package.json", r#"{"fabric-shim": "@"}"#, "~2.1.0", "2.2.0"),
        ("build.gradle", gradle, "2.4.0", "2.+"),
    ] {
        let project = project();
        project.replace("network.yaml", "path: code", "path: other");
        let check = |version| {
            project.write(&format!("other/{file}"), &text.replace('@', version));
            project.stdout("check")
        };
        assert_contains!(check(old), "Fabric's library is too old");
        assert_lacks!(check(new), "FK0833");
    }
}

#[test]
fn dockerfile_with_another_port_gets_a_warning() {
    let project = project();
    for (port, warnings) in [("7052", 1), ("9999", 0), ("${CC_SERVER_PORT}", 0)] {
        project.write("code/Dockerfile", &format!("FROM scratch\nEXPOSE {port}"));
        assert_count!(project.stdout("check"), "warning[FK0833]", warnings);
    }
}

#[test]
fn index_for_leveldb_can_be_removed_without_the_sources() {
    let project = project();
    project.write("values.yaml", "peer: {stateDatabase: leveldb}");
    let index = "code/META-INF/statedb/couchdb/indexes/owner.json";
    project.write(index, r#"{"index": {"fields": ["owner"]}}"#);
    assert_contains!(project.stdout("check"), "remove `code/META-INF`");
}
