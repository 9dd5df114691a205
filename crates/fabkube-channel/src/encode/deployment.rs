//! The install package of Fabric 1.4: the sources of a chaincode and their description in one
//! message (fabric `protos/peer/chaincode.proto`). `chaincode` collects the sources.

use fabkube_network::{Chaincode, Language};
use fabric_proto::peer::{ChaincodeDeploymentSpec, ChaincodeId, ChaincodeInput, ChaincodeSpec};
use prost::Message;

/// Encodes the install package of Fabric 1.4, a `ChaincodeDeploymentSpec`. `code` is a gzipped tar
/// file; Go sources also need their import path.
pub fn encode_deployment_spec(
    chaincode: &Chaincode,
    language: Language,
    import_path: String,
    code: Vec<u8>,
) -> Vec<u8> {
    let id = ChaincodeId {
        path: import_path,
        name: chaincode.name.clone(),
        version: chaincode.version.clone(),
    };
    ChaincodeDeploymentSpec {
        chaincode_spec: Some(chaincode_spec(id, language)),
        code_package: code,
    }
    .encode_to_vec()
}

/// The description of a chaincode, without arguments.
pub(super) fn chaincode_spec(id: ChaincodeId, language: Language) -> ChaincodeSpec {
    ChaincodeSpec {
        // These are the numbers of `ChaincodeSpec.Type`.
        r#type: match language {
            Language::Golang => 1,
            Language::Node => 2,
            Language::Java => 4,
        },
        chaincode_id: Some(id),
        input: Some(ChaincodeInput::default()),
        timeout: 0,
    }
}
