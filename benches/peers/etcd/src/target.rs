//! The two services, behind one way to write and to read.

use anyhow::{Result, ensure};
use etcd_client::KvClient;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

pub enum Target {
    Etcd(Box<KvClient>),
    Http(BufReader<TcpStream>),
}

impl Target {
    /// Opens a connection for each client.
    pub async fn http(address: &str, clients: usize) -> Result<Vec<Self>> {
        let mut targets = Vec::new();
        for _ in 0..clients {
            let stream = TcpStream::connect(address).await?;
            stream.set_nodelay(true)?;
            targets.push(Self::Http(BufReader::new(stream)));
        }
        Ok(targets)
    }

    pub async fn put(&mut self, key: String, value: Vec<u8>) -> Result<()> {
        match self {
            Self::Etcd(client) => drop(client.put(key, value, None).await?),
            Self::Http(stream) => {
                let head = format!(
                    "PUT /kv/{key} HTTP/1.1\r\nhost: localhost\r\ncontent-length: {}\r\n\r\n",
                    value.len()
                );
                stream.write_all(&[head.as_bytes(), &value].concat()).await?;
                // The answer to a write that has succeeded has no body.
                let mut answer = String::new();
                while stream.read_line(&mut answer).await? > 2 {}
                ensure!(answer.starts_with("HTTP/1.1 20"), "{answer}");
            }
        }
        Ok(())
    }

    /// The read is linearizable. The key may be missing.
    pub async fn get(&mut self, key: String) -> Result<()> {
        match self {
            Self::Etcd(client) => drop(client.get(key, None).await?),
            Self::Http(stream) => {
                let head = format!("GET /kv/{key} HTTP/1.1\r\nhost: localhost\r\n\r\n");
                stream.write_all(head.as_bytes()).await?;
                let mut answer = String::new();
                while stream.read_line(&mut answer).await? > 2 {}
                ensure!(
                    matches!(answer.split(' ').nth(1), Some("200" | "404")),
                    "{answer}"
                );

                let length = answer
                    .lines()
                    .find_map(|line| line.strip_prefix("content-length: "));
                stream
                    .read_exact(&mut vec![0; length.unwrap_or("0").parse()?])
                    .await?;
            }
        }
        Ok(())
    }
}
