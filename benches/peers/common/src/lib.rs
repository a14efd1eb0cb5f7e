//! Shared parts of every peer: arguments, the closed-loop client, a latency
//! histogram, a minimal write-ahead file and the one-line JSON report.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use crossbeam_channel::Receiver;

#[cfg(feature = "mimalloc")]
#[global_allocator]
static GLOBAL: mimalloc::MiMalloc = mimalloc::MiMalloc;

pub const ALLOC: &str = if cfg!(feature = "mimalloc") {
    "mimalloc"
} else {
    "system"
};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Storage {
    Mem,
    File,
}

impl Storage {
    pub fn name(self) -> &'static str {
        match self {
            Storage::Mem => "mem",
            Storage::File => "file",
        }
    }
}

#[derive(Clone, Debug)]
pub struct Args {
    pub nodes: usize,
    pub payload: usize,
    /// Proposals to measure. 0 = bounded by `seconds` only.
    pub proposals: u64,
    pub inflight: usize,
    pub storage: Storage,
    /// If > 0: stop proposing after this long, whatever `proposals` says.
    pub seconds: f64,
    /// The folder of the storage `file`.
    pub dir: PathBuf,
    extra: BTreeMap<String, String>,
}

impl Args {
    pub fn parse() -> Args {
        let mut a = Args {
            nodes: 3,
            payload: 16,
            proposals: 0,
            inflight: 64,
            storage: Storage::Mem,
            seconds: 0.0,
            dir: std::env::var_os("PEERS_DIR")
                .map(PathBuf::from)
                .unwrap_or_else(std::env::temp_dir),
            extra: BTreeMap::new(),
        };
        let mut it = std::env::args().skip(1);
        while let Some(k) = it.next() {
            let Some(k) = k.strip_prefix("--") else {
                die(&format!("unexpected argument {k}"))
            };
            let v = it.next().unwrap_or_else(|| die(&format!("--{k} needs a value")));
            match k {
                "nodes" => a.nodes = num(k, &v),
                "payload" => a.payload = num(k, &v),
                "proposals" => a.proposals = num(k, &v),
                "inflight" => a.inflight = num(k, &v),
                "seconds" => a.seconds = num(k, &v),
                "dir" => a.dir = PathBuf::from(v),
                "storage" => {
                    a.storage = match v.as_str() {
                        "mem" => Storage::Mem,
                        "file" => Storage::File,
                        _ => die("--storage is mem or file"),
                    }
                }
                _ => {
                    a.extra.insert(k.to_string(), v);
                }
            }
        }
        if a.proposals == 0 && a.seconds == 0.0 {
            a.seconds = 3.0;
        }
        if a.payload < 16 || a.inflight == 0 || a.nodes == 0 {
            die("need --payload >= 16, --inflight >= 1, --nodes >= 1");
        }
        a
    }

    pub fn opt(&self, key: &str, default: &str) -> String {
        self.extra
            .get(key)
            .cloned()
            .unwrap_or_else(|| default.to_string())
    }

    pub fn opt_u64(&self, key: &str, default: u64) -> u64 {
        self.extra.get(key).map(|v| num(key, v)).unwrap_or(default)
    }

    pub fn opt_bool(&self, key: &str, default: bool) -> bool {
        match self.extra.get(key).map(String::as_str) {
            None => default,
            Some("1" | "true" | "on" | "yes") => true,
            Some("0" | "false" | "off" | "no") => false,
            Some(v) => die(&format!("--{key}: not a boolean: {v}")),
        }
    }

    pub fn deadline(&self) -> Option<Duration> {
        (self.seconds > 0.0).then(|| Duration::from_secs_f64(self.seconds))
    }

    pub fn limit(&self) -> u64 {
        if self.proposals == 0 {
            u64::MAX
        } else {
            self.proposals
        }
    }

    /// Proposals committed, unmeasured, before the clock starts.
    pub fn warmup(&self) -> (u64, Duration) {
        let n = if self.proposals == 0 {
            u64::MAX
        } else {
            (self.proposals / 10).max(self.inflight as u64)
        };
        (n, Duration::from_millis(400))
    }
}

fn num<T: std::str::FromStr>(k: &str, v: &str) -> T {
    v.replace('_', "")
        .parse()
        .unwrap_or_else(|_| die(&format!("--{k}: not a number: {v}")))
}

pub fn die(msg: &str) -> ! {
    eprintln!("{msg}");
    std::process::exit(2)
}

