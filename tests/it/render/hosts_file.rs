//! The script that maintains the pods' hosts files.

use crate::support::Project;
use crate::support::cluster::Cluster;
use std::process::Command;

/// The body of a `getent` that answers with the length of the name.
const RESOLVE: &str = "echo \"10.0.0.${#2}     $2\"";

#[test]
fn hosts_file_lists_rendered_and_recorded_hosts_and_survives_a_dns_outage() {
    let project = Project::sample_with_stores();
    let stream =
        project.stdout("render --frozen --set addressing=domain -s ConfigMap/sample-hosts*");
    let objects = Cluster::read(&stream).objects;
    let names = objects[0]["data"]["names"].as_str().unwrap();

    let pod = Project::empty();
    let at = |name: &str| pod.path().join(name).display().to_string();
    let script = objects[1]["data"]["hosts.sh"]
        .as_str()
        .unwrap()
        .replace("/etc/hosts", &at("own"))
        .replace("/names/names", &at("names"))
        .replace("/names/recorded", &at("recorded"))
        .replace("cd /hosts", &format!("cd {}", pod.path().display()));
    pod.write("own", "127.0.0.1 localhost\n10.1.1.1\tdb DB.example.com\n");
    pod.write("names", names);
    let runs = |getent: &str| {
        let script = format!(
            "getent() {{ [ $2 != gone. ] && {getent}; }}; trap 'exit 1' USR1; sleep() {{ kill -USR1 $$; }}\n{script}"
        );
        let status = Command::new("sh")
            .args(["-c", &script, "sh", "once"])
            .status();
        assert!(status.unwrap().success());
        pod.read("hosts")
    };
    let hosts = runs(RESOLVE);
    let line = "\n10.0.0.36 peer0.org1.example.com\n";
    assert!(
        hosts.starts_with("127.0.0.1 localhost\n") && hosts.contains(line),
        "{hosts}"
    );
    assert_eq!(hosts.lines().count(), 9);
    assert_eq!(runs("return 2"), hosts);

    // A recorded host counts once, and only if it is free and its Service resolves.
    let recorded = [
        "peer0.org1.example.com other.",
        "db.example.com other.",
        "removed.example.com gone.",
        "example.com gone.",
        "example.com old.",
        "example.com older.",
    ];
    pod.write("recorded", &format!("{}\n{names}", recorded.join("\n")));
    assert_eq!(runs(RESOLVE), hosts + "10.0.0.4 example.com\n");
}
