//! The script that maintains the pods' hosts files.

use crate::support::Project;
use serde::Deserialize;
use std::process::Command;

#[test]
fn hosts_file_lists_every_host_and_survives_a_dns_outage() {
    let project = Project::sample_with_stores();
    let only = [
        "--set",
        "addressing=domain",
        "-s",
        "ConfigMap/sample-hosts",
        "-s",
        "StatefulSet/org1-peer0",
    ];
    let stream = project.run(&[&["render", "--frozen"], &only[..]].concat());
    let objects: Vec<_> = serde_yaml::Deserializer::from_str(&stream.ok().stdout)
        .map(|document| serde_yaml::Value::deserialize(document).unwrap())
        .collect();
    let names = objects[0]["data"]["names"].as_str().unwrap();
    let sidecar = &objects[1]["spec"]["template"]["spec"]["initContainers"][0];

    let pod = Project::empty();
    let at = |name: &str| pod.path().join(name).display().to_string();
    let script = sidecar["command"][2]
        .as_str()
        .unwrap()
        .replace("/etc/hosts", &at("own"))
        .replace("/names/names", &at("names"))
        .replace("cd /hosts", &format!("cd {}", pod.path().display()));
    pod.write("own", "127.0.0.1 localhost\n");
    pod.write("names", names);
    let runs = |getent: &str| {
        let script = format!("getent() {{ {getent}; }}\n{script}");
        let status = Command::new("sh")
            .args(["-c", &script, "sh", "once"])
            .status();
        assert!(status.unwrap().success());
        pod.read("hosts")
    };
    let hosts = runs("echo \"10.0.0.${#2}     $2\"");
    let line = "\n10.0.0.36 peer0.org1.example.com\n";
    assert!(
        hosts.starts_with("127.0.0.1 localhost\n") && hosts.contains(line),
        "{hosts}"
    );
    assert_eq!(hosts.lines().count(), 8);
    assert_eq!(runs("return 2"), hosts);
}
