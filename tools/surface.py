#!/usr/bin/env python3
"""Lists the public items of a release, and compares such a list with today's items.

Usage: surface.py list FOLDER
       surface.py compare LIST FOLDER ADDITIONS

FOLDER has rustdoc's JSON for each crate. ADDITIONS lists the new items.
Unlike cargo-semver-checks, this follows re-exports to other crates, and compares types and all
implemented traits. Items whose names begin with `__private` are not public API, so they do not count.
A struct may get a new name, if a type alias keeps the released one.

The list has a line for each public path, with its kind and a digest of its type or signature:

    raft_consensus::Role enum 5f0c1a2b parts=Follower,Leader traits=Clone,From<77aa01c3>:0e12d4b9
    raft_server::Role = raft_consensus::Role

Only an exhaustive item has `parts`. A trait has one digest for its type arguments and one for its
bounds and associated types, if it has any. The second line means that both paths, and all paths
below them, are alike.
"""

import hashlib
import json
import sys
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Json = Any

PRIVATE = "__private"


@dataclass(frozen=True, order=True)
class Item:
    """An item of rustdoc, in the crate that defines it."""

    crate: str
    id: int


@dataclass(frozen=True)
class Entry:
    """What a public path leads to."""

    item: Item
    #: The kind of item in rustdoc's words, such as `struct` or `function`.
    kind: str
    #: A digest of the type or signature. If it changes, a program can break.
    shape: str
    #: The fields, variants or required methods, if a program can list them all.
    parts: tuple[str, ...] | None


@dataclass(frozen=True)
class ReleasedEntry:
    """What a release guarantees for a public path. The first three fields are those of `Entry`."""

    kind: str
    shape: str
    parts: tuple[str, ...] | None
    #: The implemented traits, as `Surface.implementations` returns them.
    traits: dict[str, str]


Release = dict[str, ReleasedEntry]


def compute_digest(value: Json) -> str:
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).hexdigest()[:8]


def has_default(member: Json) -> bool:
    """True if an implementation of a trait can leave out this function or constant."""
    inner = member["inner"]
    return bool(inner.get("function", {}).get("has_body") or inner.get("assoc_const", {}).get("value"))


