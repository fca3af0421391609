"""`gitops-ctl diff` against a real API server and a running manager.

Covers work trees and commits, exit codes, and that the command writes nothing and shows no secret.
"""

import base64
from typing import Any

import pytest

from tests.support.cluster.control_plane import AuditLog, ControlPlaneHandle
from tests.support.cluster.controllers import RunningControllers, config_map, people, running_controllers  # noqa: F401
from tests.support.runner.cli import CommandResult, run_cli
from tests.support.trust.authorization import talos

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

HIDDEN = "correct-horse-battery"


class Diff:
    """Runs `diff` in the checkout of a tenant."""

    def __init__(self, harness: RunningControllers, plane: ControlPlaneHandle) -> None:
        self.harness = harness
        self._plane = plane

    async def __call__(self, *arguments: str) -> CommandResult:
        chosen = ("diff", "site", "-n", self.harness.namespace, *arguments)
        return await run_cli(*chosen, kubeconfig=self._plane.kubeconfig, cwd=self.harness.repo.path)

    async def actions(self, *arguments: str) -> dict[str, str]:
        """Return the action for each object by name."""
        done = await self("-o", "json", *arguments)
        assert done.err == ""
        return {item["object"].rpartition("/")[2]: item["action"] for item in done.json["items"]}


@pytest.fixture
def diff(harness: RunningControllers, control_plane: ControlPlaneHandle) -> Diff:
    return Diff(harness, control_plane)


def secret(name: str, value: str) -> str:
    data = base64.b64encode(value.encode()).decode()
    return (
        f"---\napiVersion: v1\nkind: Secret\nmetadata: {{name: {name}}}\ndata: {{password: {data}, same: c2FtZQ==}}\n"
    )


async def test_an_equal_checkout_ends_with_0_and_reports_it(harness: RunningControllers, diff: Diff) -> None:
    done = await diff()
    assert (done.code, done.err) == (0, "")
    assert done.out == f"ACTION   OBJECT   PLACE   REASON\n\n{harness.namespace}/site: 1 same\n"


async def test_a_work_tree_shows_what_would_be_made_changed_and_pruned_and_nothing_is_written(
    harness: RunningControllers, diff: Diff, audit_log: AuditLog
) -> None:
    await harness.until_applied(
        harness.push({"site/old.yaml": config_map("old"), "site/more.yaml": config_map("more")})
    )
    harness.repo.write("site/new.yaml", config_map("new"))
    harness.repo.write("site/base.yaml", config_map("base", "2"))
    (harness.repo.path / "site/old.yaml").unlink()
    audit_log.mark()

    done = await diff()

    name = f"ConfigMap/{harness.namespace}"
    assert done.code == 2, done.err
    assert done.out.splitlines()[1:] == [
        *_rows(
            ("create", f"{name}/new", "site/new.yaml:2"),
            ("change", f"{name}/base", "site/base.yaml:2"),
            ("prune", f"{name}/old", ""),
        ),
        "",
        f"{name}/base",
        "  /data/value: '1' -> '2'",
        "",
        *[line for line in done.out.splitlines() if line.startswith("set to prune: sha256:")],
        "",
        f"{harness.namespace}/site: 1 create, 1 change, 1 prune, 1 same",
    ]
    real = [entry for entry in audit_log.writes(user_agent="cli") if "dryRun=All" not in entry["requestURI"]]
    assert real == []
    assert await harness.config_map("base") == "1"
    assert (await diff("-o", "name")).out.splitlines() == [f"{name}/new", f"{name}/base", f"{name}/old"]


