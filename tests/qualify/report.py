"""The Markdown report of a qualification. It is rewritten after each step."""

import json
import threading
import time
import traceback
from collections.abc import Callable, Iterable, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path


def table(header: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    lines = [header, ["---"] * len(header), *rows]
    return "\n".join(f"| {' | '.join(map(str, line))} |" for line in lines)


def code(text: str) -> str:
    return f"```text\n{text.strip()}\n```"


@dataclass
class Section:
    """The findings of one step. Any problem fails it."""

    paragraphs: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)
    # Whether it was shortened, or skipped some of its tests.
    is_partial: bool = False
    seconds: int | None = None

    def result(self) -> str:
        if self.problems:
            return "failed"
        if self.seconds is None:
            return "not run"
        return "partial" if self.is_partial else "passed"


Step = Callable[[Section], None]


class Report:
    def __init__(self, path: Path, facts: dict[str, str], titles: Iterable[str]) -> None:
        self.path, self.facts = path, facts
        self.writing = threading.Lock()
        self.sections = {title: Section() for title in titles}
        self.resume()
        self.write()

    def resume(self) -> None:
        """Keeps the results of an earlier run with the same binary, commit and machine."""
        if not (state := self.path.with_suffix(".json")).exists():
            return
        earlier = json.loads(state.read_text())
        if earlier["facts"] | {"Started": ""} == self.facts | {"Started": ""}:
            self.facts = earlier["facts"]
            for title in self.sections.keys() & earlier["sections"].keys():
                self.sections[title] = Section(**earlier["sections"][title])

    def run(self, title: str, step: Step) -> None:
        if self.sections[title].result() == "passed":
            print(f"== {title}: passed earlier", flush=True)
            return
        print(f"== {title}", flush=True)
        self.sections[title] = Section()
        section, start = self.sections[title], time.monotonic()
        try:
            step(section)
        except Exception:  # noqa: BLE001 - whatever ends one step, the others still run
            section.problems.append(traceback.format_exc(limit=-2))
        section.seconds = round(time.monotonic() - start)
        print(f"== {title}: {section.result()}", flush=True)
        with self.writing:
            self.write()

    def verdict(self) -> str:
        results = {section.result() for section in self.sections.values()}
        if "failed" in results:
            return "failed"
        return "passed" if results == {"passed"} else "incomplete"

    def write(self) -> None:
        steps = [[name, step.result(), step.seconds or 0] for name, step in self.sections.items()]
        parts = [
            f"# Release qualification: {self.verdict()}",
            "\n".join(f"- {name}: {value}" for name, value in self.facts.items()),
            table(["Step", "Result", "Seconds"], steps),
        ]
        for title, section in self.sections.items():
            if section.seconds is not None:
                parts += [f"## {title}", *section.paragraphs, *map(code, section.problems)]
        self.path.write_text("\n\n".join(parts) + "\n")
        sections = {title: asdict(section) for title, section in self.sections.items()}
        unfinished = self.path.with_suffix(".tmp")
        unfinished.write_text(json.dumps({"facts": self.facts, "sections": sections}))
        unfinished.replace(self.path.with_suffix(".json"))
