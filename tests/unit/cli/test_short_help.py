"""`--help` opens with examples that the program accepts, and leaves all but eight options to `--help-all`."""

import re
import shlex
from pathlib import Path

import click
import pytest

from gitops_ctl.cli import main
from gitops_ctl.cli.default_group import DefaultGroup
from gitops_ctl.cli.help_tables import EVERYDAY_OPTIONS, EXAMPLES

pytestmark = pytest.mark.ci

DOCS = Path(__file__).parents[3] / "docs"
CLUSTER_FLAGS = {"--kubeconfig", "--context", "--namespace"}
HELP_FLAGS = {"--help", "--help-all"}
EXAMPLE_FILES = (
    "backups/dist-1.cfg",
    "cat9k_iosxe.17.15.04.SPA.bin",
    "change-42.txt",
    "clusters/lab/sync.yaml",
    "second-author.pub",
    "switches.csv",
)


def list_commands(group, prefix=""):
    context = click.Context(group)
    for name in group.list_commands(context):
        command = group.get_command(context, name)
        yield prefix + name, command
        if isinstance(command, click.Group):
            yield from list_commands(command, f"{prefix}{name} ")


def list_options(text):
    """Return the flags of each line under `Options:` that names any."""
    lines = re.findall(r"(?m)^  (-.*?)(?:  |$)", text.partition("\nOptions:\n")[2].partition("\n\n")[0])
    return [set(re.findall(r"(?<![\w-])--?[A-Za-z][\w-]*", line)) for line in lines]


def list_examples(text):
    return re.findall(r"(?m)^ +gitops-ctl (.*)", text)


@pytest.fixture(scope="module")
def commands():
    commands = dict(list_commands(main.cli))
    # Click keeps the help option of a command's first run. It lacks `-h` if an earlier test ran the command by itself.
    for command in commands.values():
        command._help_option = None
    return commands


@pytest.fixture
def read_help(capsys):
    def read(name, flag="--help"):
        assert main.run([*name.split(), flag]) == 0
        return capsys.readouterr().out

    return read


@pytest.fixture
def parse(monkeypatch, tmp_path):
    """Return a function that parses a line as the program does, and returns the command that would run, or None."""
    for name in EXAMPLE_FILES:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    monkeypatch.chdir(tmp_path)
    invoked = []
    monkeypatch.setattr(click.Command, "invoke", lambda _command, context: invoked.append(context.command_path))

    def parse_line(line):
        code = main.run(shlex.split(line, comments=True))
        return invoked[-1].removeprefix("gitops-ctl ") if code == 0 else None

    return parse_line


def test_each_example_is_accepted_by_its_command(parse):
    expected = {line: name for name, examples in EXAMPLES.items() for line in examples}
    assert {line: parse(line) for line in expected} == expected


@pytest.mark.parametrize("line", ["status --no-such", "status -o prose", "lab down", "bootstrap ."])
def test_a_wrong_example_is_not_accepted(parse, line):
    assert parse(line) is None


def test_the_first_screen_leads_to_the_site_with_examples_that_are_accepted(read_help, parse):
    parsed = [parse(line) for line in list_examples(read_help(""))]
    assert "lab site" in parsed
    assert None not in parsed


def test_commands_of_the_first_screen_and_the_tutorials_open_with_examples(commands, read_help):
    names = {name for section in main.EVERYDAY.values() for name in section}
    for page in DOCS.glob("tutorial*.md"):
        for first, second in re.findall(r"(?:\$ |`)gitops-ctl ([a-z-]+)( [a-z-]+)?", page.read_text()):
            names |= {first, first + second} & commands.keys()
    assert "forge connect" in names

    for name in names:
        _usage, _purpose, opening, *_ = read_help(name).split("\n\n")
        assert len(list_examples(opening)) in (1, 2), name


def test_help_has_one_line_for_the_cluster_and_at_most_eight_further_options(commands, read_help):
    for name, command in commands.items():
        lines = list_options(read_help(name))
        shown = set().union(*lines)
        cluster = [flags for flags in lines if flags & CLUSTER_FLAGS]
        required = {item.opts[0] for item in command.params if isinstance(item, click.Option) and item.required}

        assert len(cluster) <= 1, name
        assert len([flags for flags in lines if not flags & (CLUSTER_FLAGS | HELP_FLAGS)]) <= 8, name
        assert {*EVERYDAY_OPTIONS.get(name, "").split(), *required, *HELP_FLAGS} <= shown, name
    assert EVERYDAY_OPTIONS.keys() <= commands.keys()


def test_help_all_has_a_line_for_each_option(commands, read_help):
    for name, command in commands.items():
        owner = commands[f"{name} {command.default}"] if isinstance(command, DefaultGroup) else command
        options = [item for item in owner.params if isinstance(item, click.Option) and not item.hidden]
        expected = [{*option.opts, *option.secondary_opts} for option in options]

        assert list_options(read_help(name, "--help-all")) == [*expected, {"-h", "--help"}], name


def test_plan_shows_the_options_that_it_takes_without_a_command(read_help):
    options = list_options(read_help("plan"))
    assert {"--enforce"} in options
    assert options == list_options(read_help("plan commit"))
