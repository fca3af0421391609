"""`gitops-ctl migrate` as a user runs it: its files, its exit code, and `check` afterwards."""

import pytest

from tests.support.runner.cli import run_cli
from tests.support.sync.migrate.checkouts import (
    MigrateHarness,
    build_application,
    build_config_map,
    build_kustomization,
    build_release,
)

pytestmark = pytest.mark.ci

SYNC = "gitops-ctl/lab/apps.yaml"


@pytest.fixture
def checkout(harness: MigrateHarness) -> MigrateHarness:
    harness.write(
        {
            "clusters/lab/apps.yaml": [
                build_kustomization("apps", "apps", targetNamespace="shop", wait=True),
                build_kustomization("later", "later", dependsOn=[{"name": "apps"}]),
            ],
            "clusters/other/apps.yaml": build_kustomization("apps", "apps"),
            "apps/kustomization.yaml": {"resources": ["map.yaml", "release.yaml"]},
            "apps/map.yaml": build_config_map("map"),
            "apps/release.yaml": build_release(),
            "later/map.yaml": build_config_map("later"),
            "argo/plain.yaml": build_application("plain", {"path": "plain"}),
            "plain/map.yaml": build_config_map("plain"),
            "docs/mkdocs.yml": "site_name: not a manifest\n",
        }
    )
    return harness


def read_all(harness: MigrateHarness) -> dict[str, bytes]:
    return {str(file): file.read_bytes() for file in harness.root.rglob("*") if file.is_file()}


async def test_the_result_passes_check_and_no_existing_file_changes(checkout: MigrateHarness) -> None:
    before = read_all(checkout)
    dry = await run_cli("migrate", "--offline", "--dry-run", "-o", "json", cwd=checkout.root)
    assert (dry.code, read_all(checkout)) == (0, before)

    done = await run_cli("migrate", "--offline", cwd=checkout.root)

    assert done.code == 0, done.err
    written = {str(checkout.root / item["path"]): item["content"].encode() for item in dry.json["files"]}
    assert read_all(checkout) == before | written
    assert all(step in done.out for cluster in dry.json["clusters"] for step in cluster["steps"])
    checked = await run_cli("check", cwd=checkout.root)
    assert checked.code == 0, checked.out + checked.err


async def test_a_file_of_the_user_changes_only_with_force(checkout: MigrateHarness) -> None:
    checkout.migrate(offline=True)
    generated = (checkout.root / SYNC).read_text()
    checkout.write({SYNC: f"{generated}  suspend: true\n", ".gitops-ctlignore": "# mine\ndocs/\n"})
    before = read_all(checkout)

    done = await run_cli("migrate", "--offline", "-o", "json", cwd=checkout.root)

    kept = {item["path"] for item in done.json["files"] if item["action"] == "kept"}
    assert (done.code, kept, read_all(checkout)) == (1, {SYNC, ".gitops-ctlignore"}, before)
    checkout.migrate(offline=True, force=True)
    assert (checkout.root / SYNC).read_text() == generated
    assert (checkout.root / ".gitops-ctlignore").read_text().splitlines()[:3] == ["# mine", "docs/", "/apps/"]


@pytest.mark.parametrize("arguments", [(), ("missing",), ("--into", "../out"), ("-n", "Not_A_Name")])
async def test_bad_input_is_refused_and_writes_nothing(harness: MigrateHarness, arguments: tuple[str, ...]) -> None:
    done = await run_cli("migrate", "--offline", *arguments, cwd=harness.root)
    assert (done.code, "GC9" in done.err, read_all(harness)) == (1, True, {})
