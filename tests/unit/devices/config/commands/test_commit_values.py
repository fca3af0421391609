"""`gitops-ctl commit` stops at a new secret or a cut value, and not at one that Git has already."""

import pytest
import yaml

from gitops_ctl.core.codes import ErrorCode
from tests.support.devices.config.nac_checkout import build_config

SECRET = "apiVersion: v1\nkind: Secret\nmetadata: {{name: a, namespace: net}}\nstringData: {{key: {}}}\n"
DATA = """\
iosxe:
  devices:
    - name: sw3
      configuration:
        {}
"""
PASSWORD = DATA.format("system: {{hostname: one, enable_password: {}}}")
PORT = DATA.format("snmp_server:\n          location: {}")
CLI = """\
iosxe:
  templates: [{name: user, type: cli, content: username backup secret tulip}]
  devices: [{name: sw3, templates: [user]}]
"""
BY_HAND = yaml.safe_dump(
    build_config({"system": {"hostname": "one", "enable_password": "tulip"}}, name="sw9", device="sw9")
)


@pytest.fixture
def site(checkout, monkeypatch, tmp_path):
    for name, value in (("GIT_CONFIG_GLOBAL", "/dev/null"), ("KUBECONFIG", str(tmp_path / "none"))):
        monkeypatch.setenv(name, value)
    checkout.write(
        {"nac/data/new.yaml": DATA.format("system: {hostname: one}"), "site/secret.yaml": SECRET.format('""')}
    )
    checkout.resolve()
    checkout.commit()
    return checkout


@pytest.mark.parametrize(
    ("path", "text", "code"),
    [
        pytest.param("nac/data/new.yaml", PASSWORD.format("tulip"), ErrorCode.PLAIN_SECRET, marks=pytest.mark.quick),
        ("site/secret.yaml", SECRET.format("tulip"), ErrorCode.PLAIN_SECRET),
        ("site/secret.yaml", BY_HAND, ErrorCode.PLAIN_SECRET),
        ("nac/data/new.yaml", CLI, ErrorCode.PLAIN_SECRET),
        ("nac/data/new.yaml", PORT.format("Rack #12"), ErrorCode.VALUE_CUT),
        ("nac/data/new.yaml", PORT.format("&R lab"), ErrorCode.VALUE_CUT),
    ],
    ids=["a password", "a Secret", "a configuration by hand", "a CLI block", "a comment", "an anchor"],
)
@pytest.mark.ci
def test_a_new_one_is_refused_and_an_old_one_blocks_no_edit_of_its_file(site, path, text, code):
    site.write({path: text})
    for command in (("plan",), ("commit", "--yes")):
        refused = site.run(*command)
        assert (refused.code, code.label in refused.err, "nothing was committed" in refused.err) == (1, True, True)
        assert "tulip" not in refused.out + refused.err

    site.resolve()
    site.commit()
    site.write({path: "# moved down\n" + text.replace("one", "two")})
    assert site.run("plan").code == 2


@pytest.mark.parametrize("location", ["Hall #12", pytest.param("Rack #12", marks=pytest.mark.ci)])
def test_a_cut_value_is_refused_although_nac_resolve_has_written_it(site, location):
    site.write({"nac/data/new.yaml": PORT.format("Rack")})
    site.resolve()
    site.commit()

    site.write({"nac/data/new.yaml": PORT.format(location)})
    site.resolve()
    for command in (("plan",), ("commit", "--yes")):
        refused = site.run(*command)
        assert (refused.code, ErrorCode.VALUE_CUT.label in refused.err) == (1, True)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("path", "text"),
    [
        ("nac/data/new.yaml", PASSWORD.format("!env ENABLE")),
        ("nac/data/new.yaml", PORT.format('"Rack #12"')),
        ("nac/data/new.yaml", PORT.format("Rack  #12")),
        ("site/secret.yaml", SECRET.format('"${KEY}"')),
    ],
    ids=["a reference", "quotes", "two spaces", "a variable"],
)
def test_what_the_hints_say_is_accepted(site, path, text):
    site.write({path: text})
    assert site.run("plan").code == 2
