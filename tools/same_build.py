#!/usr/bin/env python3
"""Checks that `cargo run`, `cargo test` and `cargo install` give the program's crates the same features.

Cargo merges the features that all selected packages ask for. So if a library of the tests enables one more
feature of a crate that the program uses, `cargo test` compiles that crate and all its dependents again. The
tests then also run other code than users do.

This reads Cargo's plans and compiles nothing, so it can check every system.
"""

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

SYSTEMS = ["x86_64-unknown-linux-gnu", "x86_64-pc-windows-msvc", "aarch64-apple-darwin"]

# `cargo run` and `cargo install` can't print a plan. These commands select the same packages.
RUN = ["build", "--bin", "raft-play"]
OTHER_COMMANDS = {"cargo test": ["test"], "cargo install": ["build", "--package", "raft-play"]}


class Crate(NamedTuple):
    """A library or a program. Cargo compiles a separate copy for build scripts and macros."""

    name: str
    package_id: str
    is_for_host: bool


def read_features(arguments: list[str], system: str) -> dict[Crate, set[str]]:
    """Returns the features of each crate that this Cargo command would compile, except the tests themselves."""
    plan = subprocess.check_output(
        ["cargo", *arguments, "--locked", "--target", system, "--unit-graph", "-Z", "unstable-options"],
        cwd=Path(__file__).parent.parent,
        env={**os.environ, "RUSTC_BOOTSTRAP": "1"},
    )

    features: dict[Crate, set[str]] = {}
    for unit in json.loads(plan)["units"]:
        if unit["mode"] == "build" and unit["target"]["kind"] != ["custom-build"]:
            crate = Crate(unit["target"]["name"], unit["pkg_id"], unit["platform"] is None)
            features[crate] = set(unit["features"])
    return features


def find_differences(system: str) -> list[str]:
    """Returns lines such as "aarch64-apple-darwin: only `cargo test` enables `env` of clap"."""
    run_features = read_features(RUN, system)

    differences = []
    for command, arguments in OTHER_COMMANDS.items():
        other_features = read_features(arguments, system)
        for crate, features in run_features.items():
            for feature in sorted(features ^ other_features.get(crate, set())):
                # `cargo install` has no reuse to lose, and `default` only stands for other features.
                if command == "cargo install" and feature == "default":
                    continue
                source = "cargo run" if feature in features else command
                differences.append(f"{system}: only `{source}` enables `{feature}` of {crate.name}")
    return differences


def main() -> None:
    differences = [line for system in SYSTEMS for line in find_differences(system)]
    if differences:
        advice = "Find the cause with `cargo tree --edges features --invert CRATE`. Remove it, or enable the feature"
        sys.exit("\n".join([*differences, f"{advice} for the program too, in Cargo.toml."]))


if __name__ == "__main__":
    main()
