//! Encoding of routes.

use raft_consensus::types::{Address, Incarnation, Route, RouteNews, RouteVersion};

use super::error::{EncodeError, Fault, WireError};
use super::reader::FrameReader;
use super::writer::FrameWriter;

pub(super) fn write(writer: &mut FrameWriter, news: &[RouteNews]) -> Result<(), EncodeError> {
    writer.count(news.len())?;
    for RouteNews { node, route, age } in news {
        let Route { address, version } = route;
        writer.node(*node);
        writer.blob(address.text().as_bytes());
        writer.number(version.incarnation.number());
        writer.number(version.change);
        writer.duration(*age);
    }
    Ok(())
}

pub(super) fn read(reader: &mut FrameReader<'_>) -> Result<Vec<RouteNews>, WireError> {
    let count = reader.count()?;
    (0..count).map(|_| read_route_news(reader)).collect()
}

fn read_route_news(reader: &mut FrameReader<'_>) -> Result<RouteNews, WireError> {
    Ok(RouteNews {
        node: reader.node()?,
        route: Route {
            address: read_address(reader)?,
            version: RouteVersion {
                incarnation: Incarnation::new(reader.read_varint()?),
                change: reader.read_varint()?,
            },
        },
        age: reader.duration()?,
    })
}

/// Reads an address. An empty text is the empty address.
fn read_address(reader: &mut FrameReader<'_>) -> Result<Address, WireError> {
    let start = reader.position_in_frame();
    let bytes = reader.blob()?;
    if bytes.is_empty() {
        return Ok(Address::default());
    }
    let text = std::str::from_utf8(&bytes).ok();
    let address = text.and_then(Address::new);
    address.ok_or_else(|| reader.fault_at(start, Fault::Address))
}
