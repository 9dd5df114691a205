//! The errors of calls. This is the only place that interprets Fabric's error texts.

use fabric_proto::rpc::gateway;
use prost::Message;
use std::time::Duration;
use tokio_rustls::rustls::{self, CertificateError};
use tonic::Code;

/// The result of a call.
pub type Result<T> = std::result::Result<T, Error>;

/// Why a call failed. Texts come from the node, and may contain any character.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The [`crate::endpoint::Dialer`] could not try to connect. This says nothing about the node.
    #[error("{0}")]
    NoRoute(String),
    /// The connection failed or broke. The node may have received the request.
    #[error("the connection failed: {0}")]
    Connection(String),
    /// The node did not answer within this time. It may have received the request.
    #[error("no answer within {0:?}")]
    Timeout(Duration),
    #[error("its TLS certificate has expired")]
    CertificateExpired,
    #[error("its TLS certificate is from an unknown CA")]
    UnknownAuthority,
    #[error("TLS failed: {0}")]
    Tls(String),
    /// The node's answer cannot be decoded, or lacks a required part.
    #[error("invalid answer: {0}")]
    Malformed(String),
    /// The caller's key or certificate cannot be used.
    #[error("unusable key or certificate: {0}")]
    Credentials(String),
    /// The node does not accept the caller. Peers may say this about channels they do not have.
    #[error("{0}")]
    Denied(String),
    /// The node does not know the channel, block, transaction, chaincode, package or approval.
    #[error("{0}")]
    NotFound(String),
    /// The node already has the channel, package, approval or snapshot.
    #[error("{0}")]
    AlreadyExists(String),
    /// The node cannot serve the request now, for example without a quorum.
    #[error("{0}")]
    Unavailable(String),
    /// The service is disabled, or this version of Fabric does not have it.
    #[error("{0}")]
    Unsupported(String),
    /// The peer knows too few peers that can endorse.
    #[error("{0}")]
    NoEndorsers(String),
    /// The peer has only the hash of private data that its organization may read.
    #[error("{0}")]
    NoPrivateData(String),
    /// The chaincode ran, and returned this error.
    #[error("{0}")]
    Chaincode(String),
    /// The chaincode's process has ended during the call.
    #[error("{0}")]
    Crashed(String),
    /// The endorsing peers computed different results.
    #[error("{0}")]
    Disagreement(String),
    /// Any other answer that is not a success.
    #[error("{0}")]
    Refused(String),
}

/// The most requests that one service of a peer handles at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ConcurrencyLimit {
    /// The limit's key under `peer.limits.concurrency` in core.yaml, such as `gatewayService`.
    pub config_key: &'static str,
    /// The maximum number of concurrent requests.
    pub max_requests: u32,
}

type Variant = fn(String) -> Error;

