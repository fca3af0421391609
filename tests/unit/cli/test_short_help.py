"""The commands with many options list only the everyday ones for `--help`."""

import re

import click
import pytest

from gitops_ctl.cli import main


@pytest.mark.parametrize("name", ["onboard", "upgrade", "up"])
def test_help_has_about_eight_options_and_help_all_has_each(name, capsys):
    def list_options(flag):
        assert main.run([name, flag]) == 0
        return re.findall(r"(?m)^  (-[\w-]+)", capsys.readouterr().out.partition("Options:")[2])

    command = main.cli.get_command(click.Context(main.cli), name)
    options = [item for item in command.params if isinstance(item, click.Option) and not item.hidden]

    assert len(list_options("--help")) == len(command.everyday) + len(["--help", "--help-all"]) <= 10
    assert len(list_options("--help-all")) == len(options) + len(["--help"])