class Surface:
    """The public paths of all crates in a folder."""

    def __init__(self, folder: Path, release: Release | None = None) -> None:
        """If a struct of `release` is an alias today, the surface describes it under its released name."""
        self.crates: dict[str, Json] = {
            file.stem: json.loads(file.read_bytes()) for file in sorted(folder.glob("*.json"))
        }
        self.definitions = {
            (summary["kind"], *summary["path"]): Item(name, int(number))
            for name, crate in self.crates.items()
            for number, summary in crate["paths"].items()
            if summary["crate_id"] == 0 and number in crate["index"]
        }
        self.paths: dict[str, Entry] = {}
        self.mentioned: set[Item] = set()
        #: For the alias that a renamed struct has left behind, that struct.
        self.renamed: dict[Item, Item] = {}
        #: For a renamed struct, its name in the release.
        self.released_names: dict[Item, str] = {}

        self.collect_paths()
        self.find_renamed_structs(release or {})
        if self.renamed:
            self.collect_paths()

    def collect_paths(self) -> None:
        self.paths = {}
        self.mentioned = set()
        for name, crate in self.crates.items():
            self.add(name, Item(name, crate["root"]), ())
        # A program can use a type from a signature, even if it has no path to name it.
        while unnamed := self.mentioned - {entry.item for entry in self.paths.values()}:
            # Two such types can have the same name. The order decides which one is listed.
            for item in sorted(unnamed):
                self.add(f"{item.crate}::_::{self.json(item)['name']}", item, ())
            self.mentioned -= unnamed

    def find_renamed_structs(self, release: Release) -> None:
        """Only structs with named fields count. An alias can't construct a tuple, or import a variant."""
        for path, entry in self.paths.items():
            if entry.kind != "type_alias" or path not in release or release[path].kind != "struct":
                continue

            alias = self.json(entry.item)
            target_path = alias["inner"]["type_alias"]["type"].get("resolved_path", {})
            target = self.find(entry.item.crate, target_path.get("id"))
            if target is None:
                continue

            form = self.json(target)["inner"].get("struct", {}).get("kind", {})
            if "plain" in form:
                self.renamed[entry.item] = target
                self.released_names[target] = alias["name"]

    def implementations(self) -> dict[str, dict[str, str]]:
        """Returns the implementations of traits that a program can use, for each path that they mention.

        The key of an implementation is `Clone`, or `From<DIGEST>` if it has type arguments. Its value is a
        digest of its bounds and associated types, and is empty if it has none.
        """
        paths_of: dict[Item, list[str]] = defaultdict(list)
        for path, entry in self.paths.items():
            paths_of[entry.item].append(path)

        found: dict[str, dict[str, str]] = defaultdict(dict)
        for item, block in self.items_of_kind("impl"):
            # cargo-semver-checks compares `Send` and `Sync`. Blanket ones follow from the others.
            if block["trait"] is None or block["is_synthetic"] or block["blanket_impl"]:
                continue

            self.mentioned = set()
            head = self.plain(item.crate, [block["trait"], block["for"]])
            owners = self.mentioned.copy()
            if not owners <= paths_of.keys():
                continue

            members = [self.json(member) for member in self.members(item)]
            types = {
                member["name"]: self.plain(item.crate, member["inner"]["assoc_type"]["type"])
                for member in members
                if "assoc_type" in member["inner"]
            }
            generics = self.plain(item.crate, block["generics"])
            shape = compute_digest([generics, types]) if types or any(generics.values()) else ""

            trait = head[0][0]
            for owner in owners:
                # Most implementations are as simple as `impl Clone for Term`, and need no digest.
                owner_name = self.released_names.get(owner, self.json(owner)["name"])
                simple_head = [[trait, None], {"resolved_path": [owner_name, None]}]
                key = trait if head == simple_head else f"{trait}<{compute_digest(head)}>"
                for path in paths_of[owner]:
                    found[path][key] = shape
        return found

    def items_of_kind(self, kind: str) -> Iterator[tuple[Item, Json]]:
        for name, crate in self.crates.items():
            for own in crate["index"].values():
                if own["crate_id"] == 0 and kind in own["inner"]:
                    yield Item(name, own["id"]), own["inner"][kind]

    def json(self, item: Item) -> Json:
        return self.crates[item.crate]["index"][str(item.id)]

    def find(self, crate: str, number: int | None) -> Item | None:
        """Returns the definition, or None if it is in a crate of another project."""
        if str(number) in self.crates[crate]["index"] and number is not None:
            return Item(crate, number)
        summary = self.crates[crate]["paths"].get(str(number))
        return self.definitions.get((summary["kind"], *summary["path"])) if summary else None

    def plain(self, crate: str, value: Json) -> Json:
        """Removes what may change: IDs, the spelling of paths, and the names of parameters."""
        if isinstance(value, list):
            return [self.plain(crate, part) for part in value]
        if not isinstance(value, dict):
            return value
        if "id" in value and "path" in value:
            summary = self.crates[crate]["paths"].get(str(value["id"]))
            name = summary["path"][-1] if summary else value["path"]
            if item := self.find(crate, value["id"]):
                self.mentioned.add(item)
                name = self.released_names.get(item, name)
            return [name, self.plain(crate, value["args"])]
        if "is_c_variadic" in value:
            value = {"inputs": [kind for _, kind in value["inputs"]], "output": value["output"]}
        return {key: self.plain(crate, part) for key, part in value.items()}

    def members(self, item: Item) -> list[Item]:
        """Returns the fields, the variants, or the items of a module or trait."""
        ((kind, inner),) = self.json(item)["inner"].items()
        if kind in ("struct", "variant"):
            form = inner["kind"] if isinstance(inner["kind"], dict) else {}
            numbers = form.get("tuple") or (form.get("plain") or form.get("struct") or {}).get("fields", [])
        else:
            numbers = inner.get("variants") or inner.get("items") or []
        return [Item(item.crate, number) for number in numbers]

    def named(self, item: Item, outer: tuple[Item, ...]) -> Iterator[tuple[str, Item]]:
        """Returns the public members with their names, and follows re-exports."""
        for member in self.members(item):
            own = self.json(member)
            if own["visibility"] not in ("public", "default") or (own["name"] or "").startswith(PRIVATE):
                continue
            use = own["inner"].get("use")
            if use is None:
                if own["name"]:
                    yield own["name"], member
            elif (target := self.find(item.crate, use["id"])) is None:
                yield use["name"], member
            elif not use["is_glob"]:
                yield use["name"], target
            elif target not in outer:
                yield from self.named(target, (*outer, item))

    def parts(self, item: Item) -> tuple[str, ...] | None:
        own = self.json(item)
        (kind,) = own["inner"]
        if kind not in ("struct", "enum", "variant", "trait") or "non_exhaustive" in own["attrs"]:
            return None
        members = [self.json(member) for member in self.members(item)]
        if kind == "struct" and any(field["visibility"] != "public" for field in members):
            return None
        if kind == "trait":
            members = [member for member in members if not has_default(member)]
        return tuple(member["name"] for member in members)

    def add(self, path: str, item: Item, outer: tuple[Item, ...]) -> None:
        item = self.renamed.get(item, item)
        ((kind, inner),) = self.json(item)["inner"].items()
        # A function and a module can have the same name.
        path += "()" if kind == "function" else ""
        relied_on = (
            inner
            if kind == "struct_field"
            else {key: inner[key] for key in ("sig", "generics", "type", "bounds") if key in inner}
            if isinstance(inner, dict)
            else None
        )
        shape = compute_digest(self.plain(item.crate, relied_on))
        self.paths[path] = Entry(item, kind, shape, self.parts(item))
        if item in outer or kind not in ("module", "struct", "enum", "variant", "trait"):
            return
        for name, member in self.named(item, outer):
            self.add(f"{path}::{name}", member, (*outer, item))
        for number in inner.get("impls", []):
            self.add_impl(path, Item(item.crate, number))

    def add_impl(self, path: str, item: Item) -> None:
        block = self.json(item)["inner"]["impl"]
        if block["trait"] is None:
            for member in self.members(item):
                own = self.json(member)
                if own["visibility"] == "public" and not own["name"].startswith(PRIVATE):
                    self.add(f"{path}::{own['name']}", member, ())