/// Parts of Fabric's texts, and what they mean. The first match counts.
const ERROR_PHRASES: &[(&str, Variant)] = &[
    ("Failed to get policy manager for channel", Error::NotFound),
    ("matching public hash version", Error::NoPrivateData),
    ("access denied", Error::Denied),
    ("Failed evaluating policy", Error::Denied),
    ("satisfies local MSP principal", Error::Denied),
    ("instantiation policy violation", Error::Denied),
    ("status=FORBIDDEN", Error::Denied),
    ("Failed to authorize invocation", Error::Denied),
    // An expired administrator can still sign an update, if another identity sends it.
    ("client identity expired", Error::Denied),
    ("already exists", Error::AlreadyExists),
    ("already successfully installed", Error::AlreadyExists),
    (" exists)", Error::AlreadyExists),
    ("already initialized but called", Error::AlreadyExists),
    ("with unchanged content", Error::AlreadyExists),
    ("duplicate snapshot request", Error::AlreadyExists),
    ("snapshot already generated", Error::AlreadyExists),
    ("Requested function", Error::Unsupported),
    ("the chaincode _lifecycle has", Error::Unsupported),
    ("launch chaincode lscc.syscc", Error::Unsupported),
    // A gateway without TLS cannot call other nodes (fabric `internal/pkg/gateway/endpoint.go`).
    ("both Key and Certificate are required", Error::Unsupported),
    ("no orderer nodes available", Error::Unsupported),
    ("is not defined", Error::NotFound),
    ("could not fetch approved chaincode", Error::NotFound),
    ("No metadata was found for chaincode", Error::NotFound),
    ("has been successfully", Error::NotFound),
    ("Invalid chain ID", Error::NotFound),
    ("' not found", Error::NotFound),
    // An orderer that only follows the channel says this.
    ("channel creation request not allowed", Error::NotFound),
    ("channel does not exist", Error::NotFound),
    ("could not find chaincode with name", Error::NotFound),
    ("collections config not defined", Error::NotFound),
    ("cannot find ledger", Error::NotFound),
    ("cannot get package for chaincode", Error::NotFound),
    ("no such transaction ID", Error::NotFound),
    ("Entry not found in index", Error::NotFound),
    ("Ledger bootstrapped from a snapshot", Error::NotFound),
    ("ProposalResponsePayloads do not match", Error::Disagreement),
    ("chaincode stream terminated", Error::Crashed),
    ("no combination of peers", Error::NoEndorsers),
    ("no peers available to evaluate", Error::NoEndorsers),
    ("failed constructing descriptor", Error::NoEndorsers),
    ("failed to find any endorsing peers", Error::NoEndorsers),
    ("failed to select a set of endorsers", Error::NoEndorsers),
    // The leader counts a new consenter only after some seconds.
    ("will result in quorum loss", Error::Unavailable),
    ("SERVICE_UNAVAILABLE", Error::Unavailable),
    ("code = Unavailable", Error::Unavailable),
    ("too many requests for", Error::Unavailable),
    // tonic says this if an answer is cut off.
    ("grpc-status", Error::Connection),
];

impl Error {
    /// Whether the same call may succeed later, or at another node.
    pub fn is_transient(&self) -> bool {
        matches!(
            self,
            Self::NoRoute(_) | Self::Connection(_) | Self::Timeout(_) | Self::Unavailable(_)
        )
    }

    /// The concurrency limit because of which a peer has refused the call; `None` for other errors
    /// (fabric `internal/peer/node/grpc_limiters.go`).
    pub fn exceeded_limit(&self) -> Option<ConcurrencyLimit> {
        let (Self::Unavailable(text) | Self::NoEndorsers(text)) = self else {
            return None;
        };

        let (_, rest) = text.split_once("too many requests for /")?;
        let (service, rest) = rest.split_once(", exceeding concurrency limit (")?;
        let (limit, _) = rest.split_once(')')?;
        Some(ConcurrencyLimit {
            config_key: match service {
                "gateway.Gateway" => "gatewayService",
                "protos.Endorser" => "endorserService",
                _ => "deliverService",
            },
            max_requests: limit.parse().ok()?,
        })
    }

    /// Whether a chaincode on Fabric's contract API for Go, Node or Java lacks the function.
    pub fn is_unknown_function(&self) -> bool {
        let texts = [
            "not found in contract",
            "invoke a function that does not exist",
            "Undefined contract method called",
        ];
        matches!(self, Self::Chaincode(text) if texts.iter().any(|part| text.contains(part)))
    }

    /// Whether an orderer has refused a transaction because it exceeds the channel's
    /// `AbsoluteMaxBytes` (fabric `orderer/common/msgprocessor/sizefilter.go`).
    pub fn is_too_large(&self) -> bool {
        matches!(self, Self::Refused(text) | Self::Unavailable(text)
            if text.contains("bytes and exceeds maximum allowed"))
    }

    /// Classifies an error text of a node or a system chaincode. An unknown text becomes
    /// [`Error::Refused`].
    pub(crate) fn from_text(text: String) -> Self {
        match ERROR_PHRASES.iter().find(|(part, _)| text.contains(part)) {
            Some((_, variant)) => variant(text),
            None => Self::Refused(text),
        }
    }

