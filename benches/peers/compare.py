#!/usr/bin/env python3
"""Measures raft-play and its peers alternately. docs/PERFORMANCE.md says what to build first.

With arguments, it measures only the rows whose names contain one of them.
"""

from __future__ import annotations

import json
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from statistics import median, quantiles
from urllib.request import ProxyHandler, build_opener

HERE = Path(__file__).resolve().parent
OWN = HERE / "../../target/dist/raft-play"
PEERS = HERE / "target/release"
ROUNDS = 7
CLIENT_COUNTS = (1, 8, 64, 1024)
ELECTION_SECONDS = 3
WRITES = "--payload 256 --seconds 3"
# Further loads for a `Handle` as deployed, each with its number of clients.
LOADS = [
    ("--pause-us 2000", 8),
    ("--nodes 5", 64),
    ("--reads 9", 64),
    ("--value json", 64),
    ("--value list", 64),
    ("--value base64", 64),
]

# Commits per second, and the 99th percentile of their latency in milliseconds.
Result = tuple[float, float]
Measure = Callable[[int], Result]


def driver(program: Path, options: str, clients: int) -> Result:
    words = [str(program), *options.split(), "--inflight", str(clients)]
    line = json.loads(subprocess.check_output(words))
    return line["commits_per_s"], line["p99_us"] / 1000


@contextmanager
def cluster(*words: str | Path) -> Iterator[list[str]]:
    """Runs three servers, and yields the addresses that they print."""
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as process:
        try:
            urls: list[str] = []
            for line in process.stdout or []:
                urls += re.findall(r"http://[\d.:]+", line)
                if len(urls) >= 3:
                    break
            time.sleep(ELECTION_SECONDS)
            yield urls
        finally:
            process.terminate()
            process.communicate()


def service(clients: int) -> Result:
    with cluster(OWN, "serve", "--demo", "3") as urls:
        leader = json.load(build_opener(ProxyHandler({})).open(f"{urls[0]}/status"))["leader"]
        address = urls[leader - 1].removeprefix("http://")
        return driver(PEERS / "peer-etcd", f"{WRITES} --http {address}", clients)


def etcd(clients: int) -> Result:
    with cluster(HERE / "etcd-up.sh") as urls:
        return driver(PEERS / "peer-etcd", f"{WRITES} --endpoints {','.join(urls)}", clients)


def batching_openraft(load: str, clients: int) -> Result:
    """Returns the better result, with one or with two open batches."""
    # bincode stores bytes as they are, so its user needs no Base64.
    load = load.replace("base64", "bytes")
    options = [f"--seconds 1 {load} --openraft-batches {batches}" for batches in (1, 2)]
    return max(driver(PEERS / "peers-deployed", words, clients) for words in options)


def compare(name: str, own: Measure, peer: Measure, client_counts: Sequence[int] = CLIENT_COUNTS) -> None:
    if not any(part in name for part in sys.argv[1:] or [""]):
        return
    for clients in client_counts:
        rounds = [(*own(clients), *peer(clients)) for _ in range(ROUNDS)]
        rate, p99, peer_rate, peer_p99 = map(median, zip(*rounds))
        low, _, high = quantiles(turn[0] / turn[2] for turn in rounds)
        # The median of the pairs' ratios could contradict the two rates beside it.
        ratio = f"{rate / peer_rate:.2f} ({low:.2f} to {high:.2f})"
        print(f"| {name}, {clients} | {rate:,.0f} | {peer_rate:,.0f} | {ratio} | {p99:.2f} | {peer_p99:.2f} |", flush=True)


def main() -> None:
    work = "--nodes 3 --payload 16 --seconds 1"
    files = f"--storage file --dir {tempfile.gettempdir()}"
    for name, own, program, peer in [
        ("inline", "--mode inline", "peer-raft-rs-inline", ""),
        ("threads, memory", "", "peer-raft-rs", ""),
        ("threads, memory, against no Raft", "", "peer-no-raft", ""),
        ("threads, files", files, "peer-raft-rs", f"{files} --io async --wal-prealloc-mib 64"),
    ]:
        compare(name, partial(driver, OWN, f"bench {work} {own}"), partial(driver, PEERS / program, f"{work} {peer}"))
    compare("handle", partial(driver, PEERS / "own-handle", work), partial(driver, PEERS / "peer-openraft", work))
    for load, client_counts in [("", CLIENT_COUNTS), *((load, (clients,)) for load, clients in LOADS)]:
        handle = partial(driver, PEERS / "peers-deployed", f"--seconds 1 {load}")
        compare(f"handle, deployed {load}".strip(), handle, partial(batching_openraft, load), client_counts)
    compare("service", service, etcd)


if __name__ == "__main__":
    main()
