#!/usr/bin/env python3
"""Prints rustdoc's JSON for a released crate, without the modules that it now exports from another crate.

Usage: unmoved.py RELEASE.json TODAY.json

cargo-semver-checks does not follow a re-export to another crate, so it would report all items of such a
module as missing. surface.py follows it, and compares them.
"""

import json
import sys
from pathlib import Path


def main() -> None:
    release, today = (json.loads(Path(name).read_bytes()) for name in sys.argv[1:3])

    moved = set()
    for number in today["index"][str(today["root"])]["inner"]["module"]["items"]:
        use = today["index"][str(number)]["inner"].get("use")
        if use and str(use["id"]) not in today["index"]:
            moved.add(use["name"])

    root = release["index"][str(release["root"])]["inner"]["module"]
    members = [release["index"][str(number)] for number in root["items"]]
    root["items"] = [own["id"] for own in members if not ("module" in own["inner"] and own["name"] in moved)]
    json.dump(release, sys.stdout)


if __name__ == "__main__":
    main()
