//! The files that a user's program has written with a release.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use raft_play::machine::Typed;
use serde_json::Value;

use self::queues::Queues;
use crate::common::program::run;
use crate::common::stored::{stored, unpacked};

/// The state machine of `tests/released/6b9bcba0/programs/queues.rs`, whose items are private.
#[expect(clippy::disallowed_types, reason = "users have them in their states")]
mod queues {
    use std::collections::{HashMap, VecDeque};

    use raft_play::machine::Machine;
    use serde::{Deserialize, Serialize};

    #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
    pub struct Queues {
        ready: HashMap<String, VecDeque<Job>>,
        taken: HashMap<u64, (String, Job)>,
        receipts: u64,
    }

    #[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
    pub struct Job {
        body: Vec<u8>,
        tries: u32,
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    pub enum Request {
        Push { queue: String, body: Vec<u8> },
        Take { queue: String },
        Ack { receipt: u64 },
        Nack { receipt: u64 },
        ReturnAll,
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    pub enum Reply {
        Done,
        Job(u64, Job),
        Empty,
        Unknown,
    }

    impl Queues {
        fn put_back(&mut self, receipt: u64) -> Reply {
            let Some((queue, job)) = self.taken.remove(&receipt) else {
                return Reply::Unknown;
            };
            if job.tries >= 5 {
                self.ready
                    .entry(format!("{queue}.dead"))
                    .or_default()
                    .push_back(job);
            } else {
                self.ready.entry(queue).or_default().push_front(job);
            }
            Reply::Done
        }
    }

    impl Machine for Queues {
        type Command = Request;
        type Answer = Reply;

        const EXAMPLES: &[&str] = &[
            r#"Push(queue: "mail", body: [104, 105])"#,
            r#"Take(queue: "mail")"#,
            "Ack(receipt: 1)",
            r#"Push(queue: "mail", body: [1, 2, 3])"#,
            r#"Push(queue: "sms", body: [7])"#,
            r#"Take(queue: "sms")"#,
            "Nack(receipt: 2)",
            "ReturnAll",
        ];

        fn apply(&mut self, request: Request) -> Reply {
            match request {
                Request::Push { queue, body } => {
                    self.ready
                        .entry(queue)
                        .or_default()
                        .push_back(Job { body, tries: 0 });
                    Reply::Done
                }
                Request::Take { queue } => {
                    let Some(mut job) = self.ready.get_mut(&queue).and_then(VecDeque::pop_front) else {
                        return Reply::Empty;
                    };
                    job.tries += 1;
                    self.receipts += 1;
                    self.taken.insert(self.receipts, (queue, job.clone()));
                    Reply::Job(self.receipts, job)
                }
                Request::Ack { receipt } => self
                    .taken
                    .remove(&receipt)
                    .map_or(Reply::Unknown, |_| Reply::Done),
                Request::Nack { receipt } => self.put_back(receipt),
                Request::ReturnAll => {
                    let mut receipts: Vec<u64> = self.taken.keys().copied().collect();
                    receipts.sort_unstable();
                    for receipt in receipts {
                        self.put_back(receipt);
                    }
                    Reply::Done
                }
            }
        }
    }
}

#[test]
#[ignore = "the other tests start it"]
fn program() {
    let Ok(line) = std::env::var("ARGUMENTS") else {
        return;
    };
    let arguments: Vec<_> = format!("queues {line}").split(' ').map(Into::into).collect();
    let code = raft_play::cli::play::play_with::<Typed<Queues>>(&arguments);
    std::process::exit(i32::from(code != ExitCode::SUCCESS));
}

fn shown(folder: &Path, line: &str) -> Value {
    let output = Command::new(std::env::current_exe().unwrap())
        .args([
            "--exact",
            "machines::released::program",
            "--ignored",
            "--nocapture",
        ])
        .env("ARGUMENTS", format!("{line} --format json"))
        .current_dir(folder)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");

    let text = String::from_utf8(output.stdout).unwrap();
    serde_json::from_str(&text[text.find('{').unwrap()..]).unwrap()
}

fn files_in(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for path in fs::read_dir(folder).unwrap().map(|item| item.unwrap().path()) {
        if path.is_dir() {
            files.extend(files_in(&path));
        } else {
            files.insert(path.clone(), fs::read(path).unwrap());
        }
    }
    files
}

#[test]
fn saves_and_folders_open_with_their_own_program_only() {
    for (save, expected) in stored("machines", "ron") {
        let (folder, start) = if Path::new(&save).exists() {
            let folder = tempfile::tempdir().unwrap();
            fs::copy(&save, folder.path().join("save.ron")).unwrap();
            (folder, "run save.ron")
        } else {
            (
                unpacked(save.replace(".ron", ".tar.gz")),
                "run --data-dir cluster",
            )
        };

        let before = files_in(folder.path());
        let refused = run(&folder, start);
        assert!(
            refused.error.contains(expected["machine"].as_str().unwrap()),
            "{}",
            refused.error
        );
        assert_eq!(files_in(folder.path()), before);

        for (time, shows) in [("0s", "shows"), ("8ms", "after_8ms")] {
            if let Some(shows) = expected.get(shows) {
                let found = shown(folder.path(), &format!("{start} --for {time}"));
                assert_eq!(found["nodes"], shows["nodes"], "{time}");
            }
        }
    }
}