def _rows(*rows: tuple[str, str, str]) -> list[str]:
    widths = [max(len(row[i]) for row in (("ACTION", "OBJECT", "PLACE"), *rows)) for i in range(3)]
    return ["   ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip() for row in rows]


async def test_the_set_to_prune_is_the_one_that_the_sync_asks_a_consent_for(
    harness: RunningControllers, diff: Diff
) -> None:
    names = [f"n{number}" for number in range(8)]
    await harness.until_applied(harness.push({f"site/{name}.yaml": config_map(name) for name in names}))
    for name in names:
        (harness.repo.path / f"site/{name}.yaml").unlink()
    done = await diff("-o", "json")
    assert done.code == 1
    assert {item["action"] for item in done.json["items"]} == {"kept", "same"}
    digest = done.json["prune"]["digest"]
    assert digest in done.json["prune"]["blocked"]

    harness.push(delete=[f"site/{name}.yaml" for name in names])
    blocked = await harness.until_reason("PruneBlocked", sync="site")
    assert digest in blocked["message"]
    assert (await diff("--revision", "HEAD~1")).code == 0


async def test_drift_is_shown_where_the_sync_does_not_repair_it(harness: RunningControllers, diff: Diff) -> None:
    await harness.sync(drift="Report")
    await harness.set_config_map("base", "by hand")
    done = await diff()
    assert done.code == 2
    assert "  /data/value: 'by hand' -> '1'" in done.out.splitlines()


async def test_secret_values_are_never_shown_and_their_change_is(harness: RunningControllers, diff: Diff) -> None:
    await harness.until_applied(harness.push({"site/login.yaml": secret("login", HIDDEN)}))
    harness.repo.write("site/login.yaml", secret("login", "another-value-of-it"))
    done = await diff()
    assert done.code == 2
    assert "  /data/password: '[redacted]' -> '[redacted]'" in done.out.splitlines()
    texts = [done.out + done.err] + [(await diff("-o", form)).out for form in ("json", "yaml", "wide")]
    for value in (HIDDEN, "another-value-of-it"):
        for text in texts:
            assert value not in text
            assert base64.b64encode(value.encode()).decode() not in text


async def test_an_error_in_a_document_holds_its_object_and_the_prune(harness: RunningControllers, diff: Diff) -> None:
    await harness.until_applied(harness.push({"site/old.yaml": config_map("old")}))
    (harness.repo.path / "site/old.yaml").unlink()
    harness.repo.write("site/base.yaml", config_map("base").replace('"1"', "1"))
    done = await diff("-o", "json")
    assert done.code == 1
    result = {item["object"].rpartition("/")[2]: item for item in done.json["items"]}
    assert (result["base"]["action"], result["base"]["reason"]) == ("held", "DocumentInvalid")
    assert (result["base"]["file"], result["base"]["line"]) == ("site/base.yaml", 7)
    assert result["old"]["action"] == "kept"
    assert done.json["prune"]["blocked"] == "nothing is pruned while a document of the Sync has an error"


async def test_fields_of_others_and_immutable_fields_are_held(harness: RunningControllers, diff: Diff) -> None:
    path = f"/api/v1/namespaces/{harness.namespace}"
    await harness.admin.apply(
        f"{path}/configmaps/theirs",
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "theirs"}, "data": {"value": "0"}},
        manager="somebody",
    )
    fixed = config_map("fixed") + "immutable: true\n"
    await harness.until_applied(harness.push({"site/fixed.yaml": fixed}))
    harness.repo.write("site/fixed.yaml", fixed.replace('"1"', '"2"'))
    harness.repo.write("site/theirs.yaml", config_map("theirs"))
    done = await diff("-o", "json")
    result = {item["object"].rpartition("/")[2]: item for item in done.json["items"]}
    assert (result["theirs"]["action"], result["theirs"]["reason"]) == ("held", "FieldConflict")
    assert "somebody" in result["theirs"]["message"]
    assert result["fixed"]["reason"] == "RecreateRequired"
    uid = (await harness.admin.get(f"{path}/configmaps/fixed"))["metadata"]["uid"]  # type: ignore[index,call-overload]
    assert f"gitops-ctl.dev/recreate: {uid}" in result["fixed"]["message"]


