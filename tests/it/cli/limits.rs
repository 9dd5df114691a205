//! The limits of networks and templates. Those of YAML are tested next to its parser.

use crate::support::Project;

#[test]
fn the_nodes_and_users_of_all_orgs_are_limited() {
    for (section, orgs, expected) in [
        ("Template", 5, "more than 5000 nodes"),
        ("Users", 20, "more than 20000 users"),
    ] {
        let project = Project::sample();
        // The sample already has some nodes and users.
        for n in 1..=orgs {
            let org =
                format!("  - {{Name: Big{n}, Domain: big{n}.test, {section}: {{Count: 1000}}}}\n");
            project.append("crypto-config.yaml", &org);
        }
        let refusal = project.refusal("render");
        assert_contains!(refusal, "error[FK0205]");
        assert_contains!(refusal, expected);
        assert_contains!(refusal, &format!("big{orgs}.test"));
        assert_contains!(refusal, "\n1 error\n");
    }
}

#[test]
fn the_steps_and_the_output_of_a_template_are_limited() {
    let project = Project::sample_with_stores();
    for body in [
        "{% for j in range(100000) %}{% endfor %}",
        &"#".repeat(1000),
        "{{ 'x' * 1000 }}",
        "{{ range(1000) | list }}",
        "{{ [range(100000) | list] * 1000 }}",
    ] {
        let text = format!("{{% for i in range(100000) %}}{body}{{% endfor %}}");
        project.write("templates/peer/own.yaml.j2", &text);
        let refusal = project.refusal("render");
        assert_contains!(refusal, "`peer/own.yaml.j2` does too much work");
        assert_contains!(refusal, "\n1 error\n");
    }
}

#[test]
fn a_long_chain_in_a_template_is_refused_before_it_overflows_the_stack() {
    let project = Project::sample_with_stores();
    let chains = |length: usize| {
        [
            format!(
                "{{% if false %}}{}{{% endif %}}",
                "{% elif peer.name == 'a' %}".repeat(length)
            ),
            format!(
                "{{% set x = peer.name{} %}}",
                " ~ '}}'".repeat(length / 2 - 5)
            ),
            format!("{{% set x = {}1 %}}", "-".repeat(length - 10)),
            format!(
                "{{% set x = 1{} %}}",
                " | default([1, 2][0])".repeat(length / 8)
            ),
        ]
    };
    for text in chains(100_000) {
        let text = format!("{{% raw %}}# endraw {{#\n{{% endraw %}}{text}");
        project.write("templates/peer/own.yaml.j2", &text);
        assert_contains!(
            project.refusal("render"),
            "`peer/own.yaml.j2` has more than 1000"
        );
    }

    let long_list = format!("{{% set x = [{}] %}}", "{'a': 1 + 1}, ".repeat(5000));
    let raw_text = format!("{{% raw %}}# {{{{ {}\n{{% endraw %}}", "a b ".repeat(5000));
    let allowed = chains(1000)[1..].concat() + &chains(1000)[0] + &long_list + &raw_text;
    project.write("templates/peer/own.yaml.j2", &allowed);
    project.ok("render");
}

#[test]
fn a_large_file_is_refused_by_its_size() {
    for name in ["values.yaml", "configtx.yaml", "templates/own.yaml"] {
        let project = Project::sample();
        project.write(name, "");
        let file = std::fs::File::options()
            .write(true)
            .open(project.join(name));
        file.unwrap().set_len(5 << 30).unwrap();
        assert_contains!(
            project.refusal("render"),
            &format!("{name}` is larger than 16 MiB")
        );
    }
}

#[test]
fn the_lists_that_indexes_fill_are_limited_together() {
    let options: Vec<_> = (0..20)
        .map(|n| format!("--set custom.a{n}[65536]=1"))
        .collect();
    let refusal = Project::sample().refusal(&format!("render {}", options.join(" ")));
    assert_contains!(refusal, "over a million values");
}
