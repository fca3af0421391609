"""Compares one configuration with its device, and prepares the write. Long work runs off the event loop."""

import asyncio
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import Executor
from dataclasses import dataclass, replace

import msgspec

from gitops_ctl.api.cisco.iosxe_config_status import (
    MAX_BLOCKERS,
    MAX_OWNERSHIP_LENGTH,
    ChangeCounts,
    ConsentType,
    PlanBlocker,
    PublishedPlan,
)
from gitops_ctl.core.canonical import canonical_json, digest, digest_bytes
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.redact import redact_text
from gitops_ctl.devices.config.driver import build_profile, load_driver
from gitops_ctl.devices.config.model import digest_write
from gitops_ctl.devices.config.objects import list_signed_entries
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.removals import list_done, list_due, render_removals
from gitops_ctl.devices.config.worker.change_steps import PlanSteps, ReversePlanner, UndoSteps
from gitops_ctl.devices.config.worker.comparison import DeviceComparison, is_incomparable, risks_access
from gitops_ctl.devices.config.worker.decision import find_write_blocker
from gitops_ctl.devices.config.worker.lockouts import ManagementRead, list_plan_risks
from gitops_ctl.devices.config.worker.model import ConfigBlocked, PlannedConfig, build_blocker, limit_notes
from gitops_ctl.devices.config.worker.plan_summary import is_written, summarize_plan
from gitops_ctl.devices.config.worker.secret_refs import SecretValues
from gitops_ctl.devices.config.worker.secret_values import (
    TrackedValues,
    compare_values,
    list_new_values,
    replaces_failed_value,
)
from gitops_ctl.devices.config.worker.short_work import run_by_size
from gitops_ctl.devices.config.worker.state import RENDERED_BRANCHES, LastResult, PlanMemo, PlanSummary
from gitops_ctl.devices.config.worker.status import list_unsent_blocks
from gitops_ctl.devices.config.worker.transaction.model import PreparedChange, RunningConfig
from gitops_ctl.devices.config.worker.undeclared import DeclaredPaths, find_declared, list_undeclared
from gitops_ctl.devices.config.worker.undo import UndoRecord
from gitops_ctl.devices.config.worker.value_names import is_accepted
from gitops_ctl.devices.drivers.base import LockoutFinder
from gitops_ctl.devices.drivers.lockouts import describe_lockout
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.drivers.section_parser import SectionParser
from gitops_ctl.devices.yang.lists.foreign import ListPolicy, plan_foreign_entries
from gitops_ctl.devices.yang.lists.given_up import note_given_up, retry_all, retry_changed_lists
from gitops_ctl.devices.yang.partial.losses import guard_plan
from gitops_ctl.devices.yang.plan.changes import hide_referenced, hide_referenced_keys
from gitops_ctl.devices.yang.plan.community_claims import claim_communities, select_former_claims
from gitops_ctl.devices.yang.plan.diff import settle_ownership
from gitops_ctl.devices.yang.plan.former_nodes import list_absent_nodes
from gitops_ctl.devices.yang.plan.model import Change, ConfigPlan
from gitops_ctl.devices.yang.plan.ownership import (
    NodePath,
    Ownership,
    encode_ownership,
    release_keys,
)
from gitops_ctl.devices.yang.plan.release_change import move_ownership
from gitops_ctl.devices.yang.plan.removals import (
    add_claims,
    claim_earlier,
    drop_claims,
    include_earlier,
    plan_with_claims,
)
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.sections import SectionDigests
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig


class InvalidSpec(Exception):
    """The configuration cannot be planned. The message has the location and no secret."""


@dataclass(frozen=True, slots=True, repr=False)
class PreparedWrite:
    """A plan that was made under the device's lock. `pending_ownership` is to be recorded before `change` is sent."""

    comparison: DeviceComparison
    steps: PlanSteps
    change: PreparedChange
    pending_ownership: str


