//! A small chaincode and its client, in each language that Fabric supports.

use super::ProjectFile;

/// The name of the sample's chaincode, which is also that in its client.
pub const CHAINCODE_NAME: &str = "assets";

/// The folder of the sample chaincode's sources, in the project.
pub const CHAINCODE_DIR: &str = "chaincode";

/// The channel name in the sources of the sample clients, which `init` replaces with the project's
/// first channel.
pub const CHANNEL_IN_SAMPLES: &str = "mychannel";

/// The language of a sample.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sample {
    Go,
    Node,
    Java,
}

/// The paths and the texts of some files in a folder of `samples`. Builds leave other files there.
macro_rules! include_files {
    ($folder:literal: $($path:literal),+) => {
        &[$(($path, include_str!(concat!("../../../../samples/", $folder, "/", $path)))),+]
    };
}

impl Sample {
    /// The files of the sample's folders `chaincode` and `client`. The client calls `channel`.
    pub(super) fn files(self, channel: &str) -> impl Iterator<Item = ProjectFile> {
        let files: &[(&str, &str)] = match self {
            Self::Go => include_files!("app":
                "chaincode/.gitignore", "chaincode/go.mod", "chaincode/go.sum", "chaincode/main.go",
                "client/.gitignore", "client/go.mod", "client/go.sum", "client/main.go"),
            Self::Node => include_files!("app-node":
                "chaincode/.gitignore", "chaincode/index.js", "chaincode/package.json",
                "client/.gitignore", "client/index.js", "client/package.json"),
            Self::Java => include_files!("app-java":
                "chaincode/.gitignore", "chaincode/pom.xml",
                "chaincode/src/main/java/com/example/assets/Assets.java",
                "client/.gitignore", "client/pom.xml",
                "client/src/main/java/com/example/assets/Client.java"),
        };
        files.iter().map(move |&(name, text)| ProjectFile {
            name,
            text: text.replace(CHANNEL_IN_SAMPLES, channel),
        })
    }

    /// The shell commands that run the sample's client from the project folder, to read the asset
    /// `car1`.
    pub fn client_commands(self) -> &'static str {
        match self {
            Self::Go => "fabkube connect -- go run -C client . evaluate Read car1",
            Self::Node => {
                "npm install --prefix client && fabkube connect -- node client evaluate Read car1"
            }
            Self::Java => {
                "fabkube connect -- mvn -q -f client compile exec:java -Dexec.args='evaluate Read \
                 car1'"
            }
        }
    }
}
