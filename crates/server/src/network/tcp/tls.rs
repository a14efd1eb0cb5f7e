//! Links with mutual TLS.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::sync::Arc;
use std::time::Duration;

use raft_consensus::types::Address;
use rustls::client::ClientConnection;
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{ServerConnection, WebPkiClientVerifier};
use rustls::version::TLS13;
use rustls::{CertificateError, ClientConfig, Connection, RootCertStore, ServerConfig, StreamOwned};

use super::stream::StreamLayer;
use crate::reporting::journal::unix_time;

/// Encrypts the links. Both servers prove with a certificate that they belong to the cluster.
///
/// Use a separate certificate authority for each cluster, because every certificate of the authority is
/// accepted. A certificate must contain the host of the server's [`Address`].
///
/// From 30 days before its certificate expires, a server warns in its log.
///
/// ```no_run
/// use raft_server::{MutualTls, TcpLinks};
///
/// let read = |name| std::fs::read(name);
/// let (certificate, key) = (read("server.pem")?, read("server.key")?);
/// let layer = MutualTls::new(&read("authority.pem")?, &certificate, &key)?;
/// let links = TcpLinks::with_layer("0.0.0.0:7101", layer)?;
/// # drop(links);
/// # Ok::<(), std::io::Error>(())
/// ```
#[derive(Clone, Debug)]
pub struct MutualTls {
    client: Arc<ClientConfig>,
    server: Arc<ServerConfig>,
    /// When this server's chain of certificates expires, as the time since 1970.
    expiry: Option<Duration>,
}

impl MutualTls {
    /// Creates the layer from texts in PEM format: the certificate of the authority, the certificate of
    /// this server with all intermediate ones, and its private key.
    ///
    /// # Errors
    ///
    /// If one of the texts is not valid, or if the key does not belong to the certificate.
    pub fn new(authority: &[u8], certificate: &[u8], key: &[u8]) -> io::Result<Self> {
        let provider = Arc::new(aws_lc_rs::default_provider());
        let mut roots = RootCertStore::empty();
        for root in read_certificates("authority", authority)? {
            roots.add(root).map_err(invalid_input("authority"))?;
        }
        let certificates = read_certificates("certificate", certificate)?;
        let key = PrivateKeyDer::from_pem_slice(key).map_err(invalid_input("private key"))?;

        let verifier =
            WebPkiClientVerifier::builder_with_provider(roots.clone().into(), Arc::clone(&provider));
        let verifier = verifier.build().map_err(invalid_input("authority"))?;
        let expiry = find_expiry(&*verifier, &certificates);
        let server = ServerConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&[&TLS13])
            .and_then(|config| {
                let config = config.with_client_cert_verifier(verifier);
                config.with_single_cert(certificates.clone(), key.clone_key())
            });

        let client = ClientConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])
            .and_then(|config| {
                let config = config.with_root_certificates(roots);
                config.with_client_auth_cert(certificates, key)
            });
        Ok(Self {
            client: client.map_err(invalid_input("certificate"))?.into(),
            server: server.map_err(invalid_input("certificate"))?.into(),
            expiry,
        })
    }

    /// Checks if other servers of the cluster would accept this server under its address: whether the
    /// certificate is signed by the authority, valid now, and contains the host.
    ///
    /// # Errors
    ///
    /// If other servers would refuse the certificate. The error says what is wrong with it.
    pub fn check(&self, address: &Address) -> io::Result<()> {
        // Positions in `sides`.
        const CLIENT: usize = 0;
        const SERVER: usize = 1;

        let client = ClientConnection::new(Arc::clone(&self.client), server_name(address)?);
        let client = client.map_err(io::Error::other)?;
        let server = ServerConnection::new(Arc::clone(&self.server));
        let server = server.map_err(io::Error::other)?;

        // Run a handshake of the server with itself, in memory. Client and server send alternately.
        let mut sides = [Connection::Client(client), Connection::Server(server)];
        for sender in [CLIENT, SERVER, CLIENT, SERVER, CLIENT] {
            let receiver = if sender == CLIENT { SERVER } else { CLIENT };
            let mut bytes = Vec::new();
            while sides[sender].wants_write() {
                sides[sender].write_tls(&mut bytes)?;
            }
            let mut unread = bytes.as_slice();
            while !unread.is_empty() {
                sides[receiver].read_tls(&mut unread)?;
                sides[receiver].process_new_packets().map_err(io::Error::other)?;
            }
        }
        Ok(())
    }
}

