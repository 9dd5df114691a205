//! Lets Go read mutated certificates and revocation lists, with `tests/x509/main.go`.

use crate::x509::certificate::Certificate;
use crate::x509::der::{self, BIT_STRING, OCTET_STRING};
use crate::x509::revocation_list::RevocationList;
use base64::prelude::{BASE64_STANDARD, Engine};
use fabkube_fs::testing::{read, repository, walk, write};
use fabkube_project::test_sampling;
use fabric_proto::pem;
use fastrand::Rng;
use rayon::prelude::*;
use std::net::IpAddr;

const INPUTS: usize = 120_000;

const TAGS: &[u8] = b"\x01\x02\x03\x04\x05\x06\x0c\x12\x13\x14\x16\x17\x18\x1c\x1e\x1f\x30\x31\x80\x81\x82\x86\x87\xa0\xa1\xa2\xa3";
const BYTES: &[u8] = b"\0\x01\x02\x7f\x80\xff 0369AZa.:/@%#*[\"\\";
const SNIPPETS: &[&str] = &[
    " ",
    "\t",
    "\r",
    "\n",
    "\r\n",
    "\u{b}",
    "\u{c}",
    "\0",
    "\u{a0}",
    "\u{feff}",
    "=",
    "AAAA",
    ":",
    "-----",
    "# a comment\n",
    "Name: value\n",
    "Name: value\n\n",
    "-----BEGIN ",
    "-----END ",
    "-----BEGIN CERTIFICATE-----\n",
    "-----END CERTIFICATE-----\n",
];

/// What cryptogen, Fabric CA, OpenSSL and fabkube have written.
fn seeds() -> Vec<Vec<u8>> {
    let dir = repository().join("tests/x509/seeds");
    let files = walk(&dir).unwrap().into_iter();
    files.map(|file| read(&dir.join(file)).unwrap()).collect()
}

/// Changes one element at any depth, and corrects the lengths around it.
fn mutate_der(element: &[u8], rng: &mut Rng) -> Vec<u8> {
    let Some(content) = der::content(element) else {
        return element.to_vec();
    };
    let mut tag = element[0];
    let mut content = content.to_vec();
    let at = rng.usize(..content.len().max(1));
    if tag == BIT_STRING && content.starts_with(&[0, 0x30]) && rng.bool() {
        return der::bit_string(&mutate_der(&content[1..], rng));
    }
    if (tag & 0x20 != 0 || tag == OCTET_STRING) && rng.usize(..12) > 0 {
        let mut start = 0;
        for child in der::children(element).unwrap_or_default() {
            let end = start + child.len();
            if at < end {
                content.splice(start..end, mutate_der(child, rng));
                return der::tagged(tag, &content);
            }
            start = end;
        }
    }
    match rng.usize(..15) {
        0 => return Vec::new(),
        1 => return element.repeat(2),
        2 => {
            let [high, low] = u16::try_from(content.len()).unwrap().to_be_bytes();
            return [vec![tag, 0x82, high, low], content].concat();
        }
        3 | 4 => tag = *rng.choice(TAGS).unwrap(),
        5 => content.truncate(at),
        6 => return [element, [der::BOOLEAN, 1, 0xff].as_slice()].concat(),
        7 | 8 if !content.is_empty() => content[at] ^= 1_u8 << rng.usize(..8),
        9 | 10 if !content.is_empty() => content[at] = *rng.choice(BYTES).unwrap(),
        // x509-parser ignores the class of most tags, and the length of some elements.
        11 => tag ^= rng.choice([0x20, 0x40, 0x80, 0xa0]).unwrap(),
        12 => return [der::tagged(tag, &[]), content].concat(),
        13 => return der::tagged(*rng.choice(TAGS).unwrap(), element),
        _ => content.insert(at, *rng.choice(BYTES).unwrap()),
    }
    der::tagged(tag, &content)
}

/// Changes a text, mostly at the start or the end of a line. `other` is another block.
fn mutate_pem(text: &str, other: &str, rng: &mut Rng) -> String {
    let mut lines: Vec<_> = text.split_inclusive('\n').map(str::to_owned).collect();
    lines.push(String::new());
    let count = lines.len();
    let indexes = [0, 1, count - 2, count - 1, rng.usize(..count)];
    let line = &mut lines[rng.choice(indexes).unwrap()];
    let places = [0, line.trim_end().len(), rng.usize(..line.len().max(1))];
    let at = rng.choice(places).unwrap();
    let at = if line.is_char_boundary(at) { at } else { 0 };
    match rng.usize(..12) {
        0 => return text.replace('\n', "\r\n"),
        1 => {
            let body: String = other
                .lines()
                .filter(|line| !line.starts_with('-'))
                .collect();
            let hiding = format!("CERTIFICATE-----{body}-----END CERTIFICATE");
            let label = rng
                .choice(["X", "X509 CRL", "X509 CERTIFICATE", hiding.as_str()])
                .unwrap();
            return text.replacen("CERTIFICATE", label, 2);
        }
        2 | 3 => return [text, other].concat(),
        4 => line.insert_str(at, other),
        5 => line.truncate(at),
        _ => line.insert_str(at, SNIPPETS[rng.usize(..SNIPPETS.len())]),
    }
    lines.concat()
}

