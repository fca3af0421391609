"""Hints after typos and wrong guesses on the command line."""

import json
from unittest.mock import AsyncMock, Mock

import pytest

from gitops_ctl.cli.commands.explain import _resolve_kind
from gitops_ctl.cli.commands.status import _print_details
from gitops_ctl.cli.kinds import SYNC, ObjectRef, suggest_existing_names
from gitops_ctl.cli.main import run
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.ids import GroupKind, ObjectId


def test_status_lists_the_cause_before_what_waits_for_it(capsys) -> None:
    held = [{"object": "A/a", "reason": "DependencyNotReady"}, {"object": "Namespace/b", "reason": "ApplyRefused"}]
    _print_details({"held": held})
    out = capsys.readouterr().out
    assert out.index("Namespace/b") < out.index("A/a")


SERVED = [GroupKind("", "ConfigMap"), GroupKind("", "Secret"), GroupKind("cisco.vk", "CiscoDevice")]


@pytest.mark.parametrize(("given", "meant"), [("configmap/n/a", "ConfigMap/n/a"), ("other/n/a", "other/n/a")])
def test_explain_takes_a_kind_in_any_case(given: str, meant: str) -> None:
    assert str(_resolve_kind(ObjectId.parse(given), SERVED)) == meant


def test_explain_takes_a_reason_and_lists_the_codes_that_share_one(capsys) -> None:
    assert run(["explain", "PathNotAuthorised"]) == 0
    assert "path-not-authorised" in capsys.readouterr().out
    assert run(["explain", "DependencyNotReady", "-o", "json"]) == 0
    assert [item["code"] for item in json.loads(capsys.readouterr().out)["items"]] == ["GC2009", "GC2105"]


@pytest.mark.parametrize(
    ("listed", "hint"),
    [
        (Mock(items=[{"metadata": {"name": "main"}}]), "available in team: main"),
        (Mock(items=[]), "team has no Sync"),
        (Forbidden("no list"), "as it was"),
    ],
)
async def test_a_mistyped_name_is_answered_with_those_that_exist(listed: object, hint: str) -> None:
    with pytest.raises(NotFound) as caught:
        async with suggest_existing_names(
            Mock(list_all=AsyncMock(side_effect=[listed])), ObjectRef(SYNC, "team", "mian")
        ):
            raise NotFound("not there", hint="as it was")
    assert caught.value.hint.startswith(hint)


def test_no_kubeconfig_says_how_to_get_access_and_not_how_to_start_a_cluster(tmp_path, monkeypatch, capsys) -> None:
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    assert run(["status"]) == 1
    shown = capsys.readouterr().err
    assert "gitops-ctl server grant NAME" in shown
    assert "`gitops-ctl up`" not in shown


def test_a_kind_that_only_one_group_has_needs_no_group():
    assert str(_resolve_kind(ObjectId.parse("ciscodevice/campus/a"), SERVED)) == "CiscoDevice.cisco.vk/campus/a"


@pytest.mark.parametrize(("alias", "kind"), [("gsync", "Sync"), ("gsrc", "GitSource"), ("repository", "GitSource")])
def test_explain_takes_the_names_that_other_commands_use_unless_a_served_kind_has_them(alias, kind):
    given = ObjectId.parse(f"{alias}/main")
    assert _resolve_kind(given, SERVED).group_kind == ("gitops-ctl.dev", kind)
    assert _resolve_kind(given, [GroupKind("example.net", alias.title())]).group == "example.net"
