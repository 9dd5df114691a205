//! Files as Windows and editors save them.

use crate::support::{Project, read, root};

type Save = fn(&str) -> Vec<u8>;

fn utf16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    format!("\u{feff}{text}")
        .encode_utf16()
        .flat_map(to_bytes)
        .collect()
}

const FORMS: [(&str, Save); 5] = [
    ("BOM", |text| format!("\u{feff}{text}").into()),
    ("UTF-16LE", |text| utf16(text, u16::to_le_bytes)),
    ("UTF-16BE", |text| utf16(text, u16::to_be_bytes)),
    ("CRLF", |text| text.replace('\n', "\r\n").into()),
    ("UTF-16LE with CRLF", |text| {
        utf16(&text.replace('\n', "\r\n"), u16::to_le_bytes)
    }),
];

const RENDER: &str = "render --set-file custom.motto=motto.txt";

/// A rendered project with each kind of file that `render` reads.
fn project_with_all_files() -> Project {
    let project = Project::empty();
    project.ok("init --sample go --org Org1 --peers 1 --orderers 1");
    project.ok("templates eject peer/_start.sh peer/service.yaml.j2");
    project.append("templates/peer/_start.sh", "echo é\n");
    project.append("templates/peer/service.yaml.j2", "# é\n");
    let config_map =
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: NAME}\ndata:\n  a: |\n    é\n";
    let template = config_map.replace("NAME", "own") + "  b: {{ custom.motto }}\n";
    project.write("templates/own.yaml.j2", &template);
    project.write("templates/plain.yaml", &config_map.replace("NAME", "plain"));
    project.write("motto.txt", "Société");
    project.append("network.yaml", "      collections: c.json\n");
    project.write(
        "c.json",
        "[\n{\"name\": \"prices\", \"policy\": \"OR('Org1MSP.member')\", \"memberOnlyRead\": true}\n]\n",
    );
    project.write("chaincode/.dockerignore", "notes.txt\n.*ignore\n");
    project.write("chaincode/.gitignore", "draft.txt\n");
    project.write("chaincode/notes.txt", "");
    project.write("chaincode/draft.txt", "");
    project.ok(RENDER);
    project
}

#[test]
fn each_kind_of_file_gives_the_same_result_in_each_form() {
    let clean = project_with_all_files();
    let manifests = clean.stdout(RENDER);
    let mill = Project::empty();
    mill.ok("init --org Mill --peers 1 --orderers 1");
    mill.ok("render");
    let export = mill.stdout("export --same-cluster --channel mychannel");
    let printed_org = mill.stdout("channel org Mill");
    let imported = |bytes: Vec<u8>, options: &str| {
        let project = Project::empty();
        project.ok("init --org Harbor --peers 1 --orderers 1");
        std::fs::write(project.join("sent"), bytes).unwrap();
        project.ok(&format!("import sent{options}"));
        project.tree("crypto-config")
    };
    let clean_import = imported(printed_org.clone().into(), " --domain mill.test");

    for (form, save) in FORMS {
        let project = Project::copy_of(clean.path());
        for (path, bytes) in clean.tree(".") {
            let name = path.to_str().unwrap();
            // Git must read the first, and the sources of a chaincode are bytes.
            let stays = name.ends_with("crypto-config/.gitignore")
                || (name.contains("chaincode/") && !name.ends_with("ignore"));
            if let (false, Ok(text)) = (stays, str::from_utf8(&bytes)) {
                std::fs::write(project.join(name), save(text)).unwrap();
            }
        }
        let files = project.tree(".");
        assert!(project.stdout(RENDER) == manifests, "{form}");
        assert!(project.tree(".") == files, "{form}");

        assert!(
            imported(save(&printed_org), " --domain mill.test") == clean_import,
            "{form}"
        );
        let partner = Project::empty();
        partner.ok("init --join --database couchdb");
        std::fs::write(partner.join("sent"), save(&export)).unwrap();
        partner.import_trusting("sent").ok();

        let home = Project::empty();
        let personal_key = |name: &str| {
            let text = read(&root().join("tests/fixtures/age").join(name));
            std::fs::write(home.join(name), save(&text)).unwrap();
            home.join(name).display().to_string()
        };
        project.ok(&format!("crypto seal --to {}", personal_key("owner.pub")));
        project.remove_private_keys("crypto-config");
        project.ok(&format!("crypto unseal -i {}", personal_key("owner.txt")));
    }
}

#[test]
fn another_encoding_is_refused_with_its_file_and_line() {
    let project = project_with_all_files();
    let names = "crypto-config.yaml configtx.yaml network.yaml values.yaml c.json motto.txt \
                 fabkube.lock templates/own.yaml.j2 templates/plain.yaml templates/peer/_start.sh";
    for name in names.split(' ') {
        let clean = project.read(name);
        for second_line in [b"# Soci\xe9t\xe9\n".as_slice(), b"#\0\n\0"] {
            let bytes = [b"\n", second_line, clean.as_bytes()].concat();
            std::fs::write(project.join(name), bytes).unwrap();
            let refusal = project.refusal(RENDER);
            assert_contains!(refusal, "error[FK1180]");
            assert_contains!(refusal, &format!("{name}:2"));
        }
        project.write(name, &clean);
    }
}

#[test]
fn set_file_keeps_line_ends_and_sources_keep_their_bom() {
    let project = project_with_all_files();
    let manifests = project.stdout(RENDER);
    project.write("chaincode/data.txt", "a");
    let without_bom = project.stdout(RENDER);
    project.write("chaincode/data.txt", "\u{feff}a");
    assert!(without_bom != manifests && project.stdout(RENDER) != without_bom);

    std::fs::write(project.join("motto.txt"), utf16("a\r\n", u16::to_le_bytes)).unwrap();
    assert_contains!(project.stdout(RENDER), r#"b: "a\r\n""#);
}

#[test]
fn a_no_break_space_in_a_key_of_a_template_is_named() {
    let project = Project::sample_with_stores();
    let text = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: own}\ndata:\n\u{a0}\u{a0}a: b\n";
    for name in ["templates/own.yaml.j2", "templates/own.yaml"] {
        project.write(name, text);
        assert_contains!(project.refusal("render"), "no-break space (U+00A0)");
        project.remove(name);
    }
}
