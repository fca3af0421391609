"""The command line of `python -m tools.peers`, which must not start a build by mistake."""

import pytest

from tools.peers.__main__ import parse_arguments


@pytest.mark.parametrize(
    ("argv", "code"), [(["--help"], 0), (["--quik"], 2), (["--qu"], 2), (["kwok"], 2), (["--beside"], 2)]
)
def test_help_and_unknown_arguments_end_with_the_usage(argv, code, capsys):
    with pytest.raises(SystemExit) as ended:
        parse_arguments(argv)
    assert ended.value.code == code
    assert "--beside" in "".join(capsys.readouterr())


@pytest.mark.parametrize("quick", [[], ["--quick"]])
def test_all_that_follows_beside_belongs_to_the_command(quick):
    command = ["python", "-m", "pytest", "--help", "--quick", "-m", "not soak", "-n3", "--level=quick", "", "AREA="]
    arguments = parse_arguments([*quick, "--beside", *command])
    assert (arguments.quick, arguments.beside) == (bool(quick), command)
