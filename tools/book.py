#!/usr/bin/env python3
"""Builds the manual as a book with search. Needs mdBook 0.5, from `cargo install mdbook`.

Usage: book.py [SOURCE OUTPUT]

By default, it builds this repository's manual into web/dist/manual. Run it after `cargo page`, which
empties web/dist.

The chapters link to each other and to other files as the repository has them. mdBook knows only one folder.
So this copies everything that the book needs into one, and changes the links.
"""

import codecs
import posixpath
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

# The target of a link or a picture, if it is a file. Its anchor follows the match.
TARGET = re.compile(r"(?<=\]\()[^)#:]+(?=[)#])")
CONTENTS = "docs/SUMMARY.md"
# mdBook makes this page from the contents. Only pages at the top of the book link to it.
TABLE_OF_CONTENTS = "toc.html"


def resolved(page: str, target: str) -> str:
    """Returns the path in the repository to which a page links."""
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), target))


def read_chapters(source: Path) -> list[str]:
    """Returns the path of each chapter in the repository, e.g. `docs/GUIDE.md`."""
    contents = (source / CONTENTS).read_text(encoding="utf-8")
    return [resolved(CONTENTS, target) for target in TARGET.findall(contents)]


class Book:
    """The folder from which mdBook reads."""

    def __init__(self, source: Path, folder: Path) -> None:
        self.source = source
        self.folder = folder
        self.chapters = read_chapters(source)

    def place(self, path: str) -> str:
        """Returns the path that a file of the repository has in the book."""
        if path == "README.md":
            return "index.md"
        if path == CONTENTS or path in self.chapters:
            return path.removeprefix("docs/")
        if path.endswith((".svg", ".png")):
            return path
        # Browsers show a text file, but would download a program. mdBook takes any `.md` in a link for a chapter.
        return f"source/{path.removesuffix('.md')}.txt"

    def add(self, path: str, content: bytes) -> None:
        file = self.folder / self.place(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)

    def add_page(self, page: str) -> None:
        """Adds a page, with the pictures and the other files to which it links."""

        def relink(target: re.Match[str]) -> str:
            path = resolved(page, target[0])
            if path == CONTENTS:
                return TABLE_OF_CONTENTS
            if path not in self.chapters:
                content = (self.source / path).read_bytes()
                # Without this mark, a browser guesses the encoding of a text file.
                self.add(path, codecs.BOM_UTF8 + content if self.place(path).endswith(".txt") else content)
            return posixpath.relpath(self.place(path), posixpath.dirname(self.place(page)) or ".")

        text = (self.source / page).read_text(encoding="utf-8")
        self.add(page, TARGET.sub(relink, text).encode())


def build(source: Path, output: Path) -> None:
    with tempfile.TemporaryDirectory() as temporary:
        for name in ("book.toml", "book.css"):
            shutil.copy(source / "docs" / name, temporary)

        book = Book(source, Path(temporary) / "src")
        for page in (CONTENTS, *book.chapters):
            book.add_page(page)

        subprocess.run(["mdbook", "build", temporary, "--dest-dir", output.resolve()], check=True)


def main() -> None:
    if shutil.which("mdbook") is None:
        sys.exit("Building the manual needs mdBook 0.5. Install it with: cargo install mdbook")

    # macOS comes with Python 3.9, which has no `match`.
    if len(sys.argv) == 1:
        root = Path(__file__).resolve().parent.parent
        build(root, root / "web/dist/manual")
    elif len(sys.argv) == 3:
        build(Path(sys.argv[1]), Path(sys.argv[2]))
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main()
