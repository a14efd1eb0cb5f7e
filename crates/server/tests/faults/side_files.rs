//! Each small file beside the log does its job at every start, not only at the first one.
//!
//! The tests run with our own log, and with a store of the application. `cases.rs` tests the file `answers`,
//! and `server/lost_folder.rs` the file `alarm`.

use std::fs;
use std::sync::atomic::Ordering::SeqCst;

use raft_consensus::types::NodeId;
use raft_server::Begin;

use super::lab::{Lab, eventually, founders};

const STARTS: u64 = 3;

/// Founds three servers, and calls `check` with the number of each of three starts of S1.
fn check_each_start(check: impl Fn(&mut Lab, u64)) {
    for has_own_parts in [false, true] {
        let mut lab = Lab::with(|_| {});
        lab.has_own_parts = has_own_parts;
        lab.found(&[3, 2, 1], 3);

        for start in 1..=STARTS {
            if start > 1 {
                lab.servers.remove(&1);
                lab.start(1, Begin::Continue);
            }
            lab.write(1);
            lab.common_state();
            check(&mut lab, start);
        }
    }
}

fn read_file(lab: &Lab, id: u64, name: &str) -> String {
    fs::read_to_string(lab.folder(id).join(name)).unwrap()
}

/// Stops S1, and returns the reason why it does not start while the file `name` is missing.
fn refusal_without(lab: &mut Lab, name: &str) -> String {
    lab.servers.remove(&1);
    let path = lab.folder(1).join(name);
    let content = fs::read(&path).unwrap();

    fs::remove_file(&path).unwrap();
    let refusal = lab.try_start(1, Begin::Continue).unwrap_err();
    fs::write(&path, content).unwrap();
    refusal.to_string()
}

#[test]
fn starts_gives_each_start_its_own_incarnation() {
    check_each_start(|lab, start| {
        assert_eq!(lab.last_incarnation.load(SeqCst), start);
        assert_eq!(read_file(lab, 1, "starts"), start.to_string());
    });
}

#[test]
fn founding_keeps_the_number_of_the_cluster_and_its_loss_is_noticed() {
    check_each_start(|lab, start| {
        let cluster = lab.servers[&2].health().cluster;
        assert_eq!(lab.servers[&1].health().cluster, cluster);
        let settled = format!("Settled({})", cluster.number());
        eventually("the number is settled", || {
            read_file(lab, 1, "founding").ends_with(&settled).then_some(())
        });

        // `has-founding` tells the loss from a folder of an old release.
        let refusal = refusal_without(lab, "founding");
        assert!(refusal.contains("the file `founding` is missing"), "{refusal}");
        assert_eq!(
            read_file(lab, 1, "starts"),
            start.to_string(),
            "a refusal is no start"
        );
    });
}

#[test]
fn origin_or_owner_keeps_the_identity_of_the_folder() {
    check_each_start(|lab, _| {
        lab.servers.remove(&1);
        if lab.has_own_parts {
            lab.options_of(1).id = NodeId::new(4);
            let refusal = lab.try_start(1, Begin::Continue).unwrap_err().to_string();
            assert!(refusal.contains("the directory of S1, not of S4"), "{refusal}");
            lab.options_of(1).id = NodeId::new(1);
        } else {
            let refusal = lab.try_start(1, founders(5)).unwrap_err().to_string();
            assert!(refusal.contains("a founder of the cluster {1 2 3}"), "{refusal}");
            let refusal = refusal_without(lab, "origin");
            assert!(refusal.contains("the file `origin` is missing"), "{refusal}");
        }
    });
}

#[test]
fn newest_segment_reveals_a_lost_end_of_the_log() {
    check_each_start(|lab, _| {
        if lab.has_own_parts {
            return;
        }
        lab.servers.remove(&1);
        let files = fs::read_dir(lab.folder(1)).unwrap();
        let paths = files.map(|file| file.unwrap().path());
        let segment = paths
            .filter(|path| path.extension() == Some("log".as_ref()))
            .max()
            .unwrap();
        let content = fs::read(&segment).unwrap();

        // Without the file, this would look like a torn write of the latest start.
        let last_byte = content.iter().rposition(|byte| *byte != 0).unwrap();
        let mut damaged = content.clone();
        damaged[last_byte] = 0;
        fs::write(&segment, damaged).unwrap();
        let refusal = lab.try_start(1, Begin::Continue).unwrap_err().to_string();
        assert!(refusal.contains("damaged"), "{refusal}");
        fs::write(&segment, content).unwrap();
    });
}

#[test]
#[ignore = "slow; ./check runs it"]
fn addresses_keeps_what_each_start_has_learned() {
    check_each_start(|lab, start| {
        // From now on, S1 finds the others only through its file.
        lab.options_of(1).peers.clear();
        let newest = lab.join();
        assert_eq!(newest, 3 + start);

        let others: Vec<String> = (2..=newest).map(|id| id.to_string()).collect();
        eventually("S1 has stored all of them", || {
            let file = read_file(lab, 1, "addresses");
            let (known, taking_part) = file.split_once("known:")?.1.split_once("taking_part:")?;
            let has_addresses = (2..=newest).all(|id| known.contains(lab.options[&id].address.text()));
            let has_voters = others.iter().all(|id| taking_part.contains(id));
            (has_addresses && has_voters).then_some(())
        });
    });
}
