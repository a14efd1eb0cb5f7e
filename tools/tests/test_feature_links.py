"""Checks which links of two small crates feature_links.py reports. RUSTDOC names a rustdoc that writes JSON."""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

LIBRARY = """
pub struct Plain;
impl Plain {
    pub fn open() {}
    #[cfg(feature = "off")] pub fn encrypt() {}
}
#[cfg(feature = "off")] pub struct Secret;
"""
PROGRAM = """
//! [Config] [Config::port] [Config::new] [either] [kept] [String] [library::Plain] [library::Plain::open]
//! [Config::key] [Config::load] [Config::verify] [tls] [tls::inner::connect] [both]
//! [library::Secret] [library::Plain::encrypt]

pub struct Config { pub port: u16, #[cfg(feature = "off")] pub key: u8 }
#[cfg(feature = "off")] impl Config { pub fn load() {} }
#[cfg(any(feature = "off", all(feature = "on", not(test))))] pub fn either() {}
#[cfg(all(feature = "on", any(test, feature = "off")))] pub fn both() {}
#[cfg(feature = "on")] pub fn kept() {}

/// This comment needs the feature too, so it may link to [Config::load].
#[cfg(feature = "off")]
pub mod tls {
    pub mod inner { pub fn connect() {} }
    impl crate::Config { pub fn verify() {} }
}
impl Config { pub fn new() {} }
"""
OWN_LINKS = {"Config::key", "Config::load", "Config::verify", "tls", "tls::inner::connect", "both"}


def find_links(build: str) -> set[str]:
    """Returns the links that are reported for this list of crates and features."""
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        (root / "library.rs").write_text(LIBRARY)
        (root / "program.rs").write_text(PROGRAM)
        (root / "build").write_text(build)

        options = ["--edition=2024", '--cfg=feature="on"', '--cfg=feature="off"', "--extern=library=liblibrary.rmeta"]
        subprocess.run(["rustc", "library.rs", "--crate-type=lib", "--emit=metadata", *options], cwd=root, check=True)
        for file in ["library.rs", "program.rs"]:
            subprocess.run([os.environ["RUSTDOC"], file, "-o", "json", *options], cwd=root, check=True)

        tool = Path(__file__).parents[1] / "feature_links.py"
        command = [sys.executable, "-B", tool, root / "json", root / "build"]
        result = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)

    links = set(re.findall(r"\[(.*)\] needs a feature", result.stdout))
    assert result.returncode == (1 if links else 0), result.stdout
    return links


class FeatureLinksTest(unittest.TestCase):
    def test_links_to_enabled_items_pass(self) -> None:
        self.assertEqual(find_links("program off,on\nlibrary off (*)\n"), set())

    def test_links_to_disabled_items_are_reported(self) -> None:
        expected = OWN_LINKS | {"library::Secret", "library::Plain::encrypt"}
        self.assertEqual(find_links("program on\nlibrary \n"), expected)

    def test_links_to_an_optional_dependency_are_reported(self) -> None:
        expected = {"library::Plain", "library::Plain::open", "library::Secret", "library::Plain::encrypt"}
        self.assertEqual(find_links("program off,on\n"), expected)


if __name__ == "__main__":
    unittest.main()
