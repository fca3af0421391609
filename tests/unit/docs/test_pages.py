"""Pages lead to places that exist, name commands that exist, and the generated ones are as generated."""

import ast
import re
import subprocess
import sys
from functools import cache
from pathlib import Path

import click
import pytest
import yaml

from gitops_ctl.cli.default_group import DefaultGroup
from gitops_ctl.cli.main import cli
from tools.fault_tests import find_ids
from tools.faults import list_ids
from tools.generate_reference import MARK, find_stale

pytestmark = pytest.mark.ci

ROOT = Path(__file__).parents[3]
DOCS = ROOT / "docs"
PAGES = sorted(
    path
    for path in (
        *DOCS.rglob("*.md"),
        *ROOT.glob("*.md"),
        *(ROOT / "charts").rglob("*.md"),
        *(ROOT / "examples-repo").rglob("*.md"),
    )
    if path.is_file()
)
FENCE = re.compile(r"^ *```([a-z]*)[^\n]*\n(.*?)^ *```", re.MULTILINE | re.DOTALL)
LINK = re.compile(r"\]\((?!https?:|mailto:)([^)#\s]*)(?:#([^)\s]+))?\)")
INLINE = re.compile(r"`((?:gitops-ctl|kubectl gitops-ctl) [^`\n<][^`\n]*)`")
MAX_WORDS_BEFORE_EXAMPLE = 100
STOP = {"|", "&&", ";", ">"}


def without_fences(text: str) -> str:
    return FENCE.sub("", text)


def anchors_of(page: Path) -> set[str]:
    """Those of the headings, as GitHub and MkDocs make them, and those that a moved section has left behind."""
    text = without_fences(page.read_text())
    headings = re.findall(r"^#+ (.*)$", text, re.MULTILINE)
    anchors = {re.sub(r"[^\w\- ]", "", heading.lower()).strip().replace(" ", "-") for heading in headings}
    return anchors


def test_every_relative_link_leads_somewhere():
    wrong = []
    for page in PAGES:
        for target, anchor in LINK.findall(without_fences(page.read_text())):
            place = (page.parent / target).resolve() if target else page
            if not place.exists():
                wrong.append(f"{page}: {target} is not there")
            elif anchor and anchor not in anchors_of(place):
                wrong.append(f"{page}: {target} has no heading #{anchor}")
    assert wrong == []


def list_pages(node):
    values = node.values() if isinstance(node, dict) else node if isinstance(node, list) else ()
    return [node] if isinstance(node, str) else [page for value in values for page in list_pages(value)]


def read_navigation():
    return yaml.safe_load(ROOT.joinpath("mkdocs.yml").read_text())["nav"]


def test_every_page_of_the_navigation_exists():
    pages = list_pages(read_navigation())
    assert pages
    assert [page for page in pages if not (DOCS / page).is_file()] == []


def test_each_page_of_the_manual_opens_with_an_example():
    *manual, look_up = read_navigation()
    assert list(look_up) == ["Look it up"]
    openings = {page: (DOCS / page).read_text().partition("```")[0] for page in list_pages(manual)}
    assert [page for page, text in openings.items() if len(text.split()) > MAX_WORDS_BEFORE_EXAMPLE] == []


def test_each_page_outside_the_navigation_is_in_the_index_of_the_book():
    index = DOCS / "develop/README.md"
    linked = {(index.parent / target).resolve() for target, _ in LINK.findall(index.read_text())}
    listed = {DOCS / page for page in list_pages(read_navigation())}
    book = {*DOCS.glob("develop/*.md"), *DOCS.glob("explanation/*.md")}
    assert book - listed - linked == {index}


