"""Finds links in doc comments that work only if a feature is enabled.

Usage: python3 -B feature_links.py FOLDER BUILD

FOLDER has rustdoc's JSON for each crate, with the features enabled. BUILD lists the crates of a build
without them, each with its remaining features, as in `raft_server from-raft-play,simulation`.
A link is broken in that build if its comment still exists there, but its target does not.
"""

import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from surface import Item, Json, Surface

STANDARD_CRATES = {"alloc", "core", "proc_macro", "std"}

# rustdoc prints `#[cfg(not(feature = "tls"))]` in this unstable form. The tests fail if it changes.
#     CfgTrace([Not(NameValue { name: "feature", value: Some("tls"), span: a.rs:1:9: 1:24 (#0) }, a.rs:1:8: 1:25 (#0))])
CFG_TOKEN = re.compile(
    r"(?P<operator>CfgTrace|All|Any|Not)\("
    r'|NameValue \{ name: "(?P<name>\w+)", value: (?:None|Some\((?P<value>"[^"]*")\))'
    r"|\(#\d+\)"
    r"|(?P<end>\))"
)


def evaluate_cfg(attribute: str, options: set[str]) -> bool:
    """Evaluates a `cfg` attribute for a build with these options, such as `unix` and `feature="tls"`."""
    # The stack has each open operator, with the values of its operands so far.
    stack: list[tuple[str, list[bool]]] = [("All", [])]
    for token in CFG_TOKEN.finditer(attribute):
        if token["operator"]:
            stack.append((token["operator"], []))
        elif token["name"]:
            option = f"{token['name']}={token['value']}" if token["value"] else token["name"]
            stack[-1][1].append(option in options)
        elif token["end"]:
            operator, operands = stack.pop()
            results = {"Any": any(operands), "Not": not any(operands)}
            stack[-1][1].append(results.get(operator, all(operands)))
    return all(stack[0][1])


def is_enabled(item: Json, options: set[str]) -> bool:
    """True if the item's own `cfg` attributes hold. Those of its parents are not considered."""
    attributes = [attribute.get("other", "") for attribute in item["attrs"] if isinstance(attribute, dict)]
    return all(evaluate_cfg(attribute, options) for attribute in attributes if "CfgTrace(" in attribute)


def list_items(surface: Surface, crate: str) -> list[Item]:
    return [Item(crate, item["id"]) for item in surface.crates[crate]["index"].values() if item["crate_id"] == 0]


def find_impl_blocks(surface: Surface, module: Item) -> Iterator[Item]:
    """Returns the `impl` blocks of a module. rustdoc lists them under their types, so this uses positions."""
    span = surface.json(module)["span"]
    later_items = []
    for item in list_items(surface, module.crate):
        other = surface.json(item)["span"]
        if item != module and other and other["filename"] == span["filename"] and other["begin"] >= span["begin"]:
            later_items.append((other["begin"], item))

    # The span of a file's module is the whole file. The span of `mod tls { … }` is only its first line,
    # and that module ends before the next item that is indented no further.
    for begin, item in sorted(later_items):
        if begin > span["end"] and begin[1] <= span["begin"][1]:
            break
        if "impl" in surface.json(item)["inner"]:
            yield item


def find_missing_items(surface: Surface, crate: str, options: set[str]) -> set[Item]:
    """Returns the items that the crate lacks in a build with these options."""
    missing = set()
    pending = [item for item in list_items(surface, crate) if not is_enabled(surface.json(item), options)]
    while pending:
        item = pending.pop()
        if item in missing:
            continue
        missing.add(item)

        ((kind, _),) = surface.json(item)["inner"].items()
        if kind in ("module", "struct", "enum", "variant", "trait", "impl"):
            pending += surface.members(item)
        if kind == "module":
            pending += find_impl_blocks(surface, item)
    return missing


class Build:
    """The crates and items of a build without the features."""

    def __init__(self, surface: Surface, features: dict[str, set[str]]) -> None:
        self.surface = surface
        self.crates = features.keys() | STANDARD_CRATES
        self.missing: set[Item] = set()

        target_options = set(subprocess.check_output(["rustc", "--print", "cfg"], text=True).splitlines())
        for crate in surface.crates.keys() & features.keys():
            options = target_options | {f'feature="{feature}"' for feature in features[crate]}
            self.missing |= find_missing_items(surface, crate, options)

    def has_item(self, item: Item) -> bool:
        return item.crate in self.crates and item not in self.missing

    def has_target(self, crate: str, link: str, number: int) -> bool:
        """True if the build has the item to which a link in `crate` leads."""
        if item := self.surface.find(crate, number):
            return self.has_item(item)
        if summary := self.surface.crates[crate]["paths"].get(str(number)):
            return summary["path"][0] in self.crates

        # rustdoc has no path for a method or a field of another crate. That leaves the link's own words,
        # as in `raft_server::Config::with_tls()`.
        segments = re.findall(r"\w+", link.rpartition("@")[2])
        suffix = "::" + "::".join(segments[-2:])
        paths = self.surface.paths
        candidates = [paths[path].item for path in paths if path.removesuffix("()").endswith(suffix)]
        if candidates:
            return any(self.has_item(item) for item in candidates)

        dependencies = {other["name"] for other in self.surface.crates[crate]["external_crates"].values()}
        return segments[0] not in dependencies - self.crates


def find_broken_links(surface: Surface, build: Build) -> Iterator[str]:
    for crate in surface.crates:
        for item in filter(build.has_item, list_items(surface, crate)):
            source = surface.json(item)
            for link, number in source["links"].items():
                if not build.has_target(crate, link, number):
                    span = source["span"]
                    yield f"{span['filename']}:{span['begin'][0]}: [{link}] needs a feature. Remove the brackets"


def parse_build(text: str) -> dict[str, set[str]]:
    """Returns the features of each crate. A crate can have several lines, which may end with `(*)`."""
    features: dict[str, set[str]] = defaultdict(set)
    for line in text.splitlines():
        crate, _, names = line.removesuffix(" (*)").partition(" ")
        features[crate].update(names.split(","))
    return features


def main() -> int:
    surface = Surface(Path(sys.argv[1]))
    features = parse_build(Path(sys.argv[2]).read_text(encoding="utf-8"))
    if not surface.crates.keys() & features.keys():
        sys.exit(f"{sys.argv[2]} names no crate of {sys.argv[1]}")

    faults = sorted(find_broken_links(surface, Build(surface, features)))
    print(*faults, f"{len(faults)} links need a feature", sep="\n")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
