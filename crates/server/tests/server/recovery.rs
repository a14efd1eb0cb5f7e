//! A cluster that has permanently lost a majority continues from the data of one server.

use raft_consensus::RoleName;
use raft_consensus::types::{Address, Configuration, JoinToken, NodeId};
use raft_server::{Begin, LocalNetwork, Recovery, ServerOptions};

use super::PATIENCE;
use super::identity::{founders, patiently, start};

#[test]
fn one_server_can_continue_without_the_majority() {
    let (directory, network) = (tempfile::tempdir().unwrap(), LocalNetwork::new());
    let start = |number, begin| start(number, begin, directory.path(), &network).unwrap();
    let servers = [1, 2, 3].map(|number| start(number, founders(3)));
    // A majority need not include S3. But S3 answers only after it has the entry.
    patiently(|| servers[2].propose_command("x=1").wait());
    for server in servers {
        server.shutdown().unwrap();
    }
    for lost in ["s1", "s2"] {
        std::fs::remove_dir_all(directory.path().join(lost)).unwrap();
    }

    let id = NodeId::new(3);
    let home = directory.path().join("s3");
    let options = ServerOptions::new(id, Address::new("s3").unwrap());
    let open = || Recovery::open(&options, &home).unwrap();
    assert_eq!(open().configuration().to_string(), "{1 2 3}");
    let others = Configuration::of_voters([NodeId::new(1)]);
    let refused = open().continue_with(others).unwrap_err().to_string();
    assert!(refused.contains("must be a voter"), "{refused}");
    open().continue_with(Configuration::of_voters([id])).unwrap();

    let server = start(3, Begin::Continue);
    let leads = |status: &raft_server::Status| status.role == RoleName::Leader;
    server
        .watch()
        .wait_for(leads, PATIENCE)
        .expect("it needs only its own vote");
    assert_eq!(patiently(|| server.read("x").wait()).answer, "1");
    let added = patiently(|| server.add_server(JoinToken::new(1)));
    assert_eq!(added, NodeId::new(4), "IDs of lost servers are not used again");
    let fourth = start(4, Begin::Join);
    patiently(|| server.promote(added).wait());
    assert_eq!(patiently(|| fourth.read("x").wait()).answer, "1");
}