class ConfigPlanner:
    """Compares one generation of a configuration with its device, and prepares the write. Call `render` first.

    It uses one set of secret values. With the `memo` of an earlier planner, YANG trees are built only once they are
    needed, and `mask` learns their secrets then.
    """

    def __init__(
        self,
        store: PlannedConfig,
        secrets: SecretValues,
        *,
        mask_key: bytes,
        executor: Executor,
        memo: PlanMemo | None = None,
        known_secrets: Iterable[str] = (),
    ) -> None:
        self._store = store
        self._secrets = secrets.values
        self._removals = [removal.to_dict() for removal in store.spec.removals or ()]
        self.unread_secrets = secrets.unread
        self._executor = executor
        self._memo = memo or PlanMemo()
        self._desired: DesiredConfig | None = None
        self._last_plan: LastResult[ConfigPlan] = LastResult()
        self._last_tree: LastResult[ConfigNode] = LastResult()
        self._last_ownership: LastResult[Ownership] = LastResult()
        self._last_digest: LastResult[str] = LastResult()
        self._last_encoded: LastResult[str] = LastResult()
        self._driver = load_driver(store.driver)
        self._profile = build_profile(store.driver)
        self.mask_key = mask_key
        self.mask = SecretMask(mask_key)
        self._section_digests = SectionDigests()
        self._parser = SectionParser(self._driver, self.mask, self._section_digests)
        self.secrets_version = self.mask.fingerprint(canonical_json(secrets.values).decode())
        self.secrets_state = (self.secrets_version, secrets.unread)
        spec = (store.uid, store.generation, store.inline, self.secrets_version, sorted(secrets.unread))
        encoded_spec = msgspec.json.encode(spec)
        self._spec_digest = digest_bytes(encoded_spec)
        self._spec_bytes = len(encoded_spec) + len(msgspec.json.encode(self._removals))
        self._largest_read_bytes = 0
        self.mask.add_referenced((*secrets.values.values(), *known_secrets))

    async def render(self, profile: DeviceProfile) -> Payload:
        """Render the configuration for a release and platform, and return the filter for reading it from the device.

        The filter covers what the spec declares or removes, and what the object owns from earlier writes.

        Raises:
            InvalidSpec: the mapping tables refuse the configuration, or the stored ownership is unreadable.
        """
        if profile != self._profile:
            self._profile = profile
            self._desired = None
        inputs = self._digest_inputs()
        if (known := self._memo.filter.find(inputs)) is not None:
            return self._driver.decode(known)
        try:
            subtree = await self._run_in_thread(self._build_filter)  # it may have to load mapping tables
        except Refused as error:
            text = f"{error.subject}: {error.message}; {error.hint}".removeprefix(": ")
            raise InvalidSpec(redact_text(text, known=tuple(self._secrets.values()))) from None
        self._memo.filter.keep(inputs, self._driver.encode(subtree))
        return subtree

    def _build_filter(self) -> Payload:
        desired = self._render()
        owned = self._read_ownership()
        claimed = add_claims(include_earlier(owned, self._render_due(owned)), Ownership(owned.claims))
        return self._driver.build_filter(desired, claimed, self._profile)

    async def claim_communities(self) -> str:
        """Return `status.ownership` with claims on the declared SNMP communities, or "" if it needs no more."""

        def claim() -> str:
            owned = self._read_ownership()
            claimed = claim_communities(self._render(), owned)
            return "" if claimed.claims == owned.claims else self._encode_within_limit(claimed)

        return await self._run(claim)

    @property
    def root_name(self) -> str:
        """The name of the uppermost node in the paths of the device's errors."""
        return self._profile.schema.name

    async def move_ownership(self, old: DeviceProfile) -> str:
        """Return `status.ownership` converted from the YANG models of `old` to those of the profile rendered last.

        Raises ConfigBlocked while a Secret is unusable.
        """
        if blocker := next(iter(self.unread_secrets.values()), None):
            # An entry that a Secret names is found in the record only by that name.
            raise ConfigBlocked(blocker.reason, blocker.message)
        # The conversion changes records in place, so it gets its own.
        stored = self._profile.dialect.read_ownership(self._store.status.ownership or "")
        return await self._run_in_thread(lambda: self._encode_within_limit(move_ownership(stored, old, self._render())))

    async def compare(self, observation: RunningConfig, *, is_locked: bool = False) -> DeviceComparison:
        """Compare a read of the device with the spec, and return the changes and CLI blocks to send.

        The cached plan for an equal read is reused. But a read under the device's lock (`is_locked`) leads to a write,
        so it is always planned anew, and the cached plan counts only if it agrees.
        """
        store = self._store
        inputs = self._digest_read(observation.payload)
        plan = self._memo.find_summary(inputs)
        if plan and is_locked and plan.digest != await self._run(lambda: self._plan_read(observation.payload).digest):
            plan = None
        if plan is None:
            plan = await self._run(lambda: self._summarize(self._plan_read(observation.payload)))
            self._memo.keep_summary(inputs, plan)
        changes = tuple(change for change in plan.changes if not change.is_unchanged_type)
        cli = list_unsent_blocks(store.spec.cli, store.status.cli)
        blocks = [[block.id, block.content] for block in cli]
        unverified = tuple(item for item in plan.unverified if not is_accepted(item, store.spec.accept_unverified))
        plan_digest = digest_write(store.uid, store.generation, plan.digest, blocks=blocks)
        return DeviceComparison(observation, plan, changes, cli, plan_digest, unverified)

    def hide_secrets(self, comparison: DeviceComparison) -> DeviceComparison:
        """Return a comparison for status, without the values of Secrets that the device has in other keys."""

        def hide(changes: Iterable[Change]) -> tuple[Change, ...]:
            return tuple(hide_referenced(change, self.mask) for change in changes)

        plan = msgspec.structs.replace(
            comparison.plan,
            retained=tuple(hide_referenced_keys(path, self.mask) for path in comparison.plan.retained),
            rewritten=hide(comparison.plan.rewritten),
            held=tuple(replace(entry, changes=hide(entry.changes)) for entry in comparison.plan.held),
            resends=[(cause, hide_referenced(change, self.mask)) for cause, change in comparison.plan.resends],
        )
        return replace(comparison, plan=plan, changes=hide(comparison.changes), unverified=hide(comparison.unverified))

    async def may_risk_access(self, comparison: DeviceComparison) -> bool:
        """Return True if the change has no rollback or may concern a login, so that its management must be checked."""
        if comparison.lacks_rollback or any(map(self._driver.is_login_change, comparison.changes)):
            return True
        return await self._may_lock_out(comparison)

    async def _may_lock_out(self, comparison: DeviceComparison) -> bool:
        """Return True if a plan changes what people's logins may use, unless it only restores what Git had applied."""
        driver = self._driver
        if not isinstance(driver, LockoutFinder) or not any(map(driver.may_lock_out, comparison.changes)):
            return False
        status = self._store.status
        has_same_secrets = status.outcome is not None and status.outcome.secrets_version == self.secrets_version
        is_repair = has_same_secrets and status.last_applied_hash == await self.hash_spec()
        return not is_repair

    def _list_lockout_risks(self, comparison: DeviceComparison, management: ManagementRead) -> list[str]:
        assert isinstance(self._driver, LockoutFinder)
        plan = self._plan_read(comparison.observation.payload)
        running = self._driver.parse(management.running, self.mask, self._profile)
        return list_plan_risks(self._driver, plan, running, self._profile, management.address)

    async def publish(self, comparison: DeviceComparison, management: ManagementRead | None) -> PublishedPlan:
        """Build `status.plan` from a comparison: its counts, the consents that it needs, and its blockers.

        Pass `management` if `may_risk_access`.

        Raises:
            InvalidSpec: status cannot hold the record of what the plan would own.
        """
        plan = comparison.plan

        # Only a write stores the record. Fail before the device is locked, or each check would clear the failure.
        if plan.changes and self._store.spec.drift_policy == "revert":
            _require_within_limit(plan.pending_length)

        notes = plan.notes
        lockout_risks: list[str] = []
        if management is not None and await self._may_lock_out(comparison):
            lockout_risks = await self._run_in_thread(lambda: self._list_lockout_risks(comparison, management))
        if lockout_risks:
            notes = limit_notes([self.mask.redact_referenced(describe_lockout(lockout_risks)), *notes])

        # A person must sign for a plan that removes much or a secret, or that may cut people or the worker off from the device.
        consents: list[ConsentType] = ["MassRemoval"] if plan.is_mass_removal else []
        needs_consent = bool(lockout_risks or plan.lost_secrets)
        if management is not None and not needs_consent:
            needs_consent = await self._run(lambda: risks_access(comparison, management.path))
        if needs_consent:
            consents.append("ManagementChange")

        # A save that is still due from the last write is a write too, so the plan announces it even without changes.
        has_write = comparison.changes or comparison.cli or self._store.status.unsaved
        return PublishedPlan(
            generation=self._store.generation,
            digest=comparison.digest,
            counts=ChangeCounts(
                **Counter[str](change.operation for change in comparison.changes), cli=len(comparison.cli)
            ),
            owned_entries=plan.owned_entries,
            removed_entries=plan.removed_entries,
            restored=sum(change.restores for change in comparison.changes) or None,
            consents_needed=tuple(consents),
            harmless=self._is_harmless(comparison) or None,
            saves_startup=bool(has_write and self._store.spec.write_startup and self._profile.dialect.has_startup)
            or None,
            new_secrets=(list_new_values(self.compare_secret_values()) or None) if comparison.changes else None,
            blockers=self._list_blockers(comparison)[:MAX_BLOCKERS] or None,
            notes=notes or None,
        )

    def compare_secret_values(self) -> TrackedValues:
        """Return `status.secretValues` for the values that this planner uses."""
        store = self._store
        return compare_values(
            store.status,
            store.spec.secret_refs,
            self._secrets,
            self.mask,
            generation=store.generation,
            secrets_version=self.secrets_version,
        )

    async def replaces_failed_secret(self) -> bool:
        """Return True if a write failed with a secret that has another value now. A failed commit needs a person."""
        is_replaced = replaces_failed_value(self.compare_secret_values())
        return is_replaced and self._store.status.last_applied_hash == await self.hash_spec()

    def _is_harmless(self, comparison: DeviceComparison) -> bool:
        changes = comparison.changes
        return bool(changes) and not comparison.cli and self._driver.assess_impact(changes).is_harmless

    def _list_blockers(self, comparison: DeviceComparison) -> tuple[PlanBlocker, ...]:
        """Return what keeps the plan from being written, whatever the grant says."""
        grant = self._store.status.grant
        blockers = [*self.unread_secrets.values(), *(build_blocker(*found) for found in comparison.plan.blockers)]
        if comparison.cli and not self._profile.dialect.takes_cli:
            message = f"{self._profile.product} takes no CLI templates; move their commands into the data"
            blockers.append(build_blocker(TransactionReason.NOT_WRITABLE.value, message))
        elif comparison.lacks_rollback:
            is_allowed = grant is not None and grant.allow_unconfirmed_writes
            if blocker := find_write_blocker(comparison.mode, self._store.driver, allows_unconfirmed=is_allowed):
                blockers.append(blocker)
        return tuple({blocker.message: blocker for blocker in blockers}.values())

    async def prepare(self, comparison: DeviceComparison, *, is_repair: bool) -> PreparedWrite:
        """Turn a comparison under the device's lock into the change that the transaction sends."""
        accepted = self._store.spec.accept_unverified

        def prepare() -> PreparedWrite:
            plan = self._plan_read(comparison.observation.payload)
            steps = PlanSteps(
                self._driver, plan, self._profile, accepted=accepted, is_repair=is_repair, parse=self._parse
            )

            owned = self._release_moved_keys(self._read_ownership())
            pending = msgspec.structs.replace(
                steps.pending_ownership, removals=owned.removals, lists=owned.lists, claims=owned.claims
            )
            if plan.foreign or owned.claims or list_due(self._removals, owned):
                pending = steps.claim_temporary(drop_claims(pending, plan, owned))
            return PreparedWrite(comparison, steps, steps.prepare(comparison.cli), self._encode_within_limit(pending))

        return await self._run(prepare)

    async def prepare_undo(self, record: UndoRecord) -> UndoSteps:
        """Return the steps that undo a confirmed write. Its plan is made again from the record for that."""

        def prepare() -> UndoSteps:
            before = self._driver.decode(record.before) if record.before else None
            owned = self._release_moved_keys(self._profile.dialect.read_ownership(record.ownership))
            plan = self._plan(before, owned, record.reported_lists)
            return UndoSteps(self._driver, ReversePlanner(self._driver, plan, self._profile), before)

        return await self._run_in_thread(prepare)

    async def settle(self, steps: PlanSteps, payload: Payload | None) -> str:
        """Return the encoded record of the nodes that the object owns after a write, given that write's last read."""

        def settle() -> str:
            settled = self._mark_removals_done(steps.settle(payload), earlier=steps.previous_ownership)
            text = self._encode_within_limit(settled)
            self._last_ownership.keep(text, settled)  # the comparison after the write starts from it
            return text

        self._digest_payload(payload)  # notes the size of the read
        return await self._run(settle)

    async def retry_unverified(self, comparison: DeviceComparison) -> str:
        """Return the ownership record with which a plan sends the values again that did not come back."""
        accepted = self._store.spec.accept_unverified

        def retry() -> str:
            plan = self._plan_read(comparison.observation.payload)
            owned = retry_all(self._read_ownership(), plan, lambda change: is_accepted(change, accepted))
            return self._encode_ownership(owned)

        return await self._run(retry)

    async def adopt(self, plan: PlanSummary) -> str:
        """Return the ownership record to store for a device that already has the plan's configuration."""
        ownership = (self._store.status.ownership or "") if plan.adopted is None else plan.adopted
        _require_within_limit(len(ownership))
        return ownership

    async def list_undeclared(self, paths: Sequence[NodePath]) -> list[NodePath]:
        """Return the nodes that no comparison of any object covers."""
        inputs = (self._spec_digest, self._profile, keys := self._store.sibling_keys, paths)
        if (found := self._memo.undeclared.find(inputs)) is None:
            found = await self._run(lambda: list_undeclared(paths, self._render(), self._profile, keys, ()))
            self._memo.undeclared.keep(inputs, found)
        return found

    async def find_declared(self, whole: Payload | None, paths: set[NodePath], ownership: str | None) -> DeclaredPaths:
        """Tell which changed nodes of a whole read Git accounts for. `ownership` replaces the stored record."""
        owned = self._read_ownership() if ownership is None else self._profile.dialect.read_ownership(ownership)
        inputs = (whole, self._release_moved_keys(owned), self._store.status.reported_lists or ())
        return await self._run_in_thread(lambda: find_declared(paths, self._plan(*inputs), self._profile))

    async def list_absent(self, nodes: Sequence[str], whole: Payload | None) -> tuple[str, ...]:
        """Return those of `grant.formerNodes` that a whole read lacks."""
        return await self._run_in_thread(
            lambda: list_absent_nodes(nodes, self._driver.parse(whole, self.mask, self._profile))
        )

    async def hash_spec(self) -> str:
        """Return the digest of the spec's inline data, CLI blocks and removals, without the values of Secrets."""
        if (spec_hash := self._memo.spec_hash.find(self._spec_digest)) is None:
            blocks = [block.to_dict() for block in self._store.spec.cli]
            # A spec without removals keeps the digest that releases up to 0.3.0 stored.
            removals = [self._removals] if self._removals else []
            spec_hash = await self._run(lambda: digest([self._store.inline, blocks, *removals]))
            self._memo.spec_hash.keep(self._spec_digest, spec_hash)
        return spec_hash

    def has_desired_state(self, payload: Payload | None) -> bool:
        """Return True if a read shows the desired configuration, apart from secrets that cannot be compared.

        The recovery of an interrupted write uses this, because it has no plan to check against.
        """
        plan = self._plan(payload, self._read_ownership(), self._store.status.reported_lists or ())
        return all(map(is_incomparable, plan.changes))

    def _digest_inputs(self, *more: object) -> str:
        """Return a cache key: the digest of the spec, its secrets, the release, the stored ownership, and `more`."""
        inputs = (self._spec_digest, self._profile, self._store.status.ownership, more)
        return digest_bytes(msgspec.json.encode(inputs))

    def _digest_read(self, payload: Payload | None) -> str:
        """Return the cache key for the plan of a read: the digest of that read and of all other inputs of the plan."""
        store = self._store
        return self._digest_inputs(
            sorted(store.sibling_keys), store.status.reported_lists, self._digest_payload(payload)
        )

    def _digest_payload(self, payload: Payload | None) -> str:
        """Return the digest of a read, and note its size. The last one is kept, because several steps ask for it."""
        if (known := self._last_digest.find(payload)) is None:
            encoded = b"" if payload is None else self._driver.encode(payload)
            self._largest_read_bytes = max(self._largest_read_bytes, len(encoded))
            known = digest_bytes(encoded)
            self._last_digest.keep(payload, known)
        return known

    def _parse(self, payload: Payload | None) -> ConfigNode:
        """Return the tree of a read. The last one is kept, because the reads of one write are often the same."""
        inputs = (self._profile, self._digest_payload(payload))
        if (tree := self._last_tree.find(inputs)) is None:
            tree = self._parser.parse(payload, self._profile)
            self._last_tree.keep(inputs, tree)
        return tree

    def _render(self) -> DesiredConfig:
        self._desired = self._desired or render_configuration(
            self._store.inline,
            self._profile,
            secrets=self._secrets,
            secret_pointers=self.unread_secrets,
            mask=self.mask,
            branches=RENDERED_BRANCHES,
            digests=self._section_digests,
        )
        return self._desired

    def _plan_read(self, payload: Payload | None) -> ConfigPlan:
        """Return the plan for a read and the stored ownership. The last one is kept."""
        inputs = self._digest_read(payload)
        if (plan := self._last_plan.find(inputs)) is None:
            owned = self._release_moved_keys(self._read_ownership())
            plan = self._plan(payload, owned, self._store.status.reported_lists or ())
            plan = guard_plan(plan, self._profile.dialect.modes)
            self._last_plan.keep(inputs, plan)
        return plan

    def _release_moved_keys(self, ownership: Ownership) -> Ownership:
        """Return `ownership` without the top-level keys that moved to another object, so that they are not removed."""
        return release_keys(ownership, self._store.sibling_keys - self._store.inline.keys())

    def _summarize(self, plan: ConfigPlan) -> PlanSummary:
        summary = summarize_plan(
            plan,
            self._driver,
            self._profile,
            self.mask,
            secret_refs=self._store.spec.secret_refs,
            has_unread_secrets=bool(self.unread_secrets),
        )
        adopted = None
        if not is_written(plan):
            settled = msgspec.structs.replace(settle_ownership(plan, plan.observed), lists=dict(plan.lists))
            adopted = self._encode_ownership(self._mark_removals_done(settled, earlier=plan.previous_ownership))
        return msgspec.structs.replace(
            summary,
            overridden=tuple(self._render().overridden),
            pending_length=len(self._encode_ownership(plan.pending_ownership)) if plan.changes else 0,
            adopted=None if adopted == self._store.status.ownership else adopted,
        )

    def _read_ownership(self) -> Ownership:
        """Return the stored ownership record. Plans share it, so it must not be changed."""
        text = self._store.status.ownership or ""
        if (ownership := self._last_ownership.find(text)) is None:
            ownership = self._profile.dialect.read_ownership(text)
            self._last_ownership.keep(text, ownership)
        return ownership

    def _plan(self, payload: Payload | None, ownership: Ownership, reported_lists: Iterable[str]) -> ConfigPlan:
        return self._plan_tree(self._parse(payload), ownership, reported_lists)

    def _plan_tree(self, observed: ConfigNode, ownership: Ownership, reported_lists: Iterable[str]) -> ConfigPlan:
        desired = self._render()
        policy = self._build_list_policy(ownership, reported_lists)
        kinds = self._profile.dialect.modes.whole_lists
        ownership, given_up = retry_changed_lists(ownership, desired, observed, kinds, policy.signed)

        # What another object declares is never claimed.
        claims = add_claims(
            claim_earlier(self._render_due(ownership), observed), select_former_claims(desired, ownership)
        )
        plan = plan_with_claims(desired, observed, ownership, release_keys(claims, self._store.sibling_keys))

        plan = plan_foreign_entries(plan, desired, observed, self._profile, replace(policy, given_up=given_up))
        return replace(plan, lists=note_given_up(plan.lists, given_up))

    def _build_list_policy(self, ownership: Ownership, reported_lists: Iterable[str]) -> ListPolicy:
        store = self._store
        return ListPolicy(
            is_preview=store.spec.drift_policy == "report",
            reported=frozenset(reported_lists),
            signed=frozenset(list_signed_entries(list_due(self._removals, ownership))),
            cli="\n".join(block.content for block in store.spec.cli),
        )

    def _render_due(self, ownership: Ownership) -> list[DesiredConfig]:
        """Return the earlier data of the `spec.removals` that the device has not had yet; raises InvalidSpec."""
        due = list_due(self._removals, ownership)
        try:
            return render_removals(due, self._profile, build_profile(self._store.driver), self.mask)
        except InvalidConfiguration as error:
            raise InvalidSpec(f"spec.removals: {error.subject}: {error.message}; {error.hint}") from None

    def _mark_removals_done(self, settled: Ownership, *, earlier: Ownership) -> Ownership:
        """Return the record of a device that has this spec, so that it keeps a value which someone sets again."""
        return msgspec.structs.replace(settled, removals=list_done(earlier, self._removals))

    def _encode_ownership(self, ownership: Ownership) -> str:
        """Return the text of a record. The last one is kept, because a write encodes each of its records twice."""
        if (text := self._last_encoded.find(ownership)) is None:
            text = encode_ownership(ownership)
            self._last_encoded.keep(ownership, text)
        return text

    def _encode_within_limit(self, ownership: Ownership) -> str:
        text = self._encode_ownership(ownership)
        _require_within_limit(len(text))
        return text

    async def _run[T](self, work: Callable[[], T]) -> T:
        """Run work on the spec and the reads so far, in a thread unless they are small."""
        return await run_by_size(work, self._spec_bytes + self._largest_read_bytes, self._executor)

    async def _run_in_thread[T](self, work: Callable[[], T]) -> T:
        return await asyncio.get_running_loop().run_in_executor(self._executor, work)


def _require_within_limit(length: int) -> None:
    if length > MAX_OWNERSHIP_LENGTH:
        raise InvalidSpec(
            f"the record of what this object owns takes {length} bytes, and status holds {MAX_OWNERSHIP_LENGTH}; "
            "move some top-level keys to a second object"
        )
