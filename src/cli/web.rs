//! `raft-play web`: serves the web page, which is built into the program, and the manual beside it.

mod site;

use std::io::{self, Write};
use std::net::SocketAddr;
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use qrcode::QrCode;
use qrcode::render::unicode::Dense1x2;
use raft_play_service::http_server;
use raft_play_service::network::own_address;
use tokio::sync::{mpsc, watch};

use self::site::StaticSite;
use crate::error::CliError;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play web                              only this computer can open the page
  raft-play web --listen                     everybody in this network can, for example in a lecture hall
  raft-play web --listen 0.0.0.0:9000        the same, on another port";

/// Options for serving the web page.
#[derive(Clone, Debug, Args)]
pub struct WebArgs {
    /// Address and port. Without a value, the whole network can open the page
    #[arg(
        long,
        value_name = "ADDRESS:PORT",
        num_args = 0..=1,
        default_value = "127.0.0.1:8080",
        default_missing_value = "0.0.0.0:8080"
    )]
    pub listen: SocketAddr,
}

/// Serves the web page until the program is stopped.
pub(super) fn serve_web_page(args: &WebArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let address = args.listen;
    let listener = http_server::bind(address).map_err(|error| {
        let next_port = SocketAddr::new(address.ip(), address.port().saturating_add(1));
        CliError::Usage(format!(
            "{address} can't be used: {error}. Choose another port, for example --listen {next_port}"
        ))
    })?;
    let site = Arc::new(load_site()?);

    write!(out, "{}", format_url_and_qr_code(listener.local_addr()?))?;
    out.flush()?;

    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        let listener = tokio::net::TcpListener::from_std(listener)?;
        // Nothing is ever sent on this channel, so the server runs until the process ends.
        let (_stop_sender, stop) = watch::channel(false);
        let handler = move |request, _| std::future::ready(Ok(site.handle_request(&request)));
        http_server::serve(listener, mpsc::unbounded_channel().1, stop, handler).await;
        Ok(ExitCode::SUCCESS)
    })
}

/// Loads the built-in page, and the manual if it is next to the executable, as in an archive.
fn load_site() -> io::Result<StaticSite> {
    let mut site = StaticSite::with_built_in_page()?;
    let Ok(executable) = std::env::current_exe() else {
        return Ok(site);
    };

    // A broken manual is only a warning, because the page works without it.
    let manual = executable.with_file_name("manual");
    if let Err(error) = site.add_manual(&manual) {
        let manual = manual.display();
        writeln!(
            io::stderr(),
            "warning: {manual} is not served: {error}. Unpack it again from the archive."
        )?;
    }
    Ok(site)
}

/// Returns e.g. `Open http://127.0.0.1:8080/ in a browser. Ctrl-C ends the program.` If other
/// devices can reach the address, the text has a QR code for phones.
fn format_url_and_qr_code(address: SocketAddr) -> String {
    // A browser can't open `0.0.0.0`, so show this computer's network address instead.
    let host = if address.ip().is_unspecified() {
        own_address().unwrap_or(address.ip())
    } else {
        address.ip()
    };
    let link = format!("http://{}/", SocketAddr::new(host, address.port()));
    if address.ip().is_loopback() {
        return format!("Open {link} in a browser. Ctrl-C ends the program.\n");
    }

    let qr_code = render_qr_code(&link);
    format!(
        "{qr_code}\n\nEverybody in this network can open {link}\nEach browser runs its own cluster. Ctrl-C ends the program.\n"
    )
}

/// Draws a QR code with block characters.
fn render_qr_code(link: &str) -> String {
    // A link is always short enough for a QR code.
    let Ok(code) = QrCode::new(link) else {
        return String::new();
    };
    code.render::<Dense1x2>()
        .dark_color(Dense1x2::Light)
        .light_color(Dense1x2::Dark)
        .build()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invitation_has_qr_code_only_for_network_address() {
        let local = format_url_and_qr_code(SocketAddr::from(([127, 0, 0, 1], 8080)));
        assert_eq!(
            local,
            "Open http://127.0.0.1:8080/ in a browser. Ctrl-C ends the program.\n"
        );
        let room = format_url_and_qr_code(SocketAddr::from(([192, 168, 1, 7], 8080)));
        assert!(
            room.contains("http://192.168.1.7:8080/") && room.contains('█'),
            "{room}"
        );
    }
}
