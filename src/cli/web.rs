//! `raft-play web`: serves the web page, which is built into the program, and the manual beside it.

mod site;

use std::io::{self, Write};
use std::net::SocketAddr;
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use qrcode::QrCode;
use qrcode::render::unicode::Dense1x2;
use raft_play_service::__private::http_server;
use raft_play_service::__private::network::own_address;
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

/// Serves the page until the program is stopped.
pub(super) fn serve(args: &WebArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let listen = args.listen;
    let listener = http_server::bind(listen).map_err(|error| {
        CliError::Usage(format!(
            "{listen} can't be used: {error}. Choose another port, for example --listen {}",
            SocketAddr::new(listen.ip(), listen.port().saturating_add(1))
        ))
    })?;
    let site = Arc::new(site()?);
    write!(out, "{}", invitation(listener.local_addr()?))?;
    out.flush()?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        let listener = tokio::net::TcpListener::from_std(listener)?;
        let (_running, stop) = watch::channel(false);
        let answer = move |request, _| std::future::ready(Ok(site.answer(&request)));
        http_server::serve(listener, mpsc::unbounded_channel().1, stop, answer).await;
        Ok(ExitCode::SUCCESS)
    })
}

/// Returns the page, and the manual if it lies beside the program, as in an archive.
fn site() -> io::Result<StaticSite> {
    let mut site = StaticSite::of_page()?;
    let Ok(program) = std::env::current_exe() else {
        return Ok(site);
    };

    // The class needs the page more than the manual.
    let manual = program.with_file_name("manual");
    if let Err(error) = site.add_manual(&manual) {
        let manual = manual.display();
        writeln!(
            io::stderr(),
            "warning: {manual} is not served: {error}. Unpack it again from the archive."
        )?;
    }
    Ok(site)
}

/// Returns the text that shows where the page is. It contains a QR code for phones.
fn invitation(address: SocketAddr) -> String {
    let is_local = address.ip().is_loopback();
    let reachable = if address.ip().is_unspecified() {
        own_address().unwrap_or(address.ip())
    } else {
        address.ip()
    };
    let link = format!("http://{}/", SocketAddr::new(reachable, address.port()));
    if is_local {
        return format!("Open {link} in a browser. Ctrl-C ends the program.\n");
    }
    // A link is always short enough for a QR code.
    let code = QrCode::new(&link).map_or_else(
        |_| String::new(),
        |code| {
            code.render::<Dense1x2>()
                .dark_color(Dense1x2::Light)
                .light_color(Dense1x2::Dark)
                .build()
        },
    );
    format!(
        "{code}\n\nEverybody in this network can open {link}\nEach browser runs its own cluster. Ctrl-C ends the program.\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_address_that_phones_can_reach_has_a_code() {
        let local = invitation(SocketAddr::from(([127, 0, 0, 1], 8080)));
        assert_eq!(
            local,
            "Open http://127.0.0.1:8080/ in a browser. Ctrl-C ends the program.\n"
        );
        let room = invitation(SocketAddr::from(([192, 168, 1, 7], 8080)));
        assert!(
            room.contains("http://192.168.1.7:8080/") && room.contains('█'),
            "{room}"
        );
    }
}
