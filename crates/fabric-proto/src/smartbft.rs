//! Package `smartbft`, and the consenters of BFT in `common` (Fabric 3.x).

use super::schema::FieldKind::Enum;
use super::schema::messages;

messages! {
    Orderers = "common.Orderers" {
        1 consenter_mapping: Vec<Consenter>;
    }

    Consenter = "common.Consenter" {
        1 id: u32;
        2 host: String;
        3 port: u32;
        4 msp_id: String;
        5 identity: Vec<u8>;
        6 client_tls_cert: Vec<u8>;
        7 server_tls_cert: Vec<u8>;
    }

    /// The options of BFT consensus in a channel's configuration.
    Options = "orderer.smartbft.Options" {
        1 request_batch_max_count: u64;
        2 request_batch_max_bytes: u64;
        3 request_batch_max_interval: String;
        4 incoming_message_buffer_size: u64;
        5 request_pool_size: u64;
        6 request_forward_timeout: String;
        7 request_complain_timeout: String;
        8 request_auto_remove_timeout: String;
        9 request_max_bytes: u64;
        10 view_change_resend_interval: String;
        11 view_change_timeout: String;
        12 leader_heartbeat_timeout: String;
        13 leader_heartbeat_count: u64;
        14 collect_timeout: String;
        15 sync_on_start: bool;
        16 speed_up_view_change: bool;
        17 leader_rotation: i32, json(Enum(&["ROTATION_UNSPECIFIED", "ROTATION_OFF", "ROTATION_ON"]));
        18 decisions_per_leader: u64;
    }
}

impl Consenter {
    /// The consenter's address as `host:port`.
    pub fn address(&self) -> String {
        format!("{}:{}", self.host, self.port)
    }
}
