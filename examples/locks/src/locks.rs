//! The state machine: locks that are leased for some seconds.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_server::{Context, Machine};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Locks {
    pub leases: BTreeMap<String, Lease>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Lease {
    owner: String,
    /// Each later owner has a higher token. So a resource can refuse an owner whose lease has ended.
    token: u64,
    until: Duration,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub enum Command {
    /// Takes a free lock, or extends the owner's lease.
    Acquire {
        name: String,
        owner: String,
        seconds: u32,
    },
    Release {
        name: String,
        owner: String,
    },
}

impl Machine for Locks {
    type Command = Command;
    /// The caller's lease. `None` if the caller does not hold the lock.
    type Answer = Option<Lease>;

    const USES_TIME: bool = true;
    const EXAMPLES: &[&str] = &[
        r#"Acquire(name: "db", owner: "ann", seconds: 5)"#,
        r#"Acquire(name: "mail", owner: "bob", seconds: 2)"#,
        r#"Acquire(name: "db", owner: "bob", seconds: 5)"#,
        r#"Release(name: "db", owner: "ann")"#,
    ];

    fn apply_with(&mut self, command: Command, context: &Context<Self>) -> Option<Lease> {
        match command {
            Command::Acquire { name, owner, seconds } => {
                let until = context.time() + Duration::from_secs(seconds.into());
                let lease = self.leases.entry(name).or_insert_with(|| Lease {
                    owner: owner.clone(),
                    token: context.index().number(),
                    until,
                });
                if lease.owner != owner {
                    return None;
                }
                lease.until = lease.until.max(until);
                Some(lease.clone())
            }
            Command::Release { name, owner } => {
                self.leases.get(&name).filter(|lease| lease.owner == owner)?;
                self.leases.remove(&name)
            }
        }
    }

    fn advance_time(&mut self, context: &Context<Self>) {
        self.leases.retain(|_, lease| lease.until > context.time());
    }
}