async def test_an_object_that_moved_to_another_sync_of_the_source_is_not_pruned(
    harness: RunningControllers, diff: Diff
) -> None:
    await harness.sync("other", path="elsewhere")
    await harness.until_applied(
        harness.push({"site/moves.yaml": config_map("moves"), "elsewhere/a.yaml": config_map("a")})
    )
    (harness.repo.path / "site/moves.yaml").rename(harness.repo.path / "elsewhere/moves.yaml")
    shown = await diff("-o", "json")
    assert shown.json["prune"]["digest"] == ""
    assert [item["action"] for item in shown.json["items"] if item["object"].endswith("/moves")] in ([], ["kept"])
    harness.repo.write("site/a.yaml", config_map("a"))
    done = await diff("-o", "json")
    held = next(item for item in done.json["items"] if item["object"].endswith("/a"))
    assert (held["action"], held["reason"]) == ("held", "OwnedElsewhere")


async def test_new_namespaces_and_kinds_are_created_with_what_needs_them(
    harness: RunningControllers, diff: Diff
) -> None:
    fresh = f"{harness.namespace}-2"
    harness.repo.write(
        "site/fresh.yaml",
        f"apiVersion: v1\nkind: Namespace\nmetadata: {{name: {fresh}}}\n"
        f"---\napiVersion: v1\nkind: ConfigMap\nmetadata: {{name: inside, namespace: {fresh}}}\ndata: {{a: b}}\n"
        f"---\napiVersion: v1\nkind: ConfigMap\nmetadata: {{name: lost, namespace: {fresh}-3}}\ndata: {{a: b}}\n",
    )
    actions = await diff.actions()
    assert {name: actions[name] for name in (fresh, "inside", "lost")} == {
        fresh: "create",
        "inside": "create",
        "lost": "held",
    }


async def test_as_sync_asks_with_the_rights_of_the_account(
    harness: RunningControllers, diff: Diff, audit_log: AuditLog
) -> None:
    account = f"system:serviceaccount:{harness.namespace}:applier"
    harness.repo.write("site/new.yaml", config_map("new"))
    audit_log.mark()
    assert (await diff("--as-sync")).code == 2
    asked: list[Any] = audit_log.writes(user=account, user_agent="cli")
    assert sorted(entry["objectRef"]["name"] for entry in asked) == ["base", "new"]
    await harness.admin.delete(f"/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/{harness.namespace}")
    refused = await diff("--as-sync", "-o", "json")
    assert refused.code == 1
    assert {(item["action"], item["reason"]) for item in refused.json["items"]} == {("unknown", "Forbidden")}


async def test_what_cannot_be_compared_is_one_clear_error(harness: RunningControllers, diff: Diff) -> None:
    missing = await diff("--revision", "no-such-branch")
    assert (missing.code, missing.out) == (1, "")
    assert "commit 'no-such-branch' not found" in missing.err
    await harness.sync("other", path="elsewhere")
    plane = diff._plane
    several = await run_cli("diff", "-n", harness.namespace, kubeconfig=plane.kubeconfig, cwd=harness.repo.path)
    assert "the namespace has several Syncs: other, site" in several.err
    unknown = await run_cli("diff", "lab", "-n", harness.namespace, kubeconfig=plane.kubeconfig, cwd=harness.repo.path)
    assert "available: other, site" in unknown.err
    nowhere = await run_cli(
        "diff", "other", "-n", harness.namespace, kubeconfig=plane.kubeconfig, cwd=harness.repo.path
    )
    assert "directory elsewhere does not exist" in nowhere.err


async def test_a_switch_without_consent_is_held_in_the_words_of_the_sync(
    harness: RunningControllers, diff: Diff
) -> None:
    await harness.until_applied(harness.push({"site/one.yaml": talos("enabled")}))
    harness.repo.write("site/one.yaml", talos("replaced"))
    done = await diff("-o", "json")
    assert (done.code, done.err) == (1, "")
    (held,) = [item for item in done.json["items"] if item["action"] == "held"]
    assert held["reason"] == "ConsentMissing"
    assert "under metadata.annotations belongs ichor.maesh.dev/confirm-kube-proxy-switch: replaced" in held["message"]
    harness.repo.write("site/one.yaml", talos("replaced", "replaced"))
    assert (await diff.actions())["one"] == "change"
