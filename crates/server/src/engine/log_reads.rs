//! The read thread. It fetches evicted entries from the store, so that a follower that lags delays no client.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::thread::{self, JoinHandle};

use crossbeam_channel::{Sender, unbounded};
use raft_consensus::durable::LogReader;
use raft_consensus::types::LogIndex;

use crate::engine::mailbox::MailboxMessage;

/// Handle of the read thread. When it is dropped, the thread ends.
pub(crate) struct LogReadThread(Sender<LogIndex>);

impl LogReadThread {
    /// Starts the thread. It sends its results to `messages`.
    pub(crate) fn start(
        name: String,
        mut reader: Box<dyn LogReader>,
        messages: Sender<MailboxMessage>,
    ) -> io::Result<(Self, JoinHandle<()>)> {
        let (sender, requests) = unbounded();
        let work = move || {
            for first in requests {
                // The reader can be code of the application.
                let outcome = catch_unwind(AssertUnwindSafe(|| reader.read(first)));
                let entries =
                    outcome.unwrap_or_else(|_| Err(io::Error::other("the reader of the store panicked")));
                drop(messages.send(MailboxMessage::EntriesRead(first, Box::new(entries))));
            }
        };
        let thread = thread::Builder::new().name(name).spawn(work)?;
        Ok((Self(sender), thread))
    }

    /// Requests the entries from `first` on. They arrive as [`MailboxMessage::EntriesRead`].
    pub(crate) fn read(&self, first: LogIndex) {
        self.0
            .send(first)
            .expect("the thread runs until this handle is dropped");
    }
}