/// An input with up to three changes: to its DER if the number is even, or else to its text.
fn input(number: usize, seeds: &[pem::Block<'_>]) -> String {
    let rng = &mut Rng::with_seed(test_sampling::seed() + number as u64);
    let seed = rng.choice(seeds).unwrap();
    let changes = rng.choice([1, 1, 2, 3]).unwrap();
    if number.is_multiple_of(2) {
        let der = (0..changes).fold(seed.der.to_vec(), |der, _| mutate_der(&der, rng));
        return pem::write(seed.label, &der);
    }
    let other = rng.choice(seeds).unwrap();
    let other = pem::write(other.label, &other.der);
    (0..changes).fold(pem::write(seed.label, &seed.der), |text, _| {
        mutate_pem(&text, &other, rng)
    })
}

fn encoded(values: impl IntoIterator<Item = impl AsRef<[u8]>>) -> String {
    values
        .into_iter()
        .map(|value| BASE64_STANDARD.encode(value) + ",")
        .collect()
}

/// The line that Go must print for an input; `None` if fabkube refuses it.
fn our_reading(input: &[u8]) -> Option<String> {
    if let Ok(list) = RevocationList::parse(input) {
        let authority = encoded([list.authority_key_id]);
        return Some(format!("list {authority} {}", encoded(list.serials)));
    }
    let first = Certificate::parse(input).ok()?;
    let pool = Certificate::parse_all(input);
    let addresses = first.ip_addresses.iter().map(|address| match address {
        IpAddr::V4(address) => address.octets().to_vec(),
        IpAddr::V6(address) => address.octets().to_vec(),
    });
    let key_ids = [&first.subject_key_id, &first.authority_key_id];
    let usage = first.extended_usage;
    let fields = [
        encoded([&first.der, &first.subject, &first.issuer, &first.serial]),
        encoded(key_ids.map(|id| id.clone().unwrap_or_default())),
        first.key_fingerprint.clone(),
        encoded([&first.common_name]),
        encoded(&first.organizational_units),
        encoded(&first.dns_names),
        encoded(addresses),
        encoded(
            first
                .attributes
                .iter()
                .flat_map(|(name, value)| [name, value]),
        ),
        first.not_before.unix_timestamp().to_string(),
        first.not_after.unix_timestamp().to_string(),
        first.is_ca.to_string(),
        first.may_sign_certificates.to_string(),
        usage.is_none_or(|usage| usage.has_server_auth).to_string(),
        usage.is_none_or(|usage| usage.has_client_auth).to_string(),
        encoded(pool.iter().map(Certificate::checksum)),
    ];
    Some(fields.join(" "))
}

#[test]
fn the_output_of_other_tools_is_accepted_with_any_line_endings() {
    for seed in seeds() {
        let windows = str::from_utf8(&seed).unwrap().replace('\n', "\r\n");
        assert!(our_reading(&seed).is_some(), "{windows}");
        assert_eq!(our_reading(windows.as_bytes()), our_reading(&seed));
    }
}

#[test]
#[ignore = "needs go"]
fn every_accepted_input_reads_the_same_with_go() {
    let seeds = seeds().concat();
    let seeds = pem::read(&seeds).unwrap();
    let lines: String = (0..INPUTS)
        .into_par_iter()
        .map(|number| BASE64_STANDARD.encode(input(number, &seeds)) + "\n")
        .collect();
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("inputs");
    write(&file, lines.as_bytes()).unwrap();
    let mut go = fabkube_fs::process::command("go");
    go.current_dir(repository().join("tests/x509"));
    let output = go.args(["run", "main.go"]).arg(file).output().unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let answers: Vec<_> = str::from_utf8(&output.stdout).unwrap().lines().collect();
    assert_eq!(answers.len(), INPUTS);

    for (level, parity) in [("DER", 0), ("PEM", 1)] {
        let numbers = (parity..INPUTS).into_par_iter().step_by(2);
        let accepted = numbers.filter_map(|number| {
            let input = input(number, &seeds);
            let ours = our_reading(input.as_bytes())?;
            assert_eq!(ours, answers[number], "input {number}: {input:?}");
            Some(())
        });
        let percent = accepted.count() * 200 / INPUTS;
        assert!((10..90).contains(&percent), "{level}: {percent}% accepted");
    }
}
