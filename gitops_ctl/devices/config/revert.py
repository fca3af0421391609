"""Creates a Proposal, a pull request, to revert a commit that has broken the network.

It is kept as long as the commit's rollout is halted and a configuration with an undo check mode still has the commit.
Proposals are not watched here. They are listed once, and from then on this module knows those that it applies.
"""

import asyncio
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from typing import Final

import structlog

from gitops_ctl.api.cisco.iosxe_config_status import Grant, Halt
from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.proposal import Proposal
from gitops_ctl.api.names import FIELD_MANAGER_CONFIG
from gitops_ctl.api.view import view_as
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.cached import CachedConfig
from gitops_ctl.devices.config.dependencies import ConfigDependencies
from gitops_ctl.devices.config.plan.halts import CommitHalts
from gitops_ctl.git.forge.proposal_request import DesiredProposal, build_proposal, build_withdrawn
from gitops_ctl.kube.resources import DEVICE_CONFIGS, GIT_SOURCE, PROPOSAL

_PURPOSE: Final = "revert/"

log = structlog.get_logger(__name__)


class RevertProposer:
    """Keeps one revert Proposal for each commit that has broken the network, and withdraws those no longer needed."""

    def __init__(self, deps: ConfigDependencies) -> None:
        self._deps = deps
        self._client = deps.client
        self._refused: set[str] = set()
        self._proposals: dict[str, JsonObject] | None = None

    async def reconcile(self, configs: Mapping[NamespacedName, CachedConfig]) -> None:
        """Apply and withdraw revert Proposals to match the configurations. A GitopsError is logged, not raised.

        It is left to the next call, because no device write waits for a Proposal.
        """
        with _log_failure():
            if self._proposals is None:
                self._proposals = await self._list_proposals()
            await self._update(self._proposals, _find_harmful(configs.values()))

    async def _update(self, proposals: dict[str, JsonObject], harmful: Mapping[str, tuple[Halt, CachedConfig]]) -> None:
        """Withdraw the Proposals of commits that are no longer harmful, and apply the missing ones."""
        self._refused &= harmful.keys()
        for commit in proposals.keys() - harmful.keys():
            with _log_failure():
                await self._apply(build_withdrawn(proposals[commit]))
                del proposals[commit]

        for commit in harmful.keys() - proposals.keys():
            with _log_failure():
                if (proposal := await self._build(*harmful[commit])) is not None:
                    await self._apply(proposal)
                    proposals[commit] = proposal

    async def _list_proposals(self) -> dict[str, JsonObject]:
        """Return the Proposals that this class has applied before, by the commit that they revert."""
        listed = (await self._client.list_all(PROPOSAL.path(self._deps.namespace))).items
        own = {}
        for proposal in listed:
            spec = view_as(Proposal, proposal).spec
            if spec.revert and spec.reason == _PURPOSE + spec.revert[:12]:
                own[spec.revert] = proposal
        return own

    async def _build(self, halt: Halt, config: CachedConfig) -> JsonObject | None:
        """Return the Proposal that reverts a halted commit, or None if no such pull request can be opened.

        That is so without an owning Sync, a proposer or an accepted revision. It is also so if the trust policy does
        not let the proposer change the commit's files, which is reported once as an Event.
        """
        if (owner := config.marked.owner) is None:
            return None
        source = await self._client.find(GIT_SOURCE.path(owner.namespace, owner.source))
        settings = view_as(GitSource, source).spec.proposer
        proposer = settings.name if settings else ""
        revision = self._deps.revisions.get(NamespacedName(owner.namespace, owner.source))
        if not proposer or revision is None:
            return None

        commit = halt.commit
        key = config.state.key
        gvk = DEVICE_CONFIGS[config.state.kind].gvk
        subject = {"apiVersion": gvk.api_version, "kind": gvk.kind, "name": key.name, "uid": config.marked.uid}

        # The merge of such a pull request would be rejected, and would hold up the branch in the middle of an incident.
        if files := await asyncio.to_thread(self._deps.list_unproposable, revision, commit, proposer):
            if commit not in self._refused:
                note = (
                    f"the trust policy does not let {proposer} propose a change of {format_list(files)}; "
                    f"run `git revert {commit[:12]}`, or add these to its paths"
                )
                metadata = {"namespace": key.namespace, "name": key.name, "uid": config.marked.uid}
                self._deps.emit({**subject, "metadata": metadata}, "Warning", "RevertNotProposed", note)
            self._refused.add(commit)
            return None

        desired = DesiredProposal(
            namespace=owner.namespace,
            name=f"revert-{commit[:12]}",
            source=owner.source,
            subject={**subject, "namespace": key.namespace},
            purpose=_PURPOSE + commit[:12],
            reason=_describe(halt, config.state.grant),
            revert=commit,
        )
        return build_proposal(desired)

    async def _apply(self, proposal: JsonObject) -> None:
        path = PROPOSAL.path(*NamespacedName.from_object(proposal))
        await self._client.apply(path, proposal, manager=FIELD_MANAGER_CONFIG, force=True)


@contextmanager
def _log_failure() -> Iterator[None]:
    try:
        yield
    except GitopsError as error:
        log.warning("revert not reconciled", code=error.code.label, error=error.message)


def _find_harmful(configs: Collection[CachedConfig]) -> dict[str, tuple[Halt, CachedConfig]]:
    """Return, for each commit that is halted for breaking the network, its `Halt` and a configuration that has it.

    Only configurations whose `checks.mode` undoes a change count. The one on which it failed is preferred.
    """
    # Unlike the planner, this passes no new failures: a revert is proposed once the grants have the halt.
    halts = CommitHalts([config.state for config in configs], ()).find_harmful()

    found: dict[str, tuple[Halt, CachedConfig]] = {}
    for config in configs:
        grant = config.state.grant
        if grant is None or not (config.state.is_checked or grant.default_check_mode):
            continue
        halt = halts.get(grant.commit or "")
        if halt is not None and (halt.commit not in found or halt.config == str(config.state.key)):
            found[halt.commit] = halt, config
    return found


def _describe(halt: Halt, grant: Grant | None) -> str:
    text = (
        f"Revert {halt.commit[:12]}, which broke the network at {halt.config}\n"
        f"{halt.reason}: {halt.harm}\n"
        "The commit is halted, and Git still declares it. Merge this, or commit a fix for every device that has it.\n"
        "Such a fix, or a retry that succeeds, closes this pull request."
    )
    if grant is not None and grant.earlier_commits:
        earlier = " ".join(commit[:12] for commit in grant.earlier_commits)
        text += f"\nAlso on their way, and not reverted here: {earlier}. The cause may be there."
    return text
