//! Start of a server: it founds a cluster, joins one, or continues from its directory.
//!
//! The file `origin` in the directory records how the server began, with the initial configuration.
//! The order of the writes decides what a crash can leave:
//!
//! 1. An empty log is created.
//! 2. `origin` is written.
//! 3. The server runs, and counts its starts in the file `starts`.
//!
//! A directory without `origin` never had a running server, so founding or joining can be repeated.
//! A directory with `origin` but without a log has lost its log. Directories of the first release
//! are [adopted](adoption).

use std::io;

use raft_consensus::types::disk::Disk;
use raft_consensus::types::{Configuration, NodeId};
use serde::{Deserialize, Serialize};

use crate::identity::{adoption, side_file, starts};
use crate::storage::wal::lost::is_log_lost;
use crate::storage::wal::{Identity, LOST, OpenError, Wal, WalOptions};

/// File that records how the server began.
pub(crate) const ORIGIN_FILE: &str = "origin";

/// How a server begins.
///
/// An empty directory can mean a new server, or a server that has lost its data. A voter without
/// its old data can vote against entries that it had acknowledged, and committed entries are lost.
/// So the caller must say which case it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Begin {
    /// The server is one of the first members of a new cluster. All founders must get the same
    /// configuration. The directory must be empty or new.
    ///
    /// If the process ends during founding, repeat it. If that fails with [`BeginError::Exists`],
    /// founding was complete: use [`Continue`](Self::Continue).
    ///
    /// This also adopts a directory of the first release, which did not store its founders.
    Found(Configuration),
    /// The server has run before, and continues from its directory.
    Continue,
    /// The server is new in a running cluster, which has assigned its ID with
    /// [`add_server`](crate::Client::add_server). The directory must be empty or new. The leader
    /// sends all data. The server does not vote until it knows the configuration.
    Join,
}

/// Reason why a server can't begin in the requested way.
#[derive(Debug, thiserror::Error)]
pub enum BeginError {
    /// The directory can't be read or written.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The log can't be opened. The message says what to do.
    #[error(transparent)]
    Log(#[from] OpenError),
    /// `Continue` was requested, but the directory holds no server.
    #[error(
        "there is no data of {0} to continue from. Check the path. If it is right and {0} has run before, its \
         data is lost: {LOST}. If it is new, start it with `Begin::Found` or `Begin::Join`"
    )]
    Empty(NodeId),
    /// `Found` or `Join` was requested, but the server has run in this directory. Use `Continue`.
    #[error("{0} has run here before; start it with `Begin::Continue`")]
    Exists(NodeId),
    /// The directory holds a server that began in another way, for example with other founders.
    #[error(
        "{node} is {stored}, not {asked}. Start it with `Begin::Continue`; \
         to add or remove servers, ask the running cluster"
    )]
    OtherOrigin {
        /// The server.
        node: NodeId,
        /// How it began.
        stored: Box<Origin>,
        /// How it was asked to begin.
        asked: Box<Origin>,
    },
    /// The server can't begin with this configuration.
    #[error("{node} can't begin with the configuration {configuration}: {reason}")]
    Configuration {
        /// The server.
        node: NodeId,
        /// The configuration.
        configuration: Box<Configuration>,
        /// What is wrong with it.
        reason: &'static str,
    },
    /// A file is missing that existed when the server ran. The server has lost data and must be
    /// replaced.
    #[error("{node} has run before, but {missing} is missing; {LOST}")]
    Lost {
        /// The server.
        node: NodeId,
        /// The missing file.
        missing: &'static str,
    },
}

/// How a server began, as recorded in its directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    /// It founded a cluster with this configuration.
    Founded(Configuration),
    /// It joined a running cluster.
    Joined,
}

impl std::fmt::Display for Origin {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Founded(configuration) => write!(formatter, "a founder of the cluster {configuration}"),
            Self::Joined => formatter.write_str("a server that joined a cluster"),
        }
    }
}

