//! openraft's network: a persistent TCP connection to each peer. A frame has a length and bincode.
//!
//! openraft has only one request open per peer, so responses need no numbers.

use std::io;

use openraft::error::{InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{BasicNode, RaftNetwork, RaftNetworkFactory};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

use super::{Raft, Types};

type Called<T, E = RaftError<u64>> = Result<T, RPCError<u64, BasicNode, E>>;

#[derive(Serialize, Deserialize)]
enum Request {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<u64>),
}

struct Connection {
    stream: BufReader<TcpStream>,
    buffer: Vec<u8>,
}

impl Connection {
    fn new(stream: TcpStream) -> io::Result<Self> {
        stream.set_nodelay(true)?;
        Ok(Self {
            stream: BufReader::with_capacity(64 << 10, stream),
            buffer: Vec::new(),
        })
    }

    async fn send(&mut self, message: &impl Serialize) -> io::Result<()> {
        self.buffer.clear();
        self.buffer.extend([0; 4]);
        bincode::serialize_into(&mut self.buffer, message).map_err(io::Error::other)?;
        let length = u32::try_from(self.buffer.len() - 4).map_err(io::Error::other)?;
        self.buffer[..4].copy_from_slice(&length.to_le_bytes());
        self.stream.write_all(&self.buffer).await
    }

    async fn receive<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        let length = self.stream.read_u32_le().await?;
        self.buffer.resize(length as usize, 0);
        self.stream.read_exact(&mut self.buffer).await?;
        bincode::deserialize(&self.buffer).map_err(io::Error::other)
    }
}

pub async fn serve(listener: TcpListener, raft: Raft) {
    loop {
        let (stream, _) = listener.accept().await.unwrap();
        tokio::spawn(answer_until_closed(stream, raft.clone()));
    }
}

async fn answer_until_closed(stream: TcpStream, raft: Raft) -> io::Result<()> {
    let mut connection = Connection::new(stream)?;
    loop {
        match connection.receive().await? {
            Request::Append(request) => connection.send(&raft.append_entries(request).await).await?,
            Request::Vote(request) => connection.send(&raft.vote(request).await).await?,
        }
    }
}

pub struct Network;

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, id: u64, node: &BasicNode) -> Peer {
        Peer {
            id,
            address: node.addr.clone(),
            connection: None,
        }
    }
}

pub struct Peer {
    id: u64,
    address: String,
    connection: Option<Connection>,
}

impl Peer {
    #[expect(clippy::result_large_err, reason = "openraft defines the error")]
    async fn call<T: DeserializeOwned>(&mut self, request: Request) -> Called<T> {
        let response: Result<T, RaftError<u64>> =
            self.exchange(request).await.map_err(|e| NetworkError::new(&e))?;
        Ok(response.map_err(|error| RemoteError::new(self.id, error))?)
    }

    /// If this fails or is cancelled, the connection is closed, so no later request gets the old response.
    async fn exchange<T: DeserializeOwned>(&mut self, request: Request) -> io::Result<T> {
        let mut connection = match self.connection.take() {
            Some(connection) => connection,
            None => Connection::new(TcpStream::connect(&self.address).await?)?,
        };
        connection.send(&request).await?;
        let response = connection.receive().await?;
        self.connection = Some(connection);
        Ok(response)
    }
}

impl RaftNetwork<Types> for Peer {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Called<AppendEntriesResponse<u64>> {
        self.call(Request::Append(request)).await
    }

    async fn vote(&mut self, request: VoteRequest<u64>, _: RPCOption) -> Called<VoteResponse<u64>> {
        self.call(Request::Vote(request)).await
    }

    async fn install_snapshot(
        &mut self,
        _: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Called<InstallSnapshotResponse<u64>, RaftError<u64, InstallSnapshotError>> {
        unreachable!("snapshots are off")
    }
}
