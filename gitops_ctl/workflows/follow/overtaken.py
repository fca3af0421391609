"""Decide whether later commits keep the change that a commit made to a device configuration. No I/O."""

from collections.abc import Iterable, Iterator, Mapping

from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec


def list_replaced(own: ChangedSpecs, later: ChangedSpecs) -> Iterator[DeclaredSpec]:
    """Yield the configurations in which the `later` changes remove or overwrite a part of a commit's `own` changes."""
    before = {spec.id: spec for spec in own.before}
    touched = {spec.id for spec in later.before}
    now = {spec.id: spec for spec in later.after}
    for spec in own.after:
        versions = map(_get_content, (before.get(spec.id), spec, now.get(spec.id)))
        if spec.id in touched and not keeps_change(*versions):
            yield spec


def keeps_change(before: object, after: object, now: object) -> bool:
    """Return True if `now` has everything in which `after` differs from `before`. None stands for an absent value."""
    if after in (before, now):
        return True
    if isinstance(after, Mapping) and isinstance(now, Mapping):
        old = before if isinstance(before, Mapping) else {}
        return all(keeps_change(old.get(key), after.get(key), now.get(key)) for key in {*old, *after})
    if not isinstance(after, list | tuple) or not isinstance(now, list | tuple):
        return False

    # The keys of a list are unknown here, so entries are matched by their values. A doubt counts against the change.
    entries = before if isinstance(before, list | tuple) else ()
    added = [entry for entry in after if entry not in entries]
    removed = [entry for entry in entries if entry not in after]
    has_added = all(_count_matches(entry, now) >= _count_matches(entry, after) for entry in added)
    has_removed = all(
        entry not in now and _count_matches(entry, now) <= _count_matches(entry, after) for entry in removed
    )
    return bool(added or removed) and has_added and has_removed


def _count_matches(entry: object, others: Iterable[object]) -> int:
    """Count the list entries that have all values of `entry`."""
    return sum(keeps_change(None, entry, other) for other in others)


def _get_content(spec: DeclaredSpec | None) -> object:
    return spec and {"device": spec.device, "data": spec.configuration, "secrets": spec.secrets, "cli": spec.cli}
