//! A baseline for servers on threads: three threads copy and apply commands, without Raft.
//!
//! The leader passes each batch of commands to both followers, and answers the client when one has confirmed it.
//! There are no terms, logs, timers or snapshots.

use std::collections::VecDeque;
use std::hint::black_box;
use std::sync::Arc;
use std::thread;

use crossbeam_channel::{Receiver, Sender, unbounded};
use peers_common::{Args, Digest, Done, drive, payload, report};

/// Commands with consecutive IDs.
struct Batch {
    ids: Done,
    commands: Vec<Vec<u8>>,
}

enum Input {
    Propose(Batch),
    /// A follower has all commands up to this ID.
    Confirm(u64),
}

fn apply(digest: &mut Digest, batch: &Batch) {
    for command in &batch.commands {
        digest.apply(command);
    }
    black_box(digest);
}

fn follow(batches: Receiver<Arc<Batch>>, leader: Sender<Input>) {
    let mut digest = Digest::default();
    for batch in batches {
        leader.send(Input::Confirm(batch.ids.1)).expect("the leader runs");
        apply(&mut digest, &batch);
    }
}

fn lead(inputs: Receiver<Input>, followers: [Sender<Arc<Batch>>; 2], client: Sender<Done>) {
    let mut digest = Digest::default();
    let mut open = VecDeque::new();
    for input in inputs {
        match input {
            Input::Propose(batch) => {
                let batch = Arc::new(batch);
                for follower in &followers {
                    follower.send(Arc::clone(&batch)).expect("the follower runs");
                }
                open.push_back(batch);
            }
            Input::Confirm(through) => {
                let confirmed = open.partition_point(|batch| batch.ids.1 <= through);
                for batch in open.drain(..confirmed) {
                    apply(&mut digest, &batch);
                    client.send(batch.ids).expect("the client waits");
                }
            }
        }
    }
}

fn main() {
    let args = Args::parse();
    let (leader, inputs) = unbounded();
    let (client, done) = unbounded();

    // The threads end with the process.
    let followers = [(); 2].map(|()| {
        let (follower, batches) = unbounded();
        let leader = leader.clone();
        thread::spawn(move || follow(batches, leader));
        follower
    });
    thread::spawn(move || lead(inputs, followers, client));

    let submit = |first, count| {
        let commands = (first..first + count).map(|id| payload(id, args.payload));
        let batch = Batch {
            ids: (first, first + count - 1),
            commands: commands.collect(),
        };
        leader.send(Input::Propose(batch)).expect("the leader runs");
    };
    report("no-raft", "threads", &args, &drive(&args, submit, &done));
}
