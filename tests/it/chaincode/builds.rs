//! Chaincodes that fabkube builds from source. Scripts stand in for Docker and kind.

use crate::support::{Project, without_lines, write_program};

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
    let bin = project.join("bin");
    std::fs::create_dir_all(&bin).unwrap();
    let log = r#"echo "${0##*/} $*" >> calls; [ "$1" != build ] || /bin/ls -A "$4" >> calls"#;
    write_program(&bin.join("docker"), &format!("#!/bin/sh\n{log}\n{docker}"));
    write_program(&bin.join("kind"), &format!("#!/bin/sh\n{log}"));
    project.write("calls", "");
    let config = format!(
        "current-context: {context}
contexts: [{{name: {context}, context: {{cluster: c}}}}]
clusters: \
         [{{name: c, cluster: {{server: 'http://127.0.0.1:1'}}}}]"
    );
    project.write("kubeconfig", &config);
    let ran = project
        .command()
        .args(["chaincode", "build"])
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
    let ran = build(&project, "cloud", "");
    assert_contains!(ran, "docker push registry.example.com/team/assets:");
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
    let args = "init net/dev --chaincode assets=chaincode -n shop --registry example.com/a";
    folder.write(".git/HEAD", "");
    folder.ok(args);
    let manifests = folder.stdout("render -C net/dev");
    assert!(manifests.contains("example.com/a/assets:") && manifests.contains("namespace: shop"));
}