/// Returns when a chain expires, as the time since 1970. The verifier ignores the dates of the authority.
///
/// The chain can have several paths to the authority, for example an intermediate certificate and its
/// renewal. It expires when no path is left.
fn find_expiry(verifier: &dyn ClientCertVerifier, chain: &[CertificateDer<'_>]) -> Option<Duration> {
    let (own, intermediates) = chain.split_first()?;
    let is_valid_at = |time| {
        let time = UnixTime::since_unix_epoch(time);
        verifier.verify_client_cert(own, intermediates, time).is_ok()
    };

    // The chain can only become invalid at the end of one of its certificates.
    let ends = chain
        .iter()
        .filter_map(|certificate| read_end(verifier, certificate));
    let expiries: BTreeSet<Duration> = ends
        .filter(|&end| is_valid_at(end) && !is_valid_at(end + Duration::from_secs(1)))
        .collect();

    // There are several if a renewal begins only after its predecessor has ended.
    let now = Duration::from_nanos(unix_time());
    let expiry = expiries.range(now..).next().or(expiries.last());

    // A chain of another authority is never valid here, but the other servers may accept it.
    expiry.copied().or_else(|| read_end(verifier, own))
}

/// Returns the last second in which a single certificate is valid, as the time since 1970.
fn read_end(verifier: &dyn ClientCertVerifier, certificate: &CertificateDer<'_>) -> Option<Duration> {
    // The verifier checks the dates first, and its error has the end. So ask it about the far future.
    let far_future = UnixTime::since_unix_epoch(Duration::MAX);
    match verifier.verify_client_cert(certificate, &[], far_future) {
        Err(rustls::Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. })) => {
            Some(Duration::from_secs(not_after.as_secs()))
        }
        Ok(_) | Err(_) => None,
    }
}

/// Returns the host of an address, as certificates name it.
fn server_name(address: &Address) -> io::Result<ServerName<'static>> {
    let host = address.text().rsplit_once(':');
    let host = host.map_or(address.text(), |(host, _)| host);
    let host = host.trim_matches(['[', ']']).to_owned();
    ServerName::try_from(host).map_err(invalid_input("address"))
}

fn read_certificates(input_name: &'static str, text: &[u8]) -> io::Result<Vec<CertificateDer<'static>>> {
    let certificates = CertificateDer::pem_slice_iter(text).collect::<Result<Vec<_>, _>>();
    let certificates = certificates.map_err(invalid_input(input_name))?;
    if certificates.is_empty() {
        return Err(invalid_input(input_name)("there is no certificate in PEM format"));
    }
    Ok(certificates)
}

/// Returns a function that turns an error into one that names the invalid input, for `map_err`.
fn invalid_input<E: std::fmt::Display>(input_name: &'static str) -> impl Fn(E) -> io::Error {
    move |error| {
        io::Error::new(
            io::ErrorKind::InvalidInput,
            format!("the {input_name} is not valid: {error}"),
        )
    }
}

/// Explains a failed handshake.
fn explain_handshake_error(error: io::Error) -> io::Error {
    match error.kind() {
        io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut => io::Error::new(
            io::ErrorKind::TimedOut,
            "the other server does not answer the TLS handshake",
        ),
        io::ErrorKind::UnexpectedEof => io::Error::new(
            io::ErrorKind::UnexpectedEof,
            "the connection ended within the TLS handshake",
        ),
        _ => error,
    }
}

/// An encrypted connection.
#[derive(Debug)]
pub enum TlsStream {
    /// A connection that this server has opened.
    Client(StreamOwned<ClientConnection, TcpStream>),
    /// A connection that this server has accepted.
    Server(StreamOwned<ServerConnection, TcpStream>),
}

impl Read for TlsStream {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = match self {
            Self::Client(stream) => stream.read(buffer),
            Self::Server(stream) => stream.read(buffer),
        };
        match read {
            // The connection ended without an alert, because the other process ended. An attacker
            // can do the same, but frames have lengths, so a truncated one is noticed.
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(0),
            read => read,
        }
    }
}

impl Write for TlsStream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Self::Client(stream) => stream.write(bytes),
            Self::Server(stream) => stream.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self {
            Self::Client(stream) => stream.flush(),
            Self::Server(stream) => stream.flush(),
        }
    }
}

impl StreamLayer for MutualTls {
    type Stream = TlsStream;

    fn connect(&self, mut socket: TcpStream, to: &Address) -> io::Result<TlsStream> {
        let connection = ClientConnection::new(Arc::clone(&self.client), server_name(to)?);
        let mut connection = connection.map_err(io::Error::other)?;
        connection
            .complete_io(&mut socket)
            .map_err(explain_handshake_error)?;
        Ok(TlsStream::Client(StreamOwned::new(connection, socket)))
    }

    fn accept(&self, mut socket: TcpStream) -> io::Result<TlsStream> {
        let connection = ServerConnection::new(Arc::clone(&self.server));
        let mut connection = connection.map_err(io::Error::other)?;
        // If this fails, the other server gets an alert that says what is wrong.
        connection
            .complete_io(&mut socket)
            .map_err(explain_handshake_error)?;
        Ok(TlsStream::Server(StreamOwned::new(connection, socket)))
    }

    fn socket(stream: &TlsStream) -> &TcpStream {
        match stream {
            TlsStream::Client(stream) => stream.get_ref(),
            TlsStream::Server(stream) => stream.get_ref(),
        }
    }

    fn allows_other_computers(&self) -> bool {
        true
    }

    fn certificate_expiry(&self) -> Option<Duration> {
        self.expiry
    }
}
