"""The checks of `--tables`: write the rows of the mapping tables under the timer, read them back, and cancel.

A row is sent only if it creates something that the device does not have, so that a cancel has nothing to bring back.
After each commit, the whole configuration must be as it was found, or the checks stop.
"""

import secrets
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.access.netconf.client import NetconfRefused
from gitops_ctl.devices.config.worker.transaction.steps import DeviceBusy
from gitops_ctl.devices.config.worker.value_names import name_value
from gitops_ctl.devices.drivers.base import ConfigSession
from gitops_ctl.devices.drivers.model import DeviceSyncState, Payload
from gitops_ctl.devices.drivers.selftest import SelftestGuide
from gitops_ctl.devices.selftest import model
from gitops_ctl.devices.selftest.loopback import list_lines
from gitops_ctl.devices.selftest.model import Assumption, SelftestVerdict
from gitops_ctl.devices.selftest.rows.cases import generate_cases
from gitops_ctl.devices.selftest.rows.model import RowCase
from gitops_ctl.devices.selftest.rows.prerequisites import find_prerequisites, read_prerequisites
from gitops_ctl.devices.selftest.trials import TrialWriter
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.model import ConfigPlan, EditNode
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.plan.review import WriteReview
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration

MAX_REFUSALS: Final = 40
"""For each table. It takes several refused commits to find one refused row."""
_MAX_BATCH: Final = 64
_OPEN_BATCHES: Final = 4
_SAMPLE_NETWORKS: Final = ("192.0.2.", "203.0.113.", "2001:db8:")


@dataclass(slots=True)
class _TableFindings:
    """The outcome of testing one mapping table: counts of its rows, and the keys that were lost, changed or refused."""

    written: int = 0
    left_out: int = 0
    refusals: int = 0
    is_synced: bool = True
    rewritten: set[str] = field(default_factory=set)
    lost: set[str] = field(default_factory=set)
    refused: list[str] = field(default_factory=list)
    untried: int = 0


def list_tables(guide: SelftestGuide) -> list[str]:
    """Return the sorted top-level data keys of the mapping tables that `selftest --tables` writes test values for."""
    return sorted({key.partition(".")[0] for key in guide.tables} | {key for data in guide.samples for key in data})


class RowSelector:
    """Decides which test values of the mapping tables are safe to send, given the device's configuration. No I/O."""

    def __init__(self, writer: TrialWriter) -> None:
        device = self._device = writer.device
        self._guide = guide = writer.guide
        # The mask of the device would learn the generated secrets, and hide those words in the device's errors.
        self._mask = SecretMask(secrets.token_bytes(32))
        self._observed = device.driver.parse(writer.found, self._mask, device.profile)
        self._prerequisites = read_prerequisites(guide.prerequisites) if guide.prerequisites else {}
        address = device.endpoint.address
        username = device.endpoint.login.username
        self._management = device.driver.find_management_path(writer.found, address, username)
        text = "\n".join((address, *list_lines(device, writer.found))).lower()
        self._used_networks = [network for network in _SAMPLE_NETWORKS if network in text]

    def list_batches(self, table: str) -> tuple[list[list[RowCase]], int]:
        """Return a mapping table's safe test cases, grouped into commits, and the number of those left out."""
        profile = self._device.profile
        cases = generate_cases(table, partial(find_prerequisites, prerequisites=self._prerequisites), profile)
        batches: list[tuple[RowCase, list[RowCase]]] = []
        for case in cases:
            if not self._is_allowed(case) or self.plan(case) is None:
                continue
            for index in range(max(len(batches) - _OPEN_BATCHES, 0), len(batches)):
                combined, members = batches[index]
                merged = combined.merge(case) if len(members) < _MAX_BATCH else None
                if merged is not None and self.plan(merged) is not None:
                    batches[index] = merged, [*members, case]
                    break
            else:
                batches.append((case, [case]))
        samples = [
            RowCase(f"{table} sample", profile, {(table,): data[table]}, {(table,): False})
            for data in self._guide.samples
            if table in data
        ]
        groups = [*(members for _, members in batches), *([case] for case in samples if self.plan(case) is not None)]
        return groups, len(cases) + len(samples) - sum(map(len, groups))

    def plan(self, case: RowCase) -> ConfigPlan | None:
        """Return the plan that writes a case, or None if it is invalid, changes nothing, or is not safe to send."""
        data = case.build_configuration()
        driver = self._device.driver
        if self._takes_used_address(data):
            return None
        try:
            plan = compute_plan(
                render_configuration(data, self._device.profile, mask=self._mask), self._observed, Ownership()
            )
        except InvalidConfiguration:
            return None
        is_safe = all(
            change.operation == "create"
            and not (change.is_secret or change.is_redacted)
            and not (driver.is_login_change(change) or self._management.is_cut_by(change))
            for change in plan.changes
        )
        is_one_commit = driver.split_edit(plan.edit).is_last
        is_writable = not any(driver.list_unwritable(plan.edit, self._device.profile))
        return plan if plan.changes and is_safe and is_one_commit and is_writable and _only_adds(plan.edit) else None

    def _is_allowed(self, case: RowCase) -> bool:
        """Return True if a generated case has no problem, and the driver's selftest guide permits all of its keys."""
        listed = tuple(f"{table}." for table in self._guide.tables)
        return not case.problem and all(
            f"{key}.".startswith(listed) and not key.startswith(self._guide.left_out)
            for key in _list_keys(case.build_configuration())
        )

    def _takes_used_address(self, data: JsonObject) -> bool:
        text = str([data.get(key) for key in self._guide.routed]).lower()
        return any(network in text for network in self._used_networks)


