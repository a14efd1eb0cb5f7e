//! Names of the first release. Each is exported from the module that had it.

/// Earlier name of [`crate::NoopObserver`].
#[deprecated = "use `NoopObserver`"]
pub type Unobserved = crate::NoopObserver;

/// Earlier name of [`crate::NoopObserver`].
#[deprecated = "use `NoopObserver`"]
#[expect(non_upper_case_globals, reason = "it stands for a unit struct")]
pub const Unobserved: crate::NoopObserver = crate::NoopObserver;

/// Earlier name of [`crate::ReplicationState`].
#[deprecated = "use `ReplicationState`"]
pub type Flow = crate::ReplicationState;

/// Earlier name of [`crate::SeenRequests`].
#[deprecated = "use `SeenRequests`"]
pub type Served = crate::SeenRequests;

/// Earlier name of [`crate::ForwardedRequest`].
#[deprecated = "use `ForwardedRequest`"]
pub type PassedOn = crate::ForwardedRequest;

/// Earlier name of [`crate::durable::DurabilityProof`].
#[deprecated = "use `DurabilityProof`"]
pub type Durable = crate::durable::DurabilityProof;

/// Earlier name of [`crate::durable::PendingSend`].
#[deprecated = "use `PendingSend`"]
pub type Held<T> = crate::durable::PendingSend<T>;

/// Earlier name of [`crate::types::LogIndexMap`].
#[deprecated = "use `LogIndexMap`"]
pub type ByIndex<T> = crate::types::LogIndexMap<T>;

/// Earlier name of [`crate::types::AppendEntriesResponse`].
#[deprecated = "use `AppendEntriesResponse`"]
pub type AppendReply = crate::types::AppendEntriesResponse;

/// Earlier name of [`crate::types::AppendEntries`].
#[deprecated = "use `AppendEntries`"]
pub type AppendRequest = crate::types::AppendEntries;

/// Earlier name of [`crate::types::RequestPreVoteResponse`].
#[deprecated = "use `RequestPreVoteResponse`"]
pub type PreVoteReply = crate::types::RequestPreVoteResponse;

/// Earlier name of [`crate::types::RequestPreVote`].
#[deprecated = "use `RequestPreVote`"]
pub type PreVoteRequest = crate::types::RequestPreVote;

/// Earlier name of [`crate::types::InstallSnapshotResponse`].
#[deprecated = "use `InstallSnapshotResponse`"]
pub type SnapshotReply = crate::types::InstallSnapshotResponse;

/// Earlier name of [`crate::types::RequestVoteResponse`].
#[deprecated = "use `RequestVoteResponse`"]
pub type VoteReply = crate::types::RequestVoteResponse;

/// Earlier name of [`crate::types::RequestVote`].
#[deprecated = "use `RequestVote`"]
pub type VoteRequest = crate::types::RequestVote;

/// Earlier name of [`crate::types::SessionCommand`].
#[deprecated = "use `SessionCommand`"]
pub type Guarded = crate::types::SessionCommand;

/// Earlier name of [`crate::types::ChunkedVec`].
#[deprecated = "use `ChunkedVec`"]
pub type SharedRow<T> = crate::types::ChunkedVec<T>;

/// Earlier name of [`crate::types::ForwardResponse`].
#[deprecated = "use `ForwardResponse`"]
pub type ForwardReply = crate::types::ForwardResponse;

/// Earlier name of [`crate::types::ClientRequest`].
#[deprecated = "use `ClientRequest`"]
pub type Wish = crate::types::ClientRequest;
