"""`gitops-ctl commit` tells a new secret from one that Git has by its whole value."""

import pytest

from gitops_ctl.core.codes import ErrorCode

pytestmark = pytest.mark.ci

FILE = "nac/data/new.yaml"
DEVICE = "iosxe:\n  devices:\n    - name: sw3\n"
IN_BRACES = DEVICE + "      configuration:\n        system: {hostname: one, enable_password: VALUE}\n"
ON_A_LINE = DEVICE + "      configuration:\n        system:\n          enable_password: VALUE\n"
VARIABLE = (
    DEVICE + '      variables: {word: VALUE}\n      configuration:\n        system: {enable_password: "${word}"}\n'
)
CLI = (
    DEVICE + "      templates: [users]\n  templates:\n    - name: users\n      type: cli\n      content: |\n"
    "        username first secret tulip\n        VALUE\n"
)
BLOCK = ">-\n            "


@pytest.fixture(autouse=True)
def isolate(monkeypatch, tmp_path):
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", "/dev/null")
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))


@pytest.mark.parametrize(
    ("layout", "old", "new", "is_refused"),
    [
        pytest.param(IN_BRACES, "tulip", "cisco", True, id="a word of the resolved file", marks=pytest.mark.quick),
        pytest.param(IN_BRACES, "tulip", "sw3", True, id="the value of another key"),
        pytest.param(IN_BRACES, "tulip", "tul", True, id="a part of the old one"),
        pytest.param(IN_BRACES, '"a,tulip"', '"a,rose"', True, id="a comma in quotes"),
        pytest.param(ON_A_LINE, "a,tulip", "a,rose", True, id="a comma"),
        pytest.param(ON_A_LINE, BLOCK + "tulip", BLOCK + "rose", True, id="a block"),
        pytest.param(CLI, "exit", "username second secret rose", True, id="a second one in a CLI block"),
        pytest.param(CLI, "exit", "ip routing", False, id="another command of a CLI block"),
        pytest.param(VARIABLE, "tulip", "rose", True, id="a variable"),
        pytest.param(ON_A_LINE, "tulip", "tulip  # to be rotated\n          ip_routing: true", False, id="a comment"),
        pytest.param(ON_A_LINE, "tulip", '"tulip"\n          ip_routing: true', False, id="quotes"),
        pytest.param(
            ON_A_LINE, BLOCK + "tulip", BLOCK + "tulip\n          ip_routing: true", False, id="after a block"
        ),
        pytest.param(VARIABLE, "tulip", "tulip, other: 1", False, id="another variable"),
    ],
)
def test_a_secret_is_new_if_its_value_is(checkout, layout, old, new, is_refused):
    checkout.write({FILE: layout.replace("VALUE", old)})
    checkout.resolve()
    checkout.commit()

    checkout.write({FILE: layout.replace("VALUE", new)})
    result = checkout.run("plan")

    assert (result.code == 1, result.code == 1 and ErrorCode.PLAIN_SECRET.label in result.err) == (is_refused,) * 2
