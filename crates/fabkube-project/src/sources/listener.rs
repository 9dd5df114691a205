//! Guesses from a chaincode's sources whether it starts no server. Its pods would crash, because it
//! looks for a peer that has started it.

use super::{BuildContext, DOCKERFILE, Error, PORT};
use fabkube_diagnostics::{Code, Place, Problem, Stop};
use regex::Regex;
use std::path::Path;

/// How chaincodes start with Fabric's libraries for one language.
struct Library {
    extensions: &'static [&'static str],
    /// Calls that connect to a peer.
    client_calls: &'static [&'static str],
    /// A part of the calls that start a server.
    server_call: &'static str,
    /// The help for a chaincode that connects to a peer.
    rewrite_help: &'static str,
    /// Files, each with a pattern that captures the library's version, or its fixed beginning.
    version_patterns: &'static [(&'static str, &'static str)],
    /// The first version whose contract API starts a server.
    min_version: [u32; 3],
    /// The help for an older version.
    upgrade_help: &'static str,
}

// The patterns use only ASCII classes, because `regex` is built without the tables of Unicode.
const GRADLE_VERSION_PATTERN: &str = r#"fabric-chaincode-shim(?::|['"],[[:space:]]*version[[:space:]]*[:=][[:space:]]*['"])([0-9.]+)"#;

