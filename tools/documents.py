#!/usr/bin/env python3
"""Copies the documents into the folder of an archive, and adapts them. A step of tools/archive.

Usage: documents.py FOLDER TARGET
"""

import json
import re
import shutil
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

from book import CONTENTS, read_chapters

SCENE_TABLE = Path("crates/files/src/save/scenes.rs")
# A row of that table, e.g. `"election", "Elections", "An election.";`.
SCENE_ROW = re.compile(r'^ +"([^"]+)", "', re.MULTILINE)
# The pages and settings that are not chapters of the book.
OTHER_DOCUMENTS = [
    "CONTRIBUTING.md",
    "docs/ARCHITECTURE.md",
    "docs/CHANGING.md",
    "docs/WIRE.md",
    "docs/book.css",
    "docs/book.toml",
]
LINK = re.compile(r"\[([^\]]*)\]\(([^)#:]+)(?:#[^)]*)?\)")
FROM_SOURCE = re.compile(r"<!-- from source -->\n.*?<!-- end -->\n", re.DOTALL)
LICENSE = re.compile(r"licen[cs]e|copying|copyright|notice|unlicense", re.IGNORECASE)


def list_project_files(folder: str) -> list[str]:
    """Returns our files in a folder and its subfolders, without those that a user or a build has added."""
    if Path(".git").exists():
        return subprocess.check_output(["git", "ls-files", "-z", folder], encoding="utf-8").split("\0")[:-1]

    # A downloaded source folder has no list of its files.
    def is_added(path: Path) -> bool:
        return any(part.startswith(".") or part in ("target", "data") for part in path.parts)

    return [path.as_posix() for path in Path(folder).rglob("*") if path.is_file() and not is_added(path)]


def list_documents() -> list[str]:
    """Returns the files that an archive gets from the source. Users save their own files beside them."""
    scenes = [f"saves/{name}.ron" for name in SCENE_ROW.findall(SCENE_TABLE.read_text(encoding="utf-8"))]
    pages = [CONTENTS, *read_chapters(Path()), *OTHER_DOCUMENTS]
    return [*scenes, *pages, *list_project_files("assets"), *list_project_files("examples")]


def copy_documents(folder: Path) -> None:
    for name in list_documents():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(name, folder / name)


def unlink_source(page: Path) -> None:
    """Turns links to the source code, which an archive lacks, into plain text."""

    def replace(link: re.Match[str]) -> str:
        return link[0] if (page.parent / link[2]).exists() else link[1]

    page.write_bytes(LINK.sub(replace, page.read_text(encoding="utf-8")).encode())


def start_from_the_archive(readme: Path, target: str) -> None:
    """Replaces the commands for Cargo, because an archive has no source."""
    program = ".\\raft-play" if "windows" in target else "./raft-play"
    start = (
        f"```console\n$ {program} --nodes 5\n```\n\n"
        "Type this in a terminal with at least 80 × 24 characters, in the folder of the program. It starts\n"
        f"five servers. Where the manual says `raft-play`, type `{program}`.\n"
        "[Installation](docs/INSTALL.md) helps if your system refuses to start the program.\n\n"
        "In a browser, `raft-play.html` has the same cluster, and `manual/index.html` has this manual.\n"
    )
    text, count = FROM_SOURCE.subn(lambda _: start, readme.read_text(encoding="utf-8"), count=1)
    text = FROM_SOURCE.sub("", text)
    if count == 0 or "cargo " in text:
        sys.exit(f"{readme}: put each command for Cargo between `<!-- from source -->` and `<!-- end -->`")
    readme.write_bytes(text.encode())


def cargo(*arguments: str) -> str:
    return subprocess.check_output(["cargo", *arguments, "--locked"], encoding="utf-8")


def licenses(target: str) -> str:
    """Returns the licences of the crates in the program and in its page. Each text stands once."""
    tree = ["tree", "--edges=normal,no-proc-macro", "--prefix=none"]
    lines = cargo(*tree, "--features=serve,web", f"--target={target}")
    lines += cargo(*tree, "--package=raft-play-web", "--package=raft-play-unpack", "--target=wasm32-unknown-unknown")
    used = {" ".join(line.split()[:2]) for line in lines.splitlines()}

    rows = ["The standard library of Rust: MIT OR Apache-2.0, by The Rust Project Developers"]
    users: dict[str, list[str]] = defaultdict(list)
    for package in json.loads(cargo("metadata", "--format-version=1", "--all-features"))["packages"]:
        name = f"{package['name']} v{package['version']}"
        if name not in used or package["source"] is None:
            continue
        # Some crates have no file for their licence, and the MPL asks where the source is.
        authors = ", ".join(package["authors"]) or "its contributors"
        rows.append(f"{name}: {package['license']}, by {authors}. {package['repository'] or ''}")
        for file in sorted(Path(package["manifest_path"]).parent.rglob("*")):
            if file.is_file() and LICENSE.match(file.name) and file.suffix != ".rs":
                users[file.read_text(encoding="utf-8", errors="replace").strip()].append(name)
    users[Path("web/page/fonts.css").read_text(encoding="utf-8").partition("*/")[0].removeprefix("/* ")].append("the font")
    if "musl" in target:
        users[Path("/usr/share/doc/musl/copyright").read_text(encoding="utf-8")].append("musl")

    texts = [f"{'=' * 80}\n{', '.join(dict.fromkeys(names))}\n\n{text}\n" for text, names in users.items()]
    return "\n".join(["raft-play contains this software:\n", *rows, "", *texts])


def main() -> None:
    folder = Path(sys.argv[1])
    copy_documents(folder)
    start_from_the_archive(folder / "README.md", sys.argv[2])
    for page in folder.rglob("*.md"):
        unlink_source(page)
    (folder / "LICENSES-OF-DEPENDENCIES.txt").write_bytes(licenses(sys.argv[2]).encode())


if __name__ == "__main__":
    main()
