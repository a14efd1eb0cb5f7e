"""Checks which files of a source folder documents.py puts into an archive."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOOLS = Path(__file__).resolve().parent.parent
OWN_FILES = ["notes.md", "docs/mine.md", "saves/mine.ron", "assets/.DS_Store", "examples/locks/target/debug/locks"]


def git(folder, *arguments):
    return subprocess.check_output(["git", *arguments], cwd=folder, encoding="utf-8")


def list_documents(folder):
    script = f"import sys; sys.path.insert(0, {str(TOOLS)!r}); import documents; print(*documents.list_documents())"
    return set(subprocess.check_output([sys.executable, "-B", "-c", script], cwd=folder, encoding="utf-8").split())


class ArchiveTest(unittest.TestCase):
    def setUp(self):
        patterns = [":(glob)*.md", "assets", "docs", "examples", "saves"]
        self.tracked = set(git(TOOLS.parent, "ls-files", *patterns).split())

        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.source = Path(temporary.name)
        for name in [*self.tracked, "crates/files/src/save/scenes.rs"]:
            self.write(name, (TOOLS.parent / name).read_bytes())

    def write(self, name, content=b""):
        (self.source / name).parent.mkdir(parents=True, exist_ok=True)
        (self.source / name).write_bytes(content)

    def test_archive_of_a_clone_has_only_our_files(self):
        git(self.source, "init", "--quiet")
        git(self.source, "add", ".")
        for name in [*OWN_FILES, "assets/tasks/exam.ron"]:
            self.write(name)

        self.assertEqual(list_documents(self.source), self.tracked)

    def test_archive_of_a_downloaded_folder_has_only_our_files(self):
        for name in OWN_FILES:
            self.write(name)

        self.assertEqual(list_documents(self.source), {name for name in self.tracked if "/." not in name})