    /// Reinterprets the error of a gateway without TLS, which regards all other peers as
    /// unavailable: [`Error::NoEndorsers`] for that reason becomes [`Error::Unsupported`].
    pub(crate) fn for_gateway_without_tls(self) -> Self {
        match self {
            Self::NoEndorsers(text) if text.contains("unavailability of peers") => {
                Self::Unsupported("without TLS, the gateway cannot call other peers".to_owned())
            }
            error => error,
        }
    }

    /// Classifies an HTTP status, or a `common.Status`, which has the same numbers. `info` is the
    /// node's explanation, and may be empty.
    pub(crate) fn from_status(status: i32, info: &str) -> Self {
        let (variant, name): (Variant, &str) = match status {
            401 | 403 => (Self::Denied, "access denied"),
            404 => (Self::NotFound, "not found"),
            503 => (Self::Unavailable, "service unavailable"),
            _ => (Self::from_text, "refused"),
        };
        variant(match info {
            "" => format!("{name} (status {status})"),
            _ => info.to_owned(),
        })
    }

    /// Classifies an I/O, TLS or HTTP error of a connection by its deepest cause.
    pub(crate) fn from_transport(mut error: &(dyn std::error::Error + 'static)) -> Self {
        loop {
            if let Some(client_error) = error.downcast_ref::<Self>() {
                return client_error.clone();
            }
            if let Some(tls_error) = error.downcast_ref::<rustls::Error>() {
                return Self::from_tls(tls_error);
            }
            if error
                .downcast_ref::<hyper::Error>()
                .is_some_and(hyper::Error::is_parse)
            {
                return Self::Malformed(error.to_string());
            }

            let io_error = error.downcast_ref::<std::io::Error>();
            if io_error.is_some_and(|error| error.kind() == std::io::ErrorKind::UnexpectedEof) {
                // Replace rustls's message, which is little more than a link to its manual.
                return Self::Connection("it was closed".to_owned());
            }

            // Prefer `get_ref`, because `io::Error::source` skips the wrapped error.
            let cause = match io_error.and_then(std::io::Error::get_ref) {
                Some(wrapped_error) => Some(wrapped_error as &dyn std::error::Error),
                None => error.source(),
            };
            match cause {
                Some(cause) => error = cause,
                None => return Self::Connection(error.to_string()),
            }
        }
    }

    fn from_tls(error: &rustls::Error) -> Self {
        use CertificateError::{BadSignature, Expired, ExpiredContext, UnknownIssuer};
        use rustls::Error::{InvalidCertificate, InvalidMessage};
        match error {
            InvalidCertificate(Expired | ExpiredContext { .. }) => Self::CertificateExpired,
            // Another CA with the same name gives a bad signature.
            InvalidCertificate(UnknownIssuer | BadSignature) => Self::UnknownAuthority,
            InvalidMessage(_) => Self::Malformed("the node does not speak TLS".to_owned()),
            _ => Self::Tls(error.to_string()),
        }
    }

    /// Classifies a gRPC status by its code and text, and by the details that a gateway has
    /// attached.
    #[expect(clippy::needless_pass_by_value, reason = "it is passed to `map_err`")]
    pub(crate) fn from_grpc(status: tonic::Status) -> Self {
        if let Some(cause) = std::error::Error::source(&status) {
            return Self::from_transport(cause);
        }

        let gateway_status = gateway::Status::decode(status.details()).unwrap_or_default();
        // The gateway attaches the errors of other nodes as details. Such an error is not
        // conclusive, because one node may have accepted what another refused.
        let is_from_called_node = gateway_status.details.is_empty();

        let mut text = status
            .message()
            .replace(", see attached details for more info", "");
        let details = gateway_status
            .details
            .into_iter()
            .filter_map(|protobuf_any| protobuf_any.value);
        for detail in details {
            // The format is from `responseStatus` in Fabric's `internal/pkg/gateway/apiutils.go`.
            if let Some(response) = detail.message.strip_prefix("chaincode response ")
                && let Some((_status, message)) = response.split_once(", ")
            {
                return Self::Chaincode(message.to_owned());
            }
            text += &format!("; {}: {}", detail.address, detail.message);
        }

        let error_from_text = Self::from_text(text.clone());
        let is_text_conclusive = match error_from_text {
            Self::NoEndorsers(_) | Self::NotFound(_) | Self::Unsupported(_) => is_from_called_node,
            Self::Crashed(_) => true,
            _ => false,
        };
        match status.code() {
            Code::Unimplemented => Self::Unsupported(text),
            Code::PermissionDenied => Self::Denied(text),
            // tonic uses these codes for responses that it cannot decode.
            Code::Internal | Code::OutOfRange => Self::Malformed(text),
            // With these codes, the request may have taken effect, so it is not a refusal.
            Code::Unavailable | Code::DeadlineExceeded | Code::Cancelled if !is_text_conclusive => {
                Self::Unavailable(text)
            }
            _ => error_from_text,
        }
    }
}

impl From<prost::DecodeError> for Error {
    fn from(error: prost::DecodeError) -> Self {
        Self::Malformed(error.to_string())
    }
}

impl From<fabric_proto::Error> for Error {
    fn from(error: fabric_proto::Error) -> Self {
        match error {
            fabric_proto::Error::Malformed(text) => Self::Malformed(text),
            fabric_proto::Error::Credentials(text) => Self::Credentials(text),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gateway_without_tls_is_unsupported() {
        for text in [
            "both Key and Certificate are required when using mutual TLS",
            "no orderer nodes available",
        ] {
            assert_eq!(
                Error::from_grpc(tonic::Status::unavailable(text)),
                Error::Unsupported(text.into())
            );
        }
    }

    #[test]
    fn refusal_names_the_exceeded_limit() {
        let text =
            "peer0: too many requests for /protos.Endorser, exceeding concurrency limit (25)";
        let limit = Error::from_text(text.into()).exceeded_limit().unwrap();
        assert_eq!(
            (limit.config_key, limit.max_requests),
            ("endorserService", 25)
        );
        assert_eq!(Error::Chaincode(text.into()).exceeded_limit(), None);
    }

    #[test]
    fn only_an_orderer_can_call_a_transaction_too_large() {
        let text = "message payload is 1444321 bytes and exceeds maximum allowed 1048576 bytes";
        assert!(Error::from_status(400, text).is_too_large());
        assert!(Error::from_grpc(tonic::Status::unavailable(text)).is_too_large());
        assert!(!Error::Chaincode(text.into()).is_too_large());
    }

    #[test]
    fn statuses_determine_whether_to_retry() {
        let of = Error::from_status;
        assert!(matches!(
            of(405, "cannot join: channel already exists"),
            Error::AlreadyExists(_)
        ));
        assert!(matches!(of(400, "invalid join block"), Error::Refused(_)));
        assert!(matches!(of(403, ""), Error::Denied(_)));
        let expired = of(400, "broadcast client identity expired");
        assert!(matches!(expired, Error::Denied(_)));
        assert!(matches!(
            of(400, "channel creation request not allowed"),
            Error::NotFound(_)
        ));
        assert!(of(400, "configuration will result in quorum loss").is_transient());
        assert!(of(503, "no Raft leader").is_transient());
    }

    #[test]
    fn rejection_by_one_orderer_is_transient() {
        let value = Some(gateway::ErrorDetail {
            address: "orderer0".into(),
            message: "channel does not exist".into(),
        });
        let details = vec![gateway::Any { value }];
        let details = gateway::Status { details }.encode_to_vec().into();
        let status = tonic::Status::with_details(Code::Unavailable, "no quorum", details);
        assert!(Error::from_grpc(status).is_transient());
    }
}
