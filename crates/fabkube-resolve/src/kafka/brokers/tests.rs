//! Tests what lists of Kafka brokers mean.

use super::*;
use crate::sample;
use crate::testing::in_context;

/// The Kafka cluster of these lists, or the messages about them.
fn read(brokers: &[&str]) -> Result<Option<KafkaLayout>, Vec<String>> {
    let brokers: Vec<Spanned<String>> = brokers
        .iter()
        .map(|broker| Spanned::without_place((*broker).to_owned()))
        .collect();
    let namespaces = BTreeSet::from(["ord", "org1"]);
    let of_orderers = BTreeSet::from(["ord"]);
    let around = ClusterDns {
        cluster_domain: "cluster.local",
        namespaces: &namespaces,
        orderer_namespaces: &of_orderers,
    };
    let brokers: Vec<&Spanned<String>> = brokers.iter().collect();
    let (asked, problems) = in_context(&sample::inputs(""), |cx| layout(cx, &brokers, around));
    let messages: Vec<String> = problems
        .iter()
        .map(|problem| problem.message.clone())
        .collect();
    if problems.is_empty() {
        Ok(asked)
    } else {
        Err(messages)
    }
}

fn fine(brokers: &[&str]) -> (String, String, String, u16, String, Option<usize>) {
    let KafkaLayout {
        name,
        headless_service: headless,
        namespace,
        port,
        domain,
        listed_broker_count: named,
        ..
    } = read(brokers).unwrap().unwrap();
    (name, headless, namespace, port, domain, named)
}

#[test]
fn pod_names_determine_set_service_namespace_and_size() {
    let expected = |namespace: &str, domain: &str, named| {
        (
            "kafka".into(),
            "kafka-headless".into(),
            namespace.into(),
            9092,
            domain.into(),
            Some(named),
        )
    };
    let three = [
        "kafka-1.kafka-headless.default:9092",
        "kafka-0.kafka-headless.default:9092",
        "kafka-2.kafka-headless.default:9092",
    ];
    assert_eq!(
        fine(&three),
        expected("default", "kafka-headless.default", 3)
    );
    for domain in [
        "kafka-headless.some.svc",
        "kafka-headless.some.svc.cluster.local",
        "kafka-headless.org1",
    ] {
        let namespace = domain.split('.').nth(1).unwrap();
        assert_eq!(
            fine(&[&format!("kafka-0.{domain}:9092")]),
            expected(namespace, domain, 1)
        );
    }
    assert_eq!(
        fine(&["kafka-0.kafka-headless:9092"]),
        expected("ord", "kafka-headless", 1)
    );
}

#[test]
fn bare_name_is_a_service_in_the_orderer_namespace() {
    let expected = (
        "hlf".into(),
        "hlf-headless".into(),
        "ord".into(),
        9093,
        "hlf-headless.ord.svc.cluster.local".into(),
        None,
    );
    for broker in [
        "hlf:9093",
        "hlf.ord:9093",
        "hlf.ord.svc:9093",
        "hlf.ord.svc.cluster.local:9093",
        "HLF.ord.svc.:9093",
    ] {
        assert_eq!(fine(&[broker, "hlf:9093"]), expected, "{broker}");
    }
}

#[test]
fn each_service_gets_one_broker() {
    for brokers in [
        ["kafka0:9092", "kafka1:9092", "kafka0:9092"],
        ["kafka-1:9092", "kafka-2:9092", "kafka-1:9092"],
        ["one:9092", "two:9092", "one:9092"],
    ] {
        let asked = read(&brokers).unwrap().unwrap();
        let services: Vec<&str> = brokers[..2]
            .iter()
            .map(|broker| broker.trim_end_matches(":9092"))
            .collect();
        assert_eq!(asked.broker_services, services);
        assert_eq!(
            (
                asked.name.as_str(),
                asked.listed_broker_count,
                asked.shared_service
            ),
            ("kafka", Some(2), None)
        );
    }
}

#[test]
fn other_hosts_are_external() {
    for broker in [
        "kafka.example.com:9092",
        "10.0.0.1:9092",
        "[::2]:9092",
        "kafka-01.kafka.default:9092",
        "kafka-0.a.b.com:9092",
    ] {
        assert_eq!(
            read(&[broker]).unwrap_err(),
            [format!(
                "no Kafka is rendered, because the brokers are external: `{broker}`"
            )]
        );
    }
    assert_eq!(read(&[]), Ok(None));
    assert!(read(&["kafka-0.example.com:9092"]).unwrap_err()[0].contains("the namespace `com`"));
}

#[test]
fn brokers_from_different_clusters_are_rejected() {
    for (brokers, part) in [
        (
            ["kafka-0.k.ord:9092", "kafka-2.k.ord:9092"],
            "not `kafka-1`",
        ),
        (
            ["kafka-1.k.ord:9092", "kafka-1.k.ord:9092"],
            "not `kafka-0`",
        ),
        (
            ["kafka-0.k.ord:9092", "kafka-1.k.ord:9093"],
            "different ports",
        ),
        (
            ["kafka-0.k.ord:9092", "kafka-1.l.ord:9092"],
            "different Services",
        ),
        (
            ["kafka-0.k.ord:9092", "kafka-1.k.org1:9092"],
            "different namespaces",
        ),
        (
            ["kafka-0.k.ord:9092", "other-1.k.ord:9092"],
            "different StatefulSets",
        ),
        (["kafka-0.k.ord:9092", "kafka:9092"], "cannot be mixed"),
        (["kafka0:9092", "kafka1:9093"], "different ports"),
        (["kafka0.example.com:9092", "kafka1:9092"], "external"),
        (["kafka-0.k.ord:9092", "10.0.0.1:9092"], "external"),
        (["kafka:9092", "127.0.0.1:9092"], "loopback"),
        (["kafka:9092", "kafka"], "no port"),
        (["kafka:9092", "0kafka:9092"], "invalid broker"),
        (["kafka:9092", "a_b:9092"], "invalid broker"),
    ] {
        let messages = read(&brokers).unwrap_err();
        assert!(
            messages.len() == 1 && messages[0].contains(part),
            "{brokers:?}: {messages:?}"
        );
    }
}

#[test]
fn bare_name_requires_orderers_in_one_namespace() {
    let broker = Spanned::without_place("kafka:9092".to_owned());
    for of_orderers in [BTreeSet::new(), BTreeSet::from(["a", "b"])] {
        let around = ClusterDns {
            cluster_domain: "cluster.local",
            namespaces: &BTreeSet::new(),
            orderer_namespaces: &of_orderers,
        };
        let (asked, problems) =
            in_context(&sample::inputs(""), |cx| layout(cx, &[&broker], around));
        assert_eq!(asked, None);
        assert!(problems.has_errors());
    }
}