/// The payload of proposal `id`: its id, then filler. One allocation.
pub fn payload(id: u64, len: usize) -> Vec<u8> {
    let mut v = vec![0xa5u8; len];
    v[..8].copy_from_slice(&id.to_le_bytes());
    v
}

/// Applies an entry to a digest that depends on the order.
#[derive(Clone, Copy, Default, Debug, PartialEq, Eq)]
pub struct Digest {
    pub count: u64,
    pub hash: u64,
}

impl Digest {
    #[inline]
    pub fn apply(&mut self, data: &[u8]) -> u64 {
        let id = u64::from_le_bytes(data[..8].try_into().unwrap());
        self.count += 1;
        self.hash = (self.hash ^ id)
            .wrapping_mul(0x9e37_79b9_7f4a_7c15)
            .rotate_left(23);
        id
    }
}

/// Log-linear histogram of nanoseconds, 64 sub-buckets per octave (< 1.6 % error).
pub struct Hist {
    buckets: Vec<u64>,
    count: u64,
}

impl Default for Hist {
    fn default() -> Self {
        Hist {
            buckets: vec![0; 64 * 64],
            count: 0,
        }
    }
}

impl Hist {
    #[inline]
    fn slot(ns: u64) -> usize {
        if ns < 64 {
            return ns as usize;
        }
        let shift = 63 - ns.leading_zeros() - 6;
        ((shift as usize + 1) << 6) + ((ns >> shift) as usize & 63)
    }

    fn value(slot: usize) -> u64 {
        if slot < 64 {
            return slot as u64;
        }
        let shift = (slot >> 6) - 1;
        (64 + (slot as u64 & 63)) << shift
    }

    #[inline]
    pub fn record(&mut self, d: Duration) {
        self.buckets[Self::slot(d.as_nanos() as u64)] += 1;
        self.count += 1;
    }

    pub fn merge(&mut self, o: &Hist) {
        for (a, b) in self.buckets.iter_mut().zip(&o.buckets) {
            *a += b;
        }
        self.count += o.count;
    }

    pub fn quantile_us(&self, q: f64) -> f64 {
        let want = (self.count as f64 * q).ceil() as u64;
        let mut seen = 0;
        for (i, n) in self.buckets.iter().enumerate() {
            seen += n;
            if seen >= want && *n > 0 {
                return Self::value(i) as f64 / 1000.0;
            }
        }
        0.0
    }
}

pub struct Outcome {
    pub proposals: u64,
    pub elapsed: Duration,
    pub hist: Hist,
}

/// A completed run of consecutive proposal ids, first..=last.
pub type Done = (u64, u64);

/// Closed-loop client on the calling thread: keeps `inflight` proposals
/// outstanding, blocks on completions, warms up first. `submit` gets a range of
/// new ids (start, count); it must hand each to the leader.
///
/// Latency is taken per proposal from just before its batch is submitted to
/// just after the batch of completions it came back in was drained, so it errs
/// on the long side by at most one drain.
pub fn drive(a: &Args, mut submit: impl FnMut(u64, u64), done: &Receiver<Done>) -> Outcome {
    let w = a.inflight as u64;
    let mask = (w * 2).next_power_of_two() as usize - 1;
    let mut stamps = vec![Instant::now(); mask + 1];
    let mut got: Vec<Done> = Vec::with_capacity(w as usize);
    let mut next_id = 0u64;
    let mut phase = |limit: u64, max: Option<Duration>| -> Outcome {
        let mut hist = Hist::default();
        let (mut sent, mut finished) = (0u64, 0u64);
        let start = Instant::now();
        let mut now = start;
        loop {
            let over = sent >= limit || max.is_some_and(|m| now - start >= m);
            if !over {
                let n = (w - (sent - finished)).min(limit - sent);
                if n > 0 {
                    for i in 0..n {
                        stamps[(next_id + i) as usize & mask] = now;
                    }
                    submit(next_id, n);
                    next_id += n;
                    sent += n;
                }
            } else if finished == sent {
                break;
            }
            got.clear();
            got.push(
                done.recv_timeout(Duration::from_secs(30))
                    .expect("no progress for 30 s"),
            );
            while let Ok(d) = done.try_recv() {
                got.push(d);
            }
            now = Instant::now();
            for &(first, last) in &got {
                for id in first..=last {
                    hist.record(now - stamps[id as usize & mask]);
                }
                finished += last - first + 1;
            }
        }
        Outcome {
            proposals: finished,
            elapsed: start.elapsed(),
            hist,
        }
    };
    let (n, t) = a.warmup();
    phase(n, Some(t));
    phase(a.limit(), a.deadline())
}

