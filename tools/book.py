"""An mdBook preprocessor that adds the files outside `docs/` to which the manual links.

Pages link to the changelog, the chart's README and sample files by relative paths, which work in
a checkout. Adding those files as chapters makes the links work on the site too.
"""

import json
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[1]
DOCS = ROOT / "docs"
# The site's directory for the added files.
ADDED = Path("repository")
# A fenced code block, which is left alone, or the file of a relative link.
BLOCK_OR_LINK = re.compile(r"(?ms)^```.*?^```|(?<=\]\()(?P<file>[^():#\s]+)(?=[#)])")

Chapter = dict[str, Any]


def chapters(items: list[Any]) -> Iterator[Chapter]:
    for item in items:
        if isinstance(item, dict) and "Chapter" in item:
            yield item["Chapter"]
            yield from chapters(item["Chapter"]["sub_items"])


def site_path(file: Path) -> Path:
    if file.is_relative_to(DOCS):
        return file.relative_to(DOCS)
    path = ADDED / file.relative_to(ROOT)
    return path if path.suffix == ".md" else path.with_name(f"{path.name}.md")


def relink(text: str, file: Path, outside: list[Path]) -> str:
    """Points the links of `file` into the site, and appends new targets to `outside`."""

    def replace(match: re.Match[str]) -> str:
        if not match["file"]:
            return match[0]
        target = (file.parent / match["file"]).resolve()
        if target.is_dir():
            target /= "README.md"
        if not target.is_relative_to(DOCS) and target not in outside:
            outside.append(target)
        return os.path.relpath(site_path(target), site_path(file).parent)

    return BLOCK_OR_LINK.sub(replace, text)


def added_chapter(file: Path, outside: list[Path]) -> Chapter:
    name, text = str(file.relative_to(ROOT)), file.read_text(encoding="utf-8")
    if file.suffix == ".md":
        content = relink(text, file, outside)
    else:
        content = f"# {name}\n\n````{file.suffix[1:]}\n{text}````\n"
    path = str(site_path(file))
    return {"name": name, "content": content, "path": path, "sub_items": [], "parent_names": []}


def main() -> None:
    # mdBook first asks whether its renderer is supported.
    if sys.argv[1:2] == ["supports"]:
        return
    _context, book = json.load(sys.stdin)
    outside: list[Path] = []
    for chapter in chapters(book["items"]):
        chapter["content"] = relink(chapter["content"], DOCS / chapter["path"], outside)
    # The list grows during the loop, as added files link to further ones.
    added = [added_chapter(file, outside) for file in outside]
    added.sort(key=lambda chapter: chapter["name"])
    book["items"].append({"PartTitle": "From the repository"})
    book["items"].extend({"Chapter": chapter} for chapter in added)
    json.dump(book, sys.stdout)


if __name__ == "__main__":
    main()
