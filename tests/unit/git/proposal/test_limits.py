"""A Proposal for a forbidden or oversized file pushes nothing and reports why."""

import pytest

from gitops_ctl.core.repository.remote.transport import FetchRequest, FetchResult
from tests.support.git.proposal.controller import Tenant
from tests.support.git.proposal.harness import TEXT, VALUES
from tests.support.waiting import until


def link(lab: Tenant, path: str, target: str) -> None:
    """Commit a symlink in place of `path`."""
    person = lab.remote.person
    lab.remote.commit(delete=[VALUES])
    place = person.path / path
    place.parent.mkdir(parents=True, exist_ok=True)
    place.symlink_to(target)
    lab.remote.commit()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("path", "target"),
    [
        (VALUES, "/etc/passwd"),
        (VALUES, "other.yaml"),
        ("clusters/site-1", "../elsewhere"),
    ],
    ids=["out of the repository", "inside of it", "on the way"],
)
async def test_a_symlink_is_never_followed(lab: Tenant, path: str, target: str):
    lab.remote.commit({"elsewhere/cilium.yaml": TEXT, "clusters/site-1/other.yaml": TEXT})
    if path != VALUES:
        lab.remote.commit(delete=["clusters/site-1/other.yaml"])
    link(lab, path, target)
    await lab.ask()
    tree = await lab.until_reason("DocumentInvalid")
    message = (await lab.ready())["message"]
    assert tree["status"]["phase"] == "Pending"
    assert message.startswith(f"{path}: expected a file, but found a symlink, submodule or directory")
    assert f"manually: in {VALUES} /kubeProxyReplacement set true" in message
    assert lab.git.pushes == []
    assert lab.forge.pulls == {}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "expected"),
    [({}, (500 * 2**20, 60.0)), ({"limits": {"bytes": 2**20}, "timeout": "10m"}, (2**20, 120.0))],
)
async def test_a_fetch_of_a_proposal_has_its_own_limits(
    lab: Tenant, monkeypatch: pytest.MonkeyPatch, spec: dict[str, object], expected: tuple[int, float]
):
    seen: list[tuple[int, float]] = []
    fetch = lab.git.fetch

    async def watched(request: FetchRequest) -> FetchResult:
        seen.append((request.limits.bytes, request.limits.timeout_s))
        return await fetch(request)

    monkeypatch.setattr(lab.git, "fetch", watched)
    await lab.admin.patch_merge(lab.path("gitsources", "network"), {"spec": spec})
    await lab.ask()
    await lab.until_reason("Open")
    lab.wake()
    await until(lambda: seen[-1] == expected, what=f"a fetch within {expected}")


async def test_a_file_above_one_mebibyte_is_not_read(lab: Tenant):
    lab.remote.commit({VALUES: TEXT + "#" * 2**20})
    await lab.ask()
    tree = await lab.until_reason("FetchTooLarge")
    assert tree["status"]["phase"] == "Pending"
    assert f"{VALUES}: the file is larger than 1048576 bytes" in (await lab.ready())["message"]
    assert lab.git.pushes == []
    lab.remote.commit({VALUES: TEXT})
    lab.wake()
    await lab.until_reason("Open")