def to_release(surface: Surface) -> Release:
    traits = surface.implementations()
    return {
        path: ReleasedEntry(entry.kind, entry.shape, entry.parts, traits.get(path, {}))
        for path, entry in surface.paths.items()
    }


def render_entry(path: str, entry: ReleasedEntry) -> str:
    words = [path, entry.kind, entry.shape]
    if entry.parts is not None:
        words.append("parts=" + ",".join(entry.parts))
    if entry.traits:
        traits = [f"{key}:{shape}" if shape else key for key, shape in sorted(entry.traits.items())]
        words.append("traits=" + ",".join(traits))
    return " ".join(words)


def parse_entry(words: list[str]) -> ReleasedEntry:
    """Parses the words after the path, such as `["enum", "5f0c1a2b", "parts=Follower,Leader"]`."""
    kind, shape, *optional_words = words
    lists = {}
    for word in optional_words:
        name, _, elements = word.partition("=")
        lists[name] = tuple(elements.split(",")) if elements else ()

    traits = {}
    for trait in lists.get("traits", ()):
        key, _, trait_shape = trait.partition(":")
        traits[key] = trait_shape
    return ReleasedEntry(kind, shape, lists.get("parts"), traits)


def select_subtree(release: Release, root: str) -> Release:
    """Returns the entries of `root` and of the paths below it. Their keys lack the prefix `root`."""
    prefix = f"{root}::"
    below = {path.removeprefix(root): entry for path, entry in release.items() if path.startswith(prefix)}
    return {"": release[root], **below}


def render_release(surface: Surface) -> str:
    """Returns the list of a surface. Most items have several paths, but only one of them is spelled out."""
    release = to_release(surface)
    lines = {}
    first_paths: dict[Item, str] = {}
    covered: set[str] = set()

    # A path in the item's own crate comes first, so that the re-exports become the aliases.
    def rank_path(path: str) -> tuple[bool, int, str]:
        is_reexport = path.partition("::")[0] != surface.paths[path].item.crate
        return is_reexport, path.count("::"), path

    for path in sorted(release, key=rank_path):
        if path in covered:
            continue

        entry = release[path]
        first_path = first_paths.setdefault(surface.paths[path].item, path)
        lines[path] = render_entry(path, entry)

        # The members of a module can be aliases themselves, and `parse_release` follows no chains.
        if first_path != path and entry.kind in ("struct", "enum", "trait"):
            subtree = select_subtree(release, path)
            if subtree == select_subtree(release, first_path):
                lines[path] = f"{path} = {first_path}"
                covered.update(path + suffix for suffix in subtree)

    text = "".join(f"{lines[path]}\n" for path in sorted(lines))
    assert parse_release(text) == release, "the list must lose nothing"
    return text


