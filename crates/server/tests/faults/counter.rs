//! A client that counts up within sessions, and knows the right answer to each command.

use std::time::Duration;

use raft_consensus::types::{SerialNumber, SessionCommand};
use raft_server::machine::SessionRefusal;
use raft_server::{AskError, Client};

use super::lab::{Lab, eventually};
use super::machine::State;

pub struct Counter {
    /// The number of commands that have been answered.
    pub count: u64,
    /// The last command, and its answer if that is known.
    last: Option<(SessionCommand, Option<u64>)>,
    /// The last commands of earlier sessions, with the results that a repetition must have.
    earlier: Vec<(SessionCommand, Result<u64, AskError>)>,
    random: fastrand::Rng,
}

const ENDED: AskError = AskError::Session(SessionRefusal::NoSession);

/// Returns `None` if the command must be repeated.
fn send(server: &Client, command: &SessionCommand) -> Option<Result<u64, AskError>> {
    match server.propose_in(command.clone()).wait() {
        Ok(done) => Some(Ok(State::decode(&done.answer).counter)),
        Err(refusal @ AskError::Session(_)) => Some(Err(refusal)),
        Err(_) => None,
    }
}

impl Counter {
    pub fn new(random: fastrand::Rng) -> Self {
        Self {
            count: 0,
            last: None,
            earlier: Vec::new(),
            random,
        }
    }

    /// Makes one attempt at any of these servers. Returns true if no command is open afterwards.
    pub fn step(&mut self, servers: &[Client]) -> bool {
        let server = self.random.choice(servers).unwrap();
        if let Some((command, answer @ Some(_))) = &mut self.last {
            command.serial = command.serial.next();
            command.acknowledged = command.serial;
            *answer = None;
        } else if self.last.is_none()
            && let Ok(session) = server.open_session(Duration::from_secs(3600)).wait()
        {
            let serial = SerialNumber::new(1);
            let command = SessionCommand {
                session,
                serial,
                acknowledged: serial,
                command: "increment".into(),
            };
            self.last = Some((command, None));
        }

        let Some((command, answer)) = &mut self.last else {
            return false;
        };
        let is_lost = self.random.u8(..3) == 0;
        match send(server, command) {
            Some(result) if !is_lost => {
                self.count += 1;
                assert_eq!(result, Ok(self.count));
                *answer = Some(self.count);
                true
            }
            Some(_) | None => false,
        }
    }

    /// Finishes the open command, and leaves or closes its session. Then repeats the last command of each
    /// one.
    pub fn end_session(&mut self, lab: &Lab) {
        let servers = lab.clients();
        eventually("the command is answered", || self.step(&servers).then_some(()));

        let (command, _) = self.last.take().unwrap();
        let mut expected = Ok(self.count);
        if self.random.bool() {
            let close = || servers[0].close_session(command.session).wait();
            eventually("the session has ended", || (close() == Err(ENDED)).then_some(()));
            expected = Err(ENDED);
        }
        self.earlier.push((command, expected));

        for server in &servers {
            for (command, expected) in &self.earlier {
                assert_eq!(eventually("it is answered", || send(server, command)), *expected);
            }
        }
    }
}
