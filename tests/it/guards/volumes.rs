//! The volumes of a network are protected as soon as it is meant to last.

use super::{HOMES, fresh_clone, network, pin};
use crate::support::Project;

fn job_protects(project: &Project, options: &str) -> bool {
    let line = format!("render -s ConfigMap/trade-job-document {options}");
    project.stdout(&line).contains(r#""is_on":true"#)
}

#[test]
fn a_pin_or_an_environment_protects_the_volumes() {
    for home in HOMES {
        let project = network(home, "");
        project.ok("render");
        assert_eq!(job_protects(&project, ""), home != ".");
        let redacted = project.stdout("render --secrets redact");

        pin(&project);
        assert!(job_protects(&project, "--frozen"));
        assert!(job_protects(
            &fresh_clone(&project),
            "--frozen --secrets omit"
        ));
        assert!(!job_protects(&project, "--set protectVolumes=false"));
        assert!(project.stdout("render --secrets redact") == redacted);
    }
}

#[test]
fn status_accepts_the_job_from_before_the_pin() {
    let project = network(".", "");
    let job_name = || {
        let job = project.stdout("render -s Job/*");
        let job: serde_yaml::Value = serde_yaml::from_str(&job).unwrap();
        job["metadata"]["name"].as_str().unwrap().to_owned()
    };
    project.ok("render");
    let before = job_name();
    pin(&project);
    let after = job_name();
    assert_ne!(before, after);

    let options =
        fabkube_deploy::DeployOptions::new(fabkube_project::Project::in_dir(project.path()));
    let problems = &mut fabkube_diagnostics::Problems::new();
    let rendered = fabkube_deploy::rendered_files(options, problems).unwrap();
    assert_eq!(rendered.job_names, [before, after].into());
}