def test_the_generated_pages_are_as_generated():
    done = subprocess.run(
        [sys.executable, "-m", "tools.generate_reference", "--check"],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr


def test_a_changed_missing_or_orphaned_generated_page_is_stale(tmp_path):
    for name, text in {"same": MARK, "changed": f"{MARK}edited", "orphaned": MARK, "hand-written": "# Title"}.items():
        (tmp_path / f"{name}.md").write_text(text)
    texts = {tmp_path / f"{name}.md": MARK for name in ("same", "changed", "missing")}
    assert [path.stem for path in find_stale(texts, tmp_path)] == ["changed", "missing", "orphaned"]


def words_of(line: str) -> list[str]:
    """The words of a shell line up to the first pipe, without a comment."""
    words: list[str] = []
    for word in re.findall(r"'[^']*'|\"[^\"]*\"|\S+", line):
        if word in STOP or word.startswith("#"):
            break
        words.append(word.strip("'\""))
    return words


def calls_in(text: str) -> list[list[str]]:
    """Arguments of every `gitops-ctl …` in blocks for a shell and between backticks."""
    lines = [
        line.strip().removeprefix("$ ")
        for language, block in FENCE.findall(text)
        if language in ("console", "sh", "bash", "shell")
        for line in re.sub(r"\\\n\s*", " ", block).splitlines()
    ]
    lines += INLINE.findall(without_fences(text))
    return [
        words_of(line)[1:]
        for line in (line.replace("kubectl gitops-ctl", "gitops-ctl") for line in lines)
        if line.startswith("gitops-ctl ")
    ]


@cache
def calls_in_hints() -> tuple[tuple[str, ...], ...]:
    result = []
    for path in (ROOT / "gitops_ctl").rglob("*.py"):
        text = path.read_text()
        for node in ast.walk(ast.parse(text)) if re.search("`(kubectl )?gitops-ctl", text) else ():
            if isinstance(node, ast.Constant) and isinstance(node.value, str):
                result += [tuple(words_of(line.removeprefix("kubectl "))[1:]) for line in INLINE.findall(node.value)]
    return tuple(result)


def require_call(words: list[str]) -> None:
    """Refuse a command, an option, a value of a choice, or an argument too many, that does not exist."""
    command: click.Command = cli
    context = click.Context(cli, info_name="gitops-ctl")
    if words[:1] == ["--render-plugins"]:  # an option of the program, which comes before the command
        words = cli.make_parser(context).parse_args(list(words))[1]
    while isinstance(command, click.Group):
        if not words or (command.invoke_without_command and words[0].startswith("-")):
            break
        if isinstance(command, DefaultGroup) and words[0].startswith("-"):
            words = [command.default, *words]
        name, words = words[0], words[1:]
        if name in ("--help", "--help-all", "--version"):
            return
        result = command.get_command(context, name)
        assert result is not None, f"{context.command_path} has no command {name}"
        command, context = result, click.Context(result, info_name=name, parent=context)
    if "--help" in words or not words:
        return
    values, rest, _ = command.make_parser(context).parse_args(list(words))
    assert rest == [], f"{context.command_path} takes no {rest}"
    for parameter in command.params:
        value = values.get(parameter.name)
        if isinstance(parameter.type, click.Choice) and isinstance(value, str) and value.islower():
            assert value in parameter.type.choices, f"{value} is no value of {parameter.name}"


def test_commands_on_a_page_exist_with_their_options():
    wrong = []
    for page in PAGES:
        for words in calls_in(page.read_text()):
            try:
                require_call(words)
            except (AssertionError, click.UsageError) as error:
                wrong.append(f"{page}: {error}")
    assert wrong == []


def test_commands_in_hints_exist_with_their_options():
    assert calls_in_hints()
    for words in calls_in_hints():
        require_call(list(words))


@pytest.mark.parametrize("line", ["gitops-ctl nothing", "gitops-ctl status --no-such", "gitops-ctl status -o prose"])
def test_the_check_of_commands_sees_mistakes(line):
    with pytest.raises((AssertionError, click.UsageError)):
        require_call(words_of(line)[1:])


def test_flags_between_backticks_are_flags_of_some_command():
    known = set()
    for name in cli.list_commands(click.Context(cli)):
        command = cli.get_command(click.Context(cli), name)
        inner = (
            (command.get_command(None, name) for name in command.list_commands(None))
            if isinstance(command, click.Group)
            else (command,)
        )
        known |= {
            option
            for item in inner
            for parameter in item.params
            for option in parameter.opts + parameter.secondary_opts
        }
    known |= {"--only", "--quick", "--rounds", "--json"}  # of the benchmark
    foreign = {
        "--help",
        "--help-all",
        "--version",
        "--server-side",
        "--force-conflicts",
        "--force-with-lease",
        "--unshallow",
        "--textmode",
        "--no-color",
    }
    for page in PAGES:
        for flag in re.findall(r"`(--[a-z-]+)", without_fences(page.read_text())):
            assert flag in known | foreign, f"{page.name}: no command has {flag}"


def test_faults_are_numbered_without_gaps_and_the_readme_counts_them():
    faults = [id_ for id_ in list_ids((DOCS / "what-can-go-wrong.md").read_text()) if not id_.startswith("guarantee")]
    families = sorted({id_[0] for id_ in faults})
    for family in families:
        numbers = [int(id_[1:]) for id_ in faults if id_[0] == family]
        assert numbers == list(range(1, len(numbers) + 1)), f"family {family} has gaps"
    rows = re.findall(r"^\| ([A-Z]\d\d) \|", (DOCS / "what-can-go-wrong.md").read_text(), re.MULTILINE)
    assert rows == faults, "an id stands twice"
    assert f"{len(faults)} faults" in (ROOT / "README.md").read_text()


def test_each_fault_and_guarantee_has_a_test_and_tests_name_no_other():
    known = set(list_ids((DOCS / "what-can-go-wrong.md").read_text()))
    named = {
        id_
        for path in (ROOT / "tests").rglob("test_*.py")
        for name in re.findall(r"^ *(?:async )?def (test_\w+)", path.read_text(), re.MULTILINE)
        for id_ in find_ids(name)
    }
    assert named == known


def test_decision_records_have_unique_numbers_and_the_index_lists_exactly_them():
    """A removed record leaves a gap, because code and old commits cite records by number."""
    records = sorted((DOCS / "adr").glob("0*.md"))
    numbers = [int(path.name[:4]) for path in records]
    assert len(numbers) == len(set(numbers))

    rows = []
    for number, path in zip(numbers, records, strict=True):
        heading, _, status = path.read_text().split("\n", 3)[:3]
        assert heading.startswith(f"# {number}. ")
        assert status.startswith("Status: ")
        rows.append(f"| {number} | [{heading.partition('. ')[2]}]({path.name}) |")
    index = (DOCS / "adr" / "README.md").read_text()
    assert sorted(re.findall(r"^\| \d.*", index, re.MULTILINE)) == sorted(rows)