const LIBRARIES: [Library; 3] = [
    Library {
        extensions: &["go"],
        client_calls: &["shim.Start("],
        server_call: ".ChaincodeServer",
        rewrite_help: r#"import "os", and replace `shim.Start(chaincode)` with:
(&shim.ChaincodeServer{
    CCID:     os.Getenv("CHAINCODE_ID"),
    Address:  os.Getenv("CHAINCODE_SERVER_ADDRESS"),
    CC:       chaincode,
    TLSProps: shim.TLSProperties{Disabled: true},
}).Start()
if your library lacks these types, run `go get github.com/hyperledger/fabric-chaincode-go@v0.0.0-20220920210243-7bc6fa0dd58b`, and import its `shim`"#,
        version_patterns: &[("go.mod", r"hyperledger/fabric-contract-api-go v([0-9.]+)")],
        min_version: [1, 2, 0],
        upgrade_help: "in the chaincode's folder, run `go get \
                  github.com/hyperledger/fabric-contract-api-go@v1.2.2` and `go mod tidy`",
    },
    Library {
        extensions: &["js", "cjs", "mjs", "ts"],
        client_calls: &["shim.start(", "Shim.start("],
        server_call: "him.server(",
        rewrite_help: "replace `shim.start(chaincode)` with:
shim.server(chaincode, {
    ccid: process.env.CHAINCODE_ID,
    address: process.env.CHAINCODE_SERVER_ADDRESS,
}).start()",
        version_patterns: &[
            ("package.json", r#""fabric-shim":[[:space:]]*"~?([0-9.]+)"#),
            ("package.json", r#""fabric-shim":[[:space:]]*"\^([0-9]+)"#),
            ("package-lock.json", NPM_LOCK_VERSION_PATTERN),
            ("npm-shrinkwrap.json", NPM_LOCK_VERSION_PATTERN),
        ],
        min_version: [2, 2, 0],
        upgrade_help: "in the chaincode's folder, run `npm install fabric-shim@2.5`, and add \
                  `fabric-contract-api@2.5` if the chaincode uses that",
    },
    Library {
        extensions: &["java"],
        client_calls: &["().start(args)"],
        server_call: "NettyChaincodeServer(",
        rewrite_help:
            "import the classes from org.hyperledger.fabric, let `main` throw `Exception`, and \
                  replace `chaincode.start(args)` with:
chaincode.processEnvironmentOptions();
Metrics.initialize(chaincode.getChaincodeConfig());
Traces.initialize(chaincode.getChaincodeConfig());
new NettyChaincodeServer(chaincode, chaincode.getChaincodeServerConfig()).start();",
        version_patterns: &[
            ("build.gradle", GRADLE_VERSION_PATTERN),
            ("build.gradle.kts", GRADLE_VERSION_PATTERN),
            (
                "pom.xml",
                r"(?:fabric-chaincode-shim</artifactId>[[:space:]]*<version>|<fabric-chaincode-java\.version>)([0-9.]+)",
            ),
        ],
        min_version: [2, 4, 1],
        upgrade_help: "use version 2.4.1 or later of `fabric-chaincode-shim`",
    },
];

const NPM_LOCK_VERSION_PATTERN: &str =
    r#"fabric-shim":[[:space:]]*\{[[:space:]]*"version":[[:space:]]*"([0-9.]+)"#;

/// How a chaincode's own code starts it.
enum StartMode {
    Server,
    Client(Place),
    /// The code has neither call, so it probably leaves the start to the contract API.
    Unknown,
}

/// The warnings for a chaincode that seems to start no server.
pub(super) fn missing_server_warnings(context: &BuildContext) -> Result<Vec<Problem>, Error> {
    let mut warnings = Vec::new();
    let mut warn = |reason: &str, place: &Place, help: &'static str| {
        let message = format!("the chaincode seems to start no server: {reason}");
        warnings.push(
            Problem::new(Code::NoChaincodeServer, message)
                .at(place)
                .help(help),
        );
    };

    for library in &LIBRARIES {
        match library.detect_start_mode(context)? {
            StartMode::Server => continue,
            StartMode::Client(place) => warn("it connects to a peer", &place, library.rewrite_help),
            StartMode::Unknown => {}
        }
        if let Some(place) = library.find_outdated_version(context)? {
            warn("Fabric's library is too old", &place, library.upgrade_help);
        }
    }

    if let Some(warning) = wrong_port_warning(context)? {
        warnings.push(warning);
    }
    Ok(warnings)
}

/// A warning if the chaincode's own Dockerfile exposes only ports that peers do not dial.
fn wrong_port_warning(context: &BuildContext) -> Result<Option<Problem>, Error> {
    let dockerfile = context.read_text(DOCKERFILE)?;
    let expose_instruction = (1..)
        .zip(dockerfile.lines())
        .find_map(|(line_number, line)| Some((line_number, line.strip_prefix("EXPOSE ")?)));
    let Some((line_number, ports)) = expose_instruction else {
        return Ok(None);
    };
    let uses_variable = ports.contains('$');
    let mentions_expected_port = dockerfile.contains(&PORT.to_string());
    if uses_variable || mentions_expected_port {
        return Ok(None);
    }

    let message = format!("the chaincode seems to start no server on port {PORT}");
    let help = format!(
        "let it listen on the address in `CHAINCODE_SERVER_ADDRESS`, and write `EXPOSE {PORT}`; or \
         delete this file, so that fabkube uses a standard Dockerfile"
    );
    let place = Place::new(&context.dir.display_path(DOCKERFILE.as_ref()), line_number);
    Ok(Some(
        Problem::new(Code::NoChaincodeServer, message)
            .at(&place)
            .help(help),
    ))
}

impl Library {
    fn detect_start_mode(&self, context: &BuildContext) -> Result<StartMode, Error> {
        let has_source_extension = |file: &Path| {
            let extension = file.extension().unwrap_or_default();
            self.extensions
                .iter()
                .any(|source_extension| extension == *source_extension)
        };
        let source_files = context
            .files
            .iter()
            .filter(|file| has_source_extension(file) && is_application_code(file));

        let mut first_client_call = None;
        for file in source_files {
            for (line_number, line) in (1..).zip(context.read_text(file)?.lines()) {
                let code = line.split_once(" //").map_or(line, |(code, _comment)| code);
                let is_comment = code.trim_start().starts_with(['/', '*']);
                if is_comment {
                    continue;
                }
                if code.contains(self.server_call) {
                    return Ok(StartMode::Server);
                }
                if self.client_calls.iter().any(|call| code.contains(call)) {
                    first_client_call.get_or_insert_with(|| {
                        Place::new(&context.dir.display_path(file), line_number)
                    });
                }
            }
        }
        Ok(first_client_call.map_or(StartMode::Unknown, StartMode::Client))
    }

    /// The line in which the chaincode requires a version of the library that is too old to start a
    /// server; `None` if there is no such line.
    fn find_outdated_version(&self, context: &BuildContext) -> Result<Option<Place>, Error> {
        for (file, pattern) in self.version_patterns {
            if !context.has_file(file) {
                continue;
            }

            let text = context.read_text(file)?;
            let regex = Regex::new(pattern).map_err(|error| Stop::Internal(error.to_string()))?;
            let Some(version) = regex.captures(&text).and_then(|captures| captures.get(1)) else {
                continue;
            };

            // A partial version, such as `2.5`, allows any release that begins with it.
            let newest_allowed_version = newest_version_with_prefix(version.as_str());
            if newest_allowed_version < self.min_version {
                let lines_up_to_version = text[..version.end()].lines().count();
                let line_number = u32::try_from(lines_up_to_version).unwrap_or(0);
                let path = context.dir.display_path(file.as_ref());
                return Ok(Some(Place::new(&path, line_number)));
            }
        }
        Ok(None)
    }
}

/// The newest version that begins with these numbers.
fn newest_version_with_prefix(version: &str) -> [u32; 3] {
    let mut numbers = version.split('.').map_while(|number| number.parse().ok());
    std::array::from_fn(|_| numbers.next().unwrap_or(u32::MAX))
}

/// Whether a file is neither a dependency nor a test. Those mention both ways to start a chaincode.
fn is_application_code(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let foreign_folders = ["vendor", "node_modules", "test", "tests", "testdata"];
    let is_in_foreign_folder = file
        .iter()
        .any(|part| foreign_folders.iter().any(|folder| part == *folder));
    !is_in_foreign_folder && !name.ends_with("_test.go")
}
