//! The folder of a server that has a custom store. Only such a server writes the file `owner`.

use raft_consensus::types::{Address, Configuration, NodeId};
use raft_server::machine::KeyValue;
use raft_server::{LocalNetwork, Server, ServerOptions};

use crate::common::stored::{stored, unpacked};
use crate::project::examples::own_store as example;

#[test]
fn only_the_owning_server_starts_from_a_custom_store_folder() {
    for (file, expected) in stored("store-dirs", "tar.gz") {
        let folder = unpacked(file);
        let start = |id| {
            let options = ServerOptions::new(NodeId::new(id), Address::new("unused").unwrap());
            let founders = Configuration::of_voters([1, 2, 3].map(NodeId::new));
            let (store, content) = example::open(folder.path(), &founders).unwrap();
            let connect = |_| LocalNetwork::new();
            Server::start_with_store(
                &options,
                store,
                content,
                folder.path(),
                KeyValue::default(),
                connect,
            )
        };

        let owner = expected["owner"].as_u64().unwrap();
        let refusal = start(owner + 1).unwrap_err().to_string();
        assert!(refusal.contains(&format!("directory of S{owner}")), "{refusal}");

        let status = start(owner).unwrap().status().unwrap();
        assert_eq!(status.last.number(), expected["last_index"]);
    }
}