pub fn report(peer: &str, variant: &str, a: &Args, o: &Outcome) {
    report_extra(peer, variant, a, o, "")
}

/// `extra` is appended raw, e.g. `,"fsyncs":12`.
pub fn report_extra(peer: &str, variant: &str, a: &Args, o: &Outcome, extra: &str) {
    let secs = o.elapsed.as_secs_f64();
    println!(
        "{{\"peer\":\"{peer}\",\"nodes\":{},\"payload\":{},\"inflight\":{},\"storage\":\"{}\",\"proposals\":{},\"seconds\":{:.3},\"commits_per_s\":{:.0},\"p50_us\":{:.1},\"p99_us\":{:.1},\"variant\":\"{variant}\",\"alloc\":\"{ALLOC}\"{extra}}}",
        a.nodes,
        a.payload,
        a.inflight,
        a.storage.name(),
        o.proposals,
        secs,
        o.proposals as f64 / secs,
        o.hist.quantile_us(0.50),
        o.hist.quantile_us(0.99),
    );
}

/// A minimal honest write-ahead file: frames of [len][crc32][bytes], appended
/// with one write and made durable with one fdatasync.
pub struct Wal {
    file: File,
    path: PathBuf,
    buf: Vec<u8>,
    /// Some(n): the file was filled with zeros for n bytes up front and is
    /// overwritten in place, wrapping to 0 (no size change at fdatasync).
    prealloc: Option<u64>,
    pos: u64,
    pub syncs: u64,
    pub bytes: u64,
}

impl Wal {
    pub fn create(dir: &std::path::Path, name: &str, prealloc: Option<u64>) -> io::Result<Wal> {
        let path = dir.join(format!("peers-{}-{name}.wal", std::process::id()));
        let mut file = File::create(&path)?;
        if let Some(n) = prealloc {
            let zeros = vec![0u8; 1 << 20];
            for _ in 0..n.div_ceil(1 << 20) {
                file.write_all(&zeros)?;
            }
            file.sync_all()?;
        }
        Ok(Wal {
            file,
            path,
            buf: Vec::with_capacity(1 << 20),
            prealloc,
            pos: 0,
            syncs: 0,
            bytes: 0,
        })
    }

    /// Adds one frame to the pending batch; `fill` writes the body.
    pub fn frame(&mut self, fill: impl FnOnce(&mut Vec<u8>)) {
        frame(&mut self.buf, fill);
    }

    /// Adds already framed bytes to the pending batch.
    pub fn raw(&mut self, frames: &[u8]) {
        self.buf.extend_from_slice(frames);
    }

    pub fn commit(&mut self, sync: bool) -> io::Result<()> {
        if !self.buf.is_empty() {
            let n = self.buf.len() as u64;
            match self.prealloc {
                None => self.file.write_all(&self.buf)?,
                Some(size) => {
                    use std::os::unix::fs::FileExt;
                    if self.pos + n > size {
                        self.pos = 0;
                    }
                    self.file.write_all_at(&self.buf, self.pos)?;
                    self.pos += n;
                }
            }
            self.bytes += n;
            self.buf.clear();
        }
        if sync {
            fdatasync(&self.file)?;
            self.syncs += 1;
        }
        Ok(())
    }
}

pub fn frame(buf: &mut Vec<u8>, fill: impl FnOnce(&mut Vec<u8>)) {
    let at = buf.len();
    buf.extend_from_slice(&[0u8; 8]);
    fill(buf);
    let len = (buf.len() - at - 8) as u32;
    let crc = crc32fast::hash(&buf[at + 8..]);
    buf[at..at + 4].copy_from_slice(&len.to_le_bytes());
    buf[at + 4..at + 8].copy_from_slice(&crc.to_le_bytes());
}

impl Drop for Wal {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.path);
    }
}

pub fn fdatasync(f: &File) -> io::Result<()> {
    if unsafe { libc::fdatasync(f.as_raw_fd()) } == 0 {
        Ok(())
    } else {
        Err(io::Error::last_os_error())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hist_slots_are_close() {
        for ns in [0u64, 1, 63, 64, 65, 127, 128, 1000, 123_456, 9_999_999_999] {
            let v = Hist::value(Hist::slot(ns));
            assert!(v <= ns && (ns - v) as f64 <= ns as f64 / 60.0, "{ns} -> {v}");
        }
    }
}