impl Origin {
    /// Returns the configuration before the first log entry. It is empty for a server that joined,
    /// because the leader sends the first configuration.
    pub(crate) fn genesis(self) -> Configuration {
        match self {
            Self::Founded(configuration) => configuration,
            Self::Joined => Configuration::default(),
        }
    }

    /// Returns an error if `stored` differs from this value.
    pub(crate) fn check_matches_stored(&self, node: NodeId, stored: Self) -> Result<(), BeginError> {
        if stored == *self {
            return Ok(());
        }
        Err(BeginError::OtherOrigin {
            node,
            stored: Box::new(stored),
            asked: Box::new(self.clone()),
        })
    }
}

impl Begin {
    /// Prepares a disk for a server, without starting it. Returns the disk and the configuration
    /// before the first log entry. After a crash, call it again.
    ///
    /// # Errors
    ///
    /// Returns an error if the disk does not match `self`, or can't be read or written.
    pub fn prepare<D: Disk>(
        self,
        mut disk: D,
        identity: Identity,
        options: WalOptions,
    ) -> Result<(D, Configuration), BeginError> {
        if adoption::is_needed(&disk)? {
            let origin = adoption::choose_origin(self, &disk, identity)?;
            side_file::write(&mut disk, ORIGIN_FILE, &origin)?;
            return Ok((disk, origin.genesis()));
        }

        // Refuse a directory that has lost a part of its data.
        let node = identity.node;
        let stored = side_file::read::<Origin>(&disk, ORIGIN_FILE)?;
        if stored.is_some() && is_log_lost(&disk, identity)? {
            return Err(BeginError::Lost {
                node,
                missing: "its log",
            });
        }
        if stored.is_none() && starts::has_run(&disk) {
            return Err(BeginError::Lost {
                node,
                missing: "the file `origin`",
            });
        }

        // `Continue` only needs the stored origin.
        let Some(asked) = self.into_origin(node)? else {
            let origin = stored.ok_or(BeginError::Empty(node))?;
            return Ok((disk, origin.genesis()));
        };

        // `Found` and `Join` can be repeated, but only in the same way, and only while the log is unused.
        let is_recorded = stored.is_some();
        if let Some(stored) = stored {
            asked.check_matches_stored(node, stored)?;
        }
        if !Wal::is_unused(&disk, identity)? {
            return Err(BeginError::Exists(node));
        }

        // The log comes first, because `origin` without a log means that the log was lost.
        let (empty_log, _) = Wal::open(disk, identity, options)?;
        let mut disk = empty_log.into_disk();
        if !is_recorded {
            side_file::write(&mut disk, ORIGIN_FILE, &asked)?;
        }
        Ok((disk, asked.genesis()))
    }

    /// Returns the initial configuration of a server without a disk.
    pub(crate) fn in_memory(self, node: NodeId) -> Result<Configuration, BeginError> {
        let origin = self.into_origin(node)?.ok_or(BeginError::Empty(node))?;
        Ok(origin.genesis())
    }

    /// Returns the origin of a new server, or `None` for [`Continue`](Self::Continue). Fails if the
    /// server can't found a cluster with the given configuration.
    fn into_origin(self, node: NodeId) -> Result<Option<Origin>, BeginError> {
        let configuration = match self {
            Self::Found(configuration) => configuration,
            Self::Continue => return Ok(None),
            Self::Join => return Ok(Some(Origin::Joined)),
        };

        let reason = if configuration.voters.is_empty() {
            "it has no voters"
        } else if configuration.is_joint() {
            "it is a joint configuration"
        } else if !configuration.is_member(node) {
            "the server is not a member; a server that joins a running cluster starts with `Begin::Join`"
        } else {
            return Ok(Some(Origin::Founded(configuration)));
        };
        Err(BeginError::Configuration {
            node,
            configuration: Box::new(configuration),
            reason,
        })
    }
}