def parse_release(text: str) -> Release:
    spelled_out = {}
    aliases = {}
    for line in text.splitlines():
        if line.startswith("#"):
            continue
        path, *words = line.split()
        if words[0] == "=":
            aliases[path] = words[1]
        else:
            spelled_out[path] = parse_entry(words)

    release = dict(spelled_out)
    for alias, first_path in aliases.items():
        for suffix, entry in select_subtree(spelled_out, first_path).items():
            release[alias + suffix] = entry
    return release


def breaks(release: Release, today: Surface) -> Iterator[str]:
    for path, old in release.items():
        new = today.paths.get(path)
        if new is None:
            # Only the outermost missing path is reported. A crate has no parent.
            parent = path.rpartition("::")[0]
            if not parent or parent in today.paths:
                yield f"{path} is gone"
        elif (new.kind, new.shape) != (old.kind, old.shape):
            yield f"{path} has another type or signature"
        elif old.parts is not None and new.parts is None:
            yield f"{path} is no longer exhaustive"
        elif old.parts is not None and (added := set(new.parts or ()) - set(old.parts)):
            yield f"{path} is exhaustive, but has gained {', '.join(sorted(added))}"


def lost_traits(release: Release, today: Surface) -> Iterator[str]:
    implementations = today.implementations()
    for path, old in release.items():
        if path not in today.paths:
            continue
        current = implementations.get(path, {})
        for trait, shape in old.traits.items():
            if trait not in current:
                yield f"{path} has lost an implementation of {trait}"
            elif current[trait] != shape:
                yield f"{path} has other associated types or bounds for {trait}"


def unmarked_private_modules(today: Surface) -> Iterator[str]:
    for item, _ in today.items_of_kind("module"):
        own = today.json(item)
        is_marked = "doc(hidden)" in json.dumps(own["attrs"]) and "not public API" in (own["docs"] or "")
        if (own["name"] or "").startswith(PRIVATE) and not is_marked:
            yield f"{item.crate}::{own['name']} must be #[doc(hidden)], and its comment must say: not public API"


def released_items(release: Release, today: Surface) -> set[Item]:
    return {entry.item for path, entry in today.paths.items() if path in release}


def additions(release: Release, today: Surface) -> set[str]:
    """Returns one path for each new item, and each new path to a released item."""
    released = released_items(release, today)
    found: dict[Item, str] = {}
    aliases = set()
    for path in sorted(today.paths.keys() - release.keys(), key=lambda path: (path.count("::"), path)):
        item = today.paths[path].item
        if item not in released:
            if path.startswith(f"{item.crate}::"):
                found.setdefault(item, path)
        elif path.rpartition("::")[0] in release:
            aliases.add(path)
    return {*found.values(), *aliases}


def compare_surfaces(release: Release, today: Surface, listing: Path) -> int:
    """Prints each break of the release and each mistake in the list of additions. Returns the exit code."""
    lines = [line.partition("#") for line in listing.read_text(encoding="utf-8").splitlines()]
    reasons = {path.strip(): reason.strip() for path, _, reason in lines if path.strip()}
    listed = set(reasons)
    added = additions(release, today)
    faults = list(breaks(release, today))
    faults += lost_traits(release, today)
    faults += unmarked_private_modules(today)
    for path in sorted(added - listed):
        faults.append(f"{path} is new. Make it pub(crate), move it to `{PRIVATE}`, or add it to {listing}")
    faults += [f"{path} needs a reason in {listing}" for path, reason in reasons.items() if not reason]
    faults += [f"{path} is not a new public item. Remove it from {listing}" for path in sorted(listed - added)]
    released = released_items(release, today)
    for path in sorted(added):
        entry = today.paths[path]
        # A released type must stay exhaustive, also under a new path.
        if entry.item not in released and entry.parts is not None and entry.kind in ("struct", "enum"):
            faults.append(f"{path} is new, so it must be #[non_exhaustive]")
    print(*faults, f"{len(release)} released paths, {len(added)} new items, {len(faults)} faults", sep="\n")
    return 1 if faults else 0


def main() -> int:
    match sys.argv[1:]:
        case ["list", folder]:
            print(render_release(Surface(Path(folder))), end="")
            return 0
        case ["compare", stored, folder, listing]:
            release = parse_release(Path(stored).read_text(encoding="utf-8"))
            return compare_surfaces(release, Surface(Path(folder), release), Path(listing))
        case _:
            print(__doc__, file=sys.stderr)
            return 2


if __name__ == "__main__":
    sys.exit(main())
