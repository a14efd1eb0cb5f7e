"""Changes a small crate, and checks what surface.py says. RUSTDOC names a rustdoc that writes JSON."""

import functools
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

DISPLAY = "impl fmt::Display for Term { fn fmt(&self, _: &mut fmt::Formatter) -> fmt::Result { todo!() } }"
FROM_STR = "impl std::str::FromStr for Term { type Err = u8; fn from_str(_: &str) -> Result<Self, Self::Err> { todo!() } }"
FROM = "impl From<u32> for Term { fn from(_: u32) -> Self { todo!() } }"
INTO = "impl From<Term> for u64 { fn from(_: Term) -> Self { todo!() } }"
INTERNAL = "struct Own; impl From<Own> for Term { fn from(_: Own) -> Self { todo!() } }"
RELEASE = f"""
use std::fmt;
pub struct Term(u64);
pub trait Store {{ type Error: Send; }}
impl Store for Term {{ type Error = u16; }}
impl From<u8> for Term {{ fn from(_: u8) -> Self {{ todo!() }} }}
{DISPLAY} {FROM_STR} {FROM} {INTO} {INTERNAL}
"""
PRIVATE = "/// This is not public API.\n#[doc(hidden)] pub mod __private { pub struct Row { pub term: crate::Term } }"


@functools.cache
def run_rustdoc(source: str) -> bytes:
    """Returns the JSON for a crate. The result is cached, because most tests share their release."""
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        (root / "small.rs").write_text(source)
        options = ["--edition=2024", "--cap-lints=allow", "-o", root]
        subprocess.run([os.environ["RUSTDOC"], root / "small.rs", *options], check=True)
        return (root / "small.json").read_bytes()


def report(today, additions="", release=RELEASE):
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        for name, source in [("release", release), ("today", today)]:
            (root / name).mkdir()
            (root / name / "small.json").write_bytes(run_rustdoc(source))
        (root / "additions").write_text(additions)
        tool = Path(__file__).parents[1] / "surface.py"
        (root / "list").write_bytes(subprocess.check_output([sys.executable, tool, "list", root / "release"]))
        paths = [root / name for name in ["list", "today", "additions"]]
        return subprocess.run([sys.executable, tool, "compare", *paths], capture_output=True, text=True, check=False)


class SurfaceTest(unittest.TestCase):
    def assert_fault(self, fault, *arguments):
        found = report(*arguments)
        self.assertEqual(found.returncode, 1, found.stderr)
        self.assertIn(fault, found.stdout)

    def assert_passes(self, *arguments):
        found = report(*arguments)
        self.assertEqual(found.returncode, 0, found.stdout + found.stderr)

    def test_a_removed_trait_is_a_break(self):
        for block, trait in [(DISPLAY, "Display"), (FROM_STR, "FromStr"), (FROM, "From"), (INTO, "From")]:
            self.assert_fault(f"small::Term has lost an implementation of {trait}", RELEASE.replace(block, ""))

    def test_a_changed_associated_type_is_a_break(self):
        self.assert_fault("associated types or bounds for FromStr", RELEASE.replace("Err = u8", "Err = i8"))
        self.assert_fault("associated types or bounds for Store", RELEASE.replace("Error = u16", "Error = i16"))
        self.assert_fault("small::Store::Error has another type", RELEASE.replace(": Send", ": Send + Copy"))

    def test_a_new_trait_or_one_for_a_private_type_is_free(self):
        self.assert_passes(RELEASE.replace(INTERNAL, "").replace("pub struct", "#[derive(Clone)] pub struct"))

    def test_a_new_item_needs_a_reason(self):
        today = RELEASE + "pub fn check() {}"
        self.assert_fault("small::check() is new", today)
        self.assert_fault("small::check() needs a reason", today, "small::check()")
        self.assert_passes(today, "small::check()  # for stores")

    def test_only_a_constant_without_a_default_is_a_break(self):
        release = "pub trait Store {}"
        listed = "small::Store::SYNCS  # for stores"
        self.assert_fault("has gained SYNCS", "pub trait Store { const SYNCS: bool; }", listed, release)
        self.assert_passes("pub trait Store { const SYNCS: bool = false; }", listed, release)

    def test_a_second_path_to_a_type_is_protected_with_its_members(self) -> None:
        module = "pub mod node { #[derive(Clone)] pub struct Vote { pub term: u64 } }"
        release = module + "pub use node::Vote;"
        self.assert_passes(release, "", release)
        self.assert_fault("small::Vote is gone", module, "", release)
        for path in ["small::Vote", "small::node::Vote"]:
            self.assert_fault(f"{path}::term has another type", release.replace("u64", "u32"), "", release)
            self.assert_fault(f"{path} has lost an implementation of Clone", release.replace("Clone", ""), "", release)

    def test_a_type_without_fields_stays_exhaustive(self) -> None:
        release = "pub struct Vote {}"
        self.assert_fault("small::Vote is no longer exhaustive", "pub struct Vote { term: u64 }", "", release)

    def test_only_a_new_type_must_be_able_to_grow(self):
        release = "pub mod node { pub enum Role { Leader } }"
        self.assert_passes(release + "pub use node::Role;", "small::Role  # for users", release)
        today = release + "pub enum Role {}"
        self.assert_fault("must be #[non_exhaustive]", today, "small::Role  # for users", release)

    def test_an_alias_keeps_a_renamed_struct(self) -> None:
        vote = "#[derive(Clone)] pub struct Vote { pub term: u64, pub voter: u8 } pub fn cast(vote: &Vote) {}"
        today = vote.replace("Vote", "Ballot") + "pub type Vote = Ballot;"
        listed = "small::Ballot  # the new name"
        self.assert_passes(today, listed, vote)
        self.assert_fault("small::Vote::voter is gone", today.replace(", pub voter: u8", ""), listed, vote)
        self.assert_fault("small::Vote::term has another type", today.replace("u64", "u32"), listed, vote)
        self.assert_fault("small::Vote has lost an implementation", today.replace("Clone", ""), listed, vote)
        self.assert_fault("has gained age", today.replace("u8", "u8, pub age: u8"), listed, vote)

    def test_an_alias_does_not_keep_a_renamed_tuple_or_enum(self) -> None:
        for vote in ["pub struct Vote(pub u64);", "pub enum Vote { Granted }"]:
            today = vote.replace("Vote", "Ballot") + "pub type Vote = Ballot;"
            self.assert_fault("small::Vote has another type", today, "", vote)

    def test_the_private_module_is_no_api(self):
        self.assert_passes(RELEASE + PRIVATE)
        self.assert_passes(RELEASE, "", RELEASE + PRIVATE)
        self.assert_fault("must be #[doc(hidden)]", RELEASE + PRIVATE.replace("#[doc(hidden)]", ""))
        self.assert_fault("must be #[doc(hidden)]", RELEASE + PRIVATE.replace("not public API", "ours"))

    def test_a_private_method_is_no_api(self):
        self.assert_passes(RELEASE + "impl Term { pub fn __private_next(&self) {} }")
        self.assert_fault("small::Term::next() is new", RELEASE + "impl Term { pub fn next(&self) {} }")

    def test_a_signature_makes_a_private_type_public(self):
        today = RELEASE + PRIVATE + "pub fn row() -> __private::Row { todo!() }"
        self.assert_fault("small::_::Row is new", today, "small::row()  # for tables")


if __name__ == "__main__":
    unittest.main()
