"""Judge objects of any kind: ready or not, why, and what a person can do. No I/O.

The manager stores these verdicts. `status`, `doctor`, `restore`, the web view, notifications and metrics present them.
"""

from collections.abc import Iterator
from itertools import islice

from gitops_ctl.api.fields import MAX_DUE_CONSENTS
from gitops_ctl.core.ids import split_numbers
from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.annotations import add_kubectl_steps
from gitops_ctl.jobs.description import NO_STATUS, KindDescription, build_finding
from gitops_ctl.jobs.holds import add_hold
from gitops_ctl.jobs.judgement import Verdict, add_wrong_values
from gitops_ctl.jobs.state import LiveObjects


def judge_object(description: KindDescription, obj: JsonObject, live: LiveObjects) -> Verdict:
    """Return the verdict on one object. `live` has the time, and the objects of its `related` kinds and Syncs."""
    row = description.assess_readiness(obj, live)
    is_acceptable = get_str(row, "ready") == "True" or description.is_under_way(row)

    # Readers that show findings must not miss an object that fails `status`.
    findings = tuple(add_kubectl_steps(finding, obj) for finding in description.list_findings(obj, live))
    if not findings and not is_acceptable:
        findings = (build_finding(row),)

    # The finding and the consent of a hold are the Sync's, so that a person is asked once.
    row = add_hold(row, description.resource, obj, live)
    consents = tuple(islice(description.list_consents(obj, live), MAX_DUE_CONSENTS))
    return Verdict(
        ready=get_str(row, "ready"),
        reason=get_str(row, "reason") or NO_STATUS,
        message=add_wrong_values(get_str(row, "message"), consents),
        generation=get_int(obj, "metadata", "generation"),
        findings=findings,
        is_acceptable=is_acceptable,
        is_shown=description.is_shown(obj, live),
        consents=consents,
    )


def judge_objects(
    live: LiveObjects, *, with_hidden: bool = False
) -> Iterator[tuple[KindDescription, JsonObject, Verdict]]:
    """Yield each object that `status` shows, of every kind, with its description and verdict.

    `with_hidden` adds those without a row. Only the descriptions of present kinds are loaded.
    `list_unread` names what this cannot judge.
    """
    for kind in registry.KINDS:
        objects = live.get_objects(kind.resource)
        for obj in (objects[key] for key in sorted(objects, key=lambda key: (key[0], split_numbers(key[1])))):
            if with_hidden or kind.description.is_shown(obj, live):
                yield kind.description, obj, judge_object(kind.description, obj, live)


def list_unread(live: LiveObjects) -> list[str]:
    """Return the kinds that the reader may not list, as plurals. Nothing is known of their objects."""
    return [resource.plural for resource in live.forbidden]