def _list_keys(data: Any, path: str = "") -> Iterator[str]:
    if isinstance(data, list):
        yield from (key for item in data for key in _list_keys(item, path))
    elif isinstance(data, dict) and data:
        yield from (key for name, item in data.items() for key in _list_keys(item, f"{path}.{name}"))
    else:
        yield path[1:]


def _only_adds(edit: EditNode) -> bool:
    """Return True unless an edit reaches into a list entry that the device has, or displaces an existing node."""
    is_existing_entry = edit.observed is not None and bool(edit.observed.keys)
    return not is_existing_entry and not edit.displaced and all(map(_only_adds, edit.children))


class TableChecks:
    """Writes each mapping table's test values under the rollback timer, reads them back, cancels, and reports."""

    def __init__(self, writer: TrialWriter) -> None:
        self._writer = writer
        self._device = writer.device
        self._selector = RowSelector(writer)
        self._forces_sync = writer.device.has_sync

    async def run(self, tables: Sequence[str]) -> None:
        report = self._device.report
        table = tables[0]
        try:
            await self._writer.clear()
            for table in tables:
                self._device.progress.update(f"generating the rows of {table}")
                batches, left_out = self._selector.list_batches(table)
                findings = _TableFindings(left_out=left_out)
                for done, batch in enumerate(batches):
                    self._device.progress.update(f"writing the rows of {table}", done=done, total=len(batches))
                    await self._try_batch(batch, findings)
                self._report_table(table, findings)
        except (DeviceBusy, GitopsError) as error:
            why = error.message if isinstance(error, GitopsError) else str(error)
            report.add(model.TABLES, SelftestVerdict.FAILS, f"stopped at {table}: {why}")
            return
        others = sorted(set(self._device.profile.dialect.tables.keys) - set(tables))
        report.add(model.TABLES, SelftestVerdict.HOLDS, f"{len(others)} other tables were left out", others)

    async def _try_batch(self, batch: list[RowCase], findings: _TableFindings) -> None:
        """Commit a batch of test cases and count the outcome. A refused batch is halved to find the refused cases.

        After `MAX_REFUSALS` refusals for the table, the batch is only counted as not tried.
        """
        if findings.refusals >= MAX_REFUSALS:
            findings.untried += len(batch)
            return
        combined: RowCase | None = batch[0]
        for case in batch[1:]:
            combined = combined and combined.merge(case)
        plan = None if combined is None else self._selector.plan(combined)
        refusal = "they do not fit into one commit" if plan is None else await self._write(plan, findings)
        if not refusal:
            findings.written += len(batch)
        elif len(batch) == 1:
            findings.refused.append(f"{batch[0].name.partition(' ')[0]} is refused: {refusal}")
        else:
            await self._try_batch(batch[: len(batch) // 2], findings)
            await self._try_batch(batch[len(batch) // 2 :], findings)

    async def _write(self, plan: ConfigPlan, findings: _TableFindings) -> str:
        """Commit a plan under the timer, review the read-back, and cancel. Return the device's refusal, or ""."""
        writer = self._writer
        device = self._device
        refused = ""
        async with device.connect() as session:
            self._require_unchanged(await writer.lock(session), "someone else has changed the device")
            try:
                deadline_s = await writer.commit(
                    session, device.driver.build_edit(plan.edit), writer.timers.table_timer_s, has_marker=False
                )
            except NetconfRefused as refusal:
                if device.driver.is_busy_refusal(refusal):
                    raise
                findings.refusals = findings.refusals + 1
                refused = refusal.message
            else:
                await session.unlock()
                findings.is_synced &= await self._synchronize(session)
                after = await writer.read_all(session)
                if device.clock.boot_s() >= deadline_s:
                    raise Refused("the timer ended before the rows were read back")
                self._review_read(plan, after, findings)
        self._require_unchanged(await writer.clear(), "the cancel did not restore the device")
        return refused

    async def _synchronize(self, session: ConfigSession) -> bool:
        """Force a device sync, so that the device shows the rows as it keeps them.

        Return False if the device needs a sync, but completes none while the commit is pending.
        """

        async def is_done() -> bool:
            return await session.read_sync_state() is DeviceSyncState.DONE

        if self._forces_sync:
            self._forces_sync = False
            clock = self._device.clock
            timers = self._writer.timers
            with self._device.allow_refusal("sync"):
                await session.start_sync()
                await clock.sleep(timers.poll_s)
                self._forces_sync = await self._writer.wait_until(is_done, clock.boot_s() + timers.timer_s)
        return self._forces_sync or not self._device.has_sync

    def _require_unchanged(self, config: Payload, problem: str) -> None:
        if paths := self._device.driver.list_differences(self._writer.found, config):
            raise Refused(f"{problem} at {format_list(paths, limit=3)}")

    def _review_read(self, plan: ConfigPlan, after: Payload, findings: _TableFindings) -> None:
        """Compare the read-back with the plan, and add the lost and the rewritten values to `findings`.

        It uses the worker's review, which tells another form of a value from a lost one.
        """
        observed = self._device.parse(after)
        missing = compute_plan(plan.declared, observed, Ownership()).changes
        # A form that the driver knows is no change for the planner, so only the text shows it.
        shown = "".join(f"\n{line} " for line in list_lines(self._device, after))
        named = {change.steps[-1].partition("[")[0] for change in missing}
        for line in list_lines(self._device, self._device.driver.build_redacted(plan.declared)):
            if f"\n{line} " not in shown and named.isdisjoint(line.split()):
                findings.rewritten.add(line)
        if missing:
            review = WriteReview(plan, self._device.profile, lambda _change: False, is_repair=False)
            review.review(plan.observed, observed, is_locked=True, may_resend=False)
            lost = set(map(name_value, review.unverified))
            findings.lost |= lost
            findings.rewritten |= set(map(name_value, missing)) - lost

    def _report_table(self, table: str, findings: _TableFindings) -> None:
        lost = sorted(findings.lost)
        rewritten = sorted(findings.rewritten)
        parts = {
            f"{findings.written} rows written": findings.written,
            f"not shown: {format_list(lost, limit=2)}": lost,
            f"in another form: {format_list(rewritten, limit=2)}": rewritten,
            f"{len(findings.refused)} refused": findings.refused,
            f"{findings.untried} not tried after {MAX_REFUSALS} refusals": findings.untried,
            f"{findings.left_out} left out": findings.left_out,
            "read before the device's sync": not findings.is_synced,
        }
        verdict = SelftestVerdict.HOLDS if findings.written else SelftestVerdict.NOT_TRIED
        consequence = "the worker knows or learns these forms"
        if rewritten or findings.refused:
            verdict = SelftestVerdict.DIFFERS
        if findings.refused:
            consequence = "the device lacks these keys, or needs others beside them; see -o json"
        if lost:
            verdict = SelftestVerdict.FAILS
            consequence = "such a key is unverified; see spec.acceptUnverified"
        items = [*(f"{key} is not shown" for key in lost), *(f"{key} has another form" for key in rewritten)]
        seen = "; ".join(text for text, is_said in parts.items() if is_said) or "the release has no such rows"
        self._device.report.add(
            Assumption(f"table-{table}", f"Table {table}", consequence), verdict, seen, [*items, *findings.refused]
        )
