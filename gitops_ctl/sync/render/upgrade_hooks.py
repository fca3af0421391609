"""Give Helm hooks the content that the chart has for an upgrade. No I/O.

Whether a run is an install is known only in the cluster, so a chart that asks is rendered both ways. Ordinary objects
and the hooks of Argo CD, which always renders an install, come from the first render.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import get_object
from gitops_ctl.documents.loader import Document, Loaded
from gitops_ctl.documents.rules.hooks import ARGO_EVENTS, HELM_HOOK, INSTALL_EVENTS, UPGRADE_EVENTS, list_hook_events


@dataclass(frozen=True, slots=True)
class RenderOutput:
    """The objects of a render, in which a hook that runs at upgrades has the content for an upgrade.

    Attributes:
        install_forms: the hooks that have other content at an install.
        unchanged: the hooks that run at an upgrade with the content of an install, and why.
    """

    loaded: Loaded
    install_forms: Mapping[ObjectId, Document] = field(default_factory=dict)
    unchanged: Mapping[ObjectId, str] = field(default_factory=dict)


def combine_renders(install: Loaded, upgrade: Loaded) -> RenderOutput:
    """Combine a chart's renders as an install and as an upgrade. Only hooks that run at upgrades come from `upgrade`.

    If such a hook also runs at an install with other content, that content is kept in `install_forms`.
    """
    first = _list_helm_hooks(install.documents)
    second = _list_helm_hooks(upgrade.documents)
    # Two hooks with one name are an error, which the output of the install reports.
    repeated = {
        name for hooks in (first, second) for name, count in Counter(item.id for item in hooks).items() if count > 1
    }
    at_install, at_upgrade = ({item.id: item for item in hooks if item.id not in repeated} for hooks in (first, second))
    hooks = dict[ObjectId, Document]()
    install_forms = {}
    unchanged = {}
    for name in {**at_install, **at_upgrade}:
        old = at_install.get(name)
        new = at_upgrade.get(name)
        events = (_get_events(old) - UPGRADE_EVENTS) | (_get_events(new) & UPGRADE_EVENTS)
        if not events:
            continue
        old, new = (_set_events(item, events) if item is not None else None for item in (old, new))
        chosen = new if events & UPGRADE_EVENTS else old
        assert chosen is not None
        if old is not None and events & INSTALL_EVENTS and old.digest != chosen.digest:
            if name.group_kind == ("", "Secret"):  # the difference is kept in an annotation, which hides no value
                chosen = old
                unchanged[name] = "a Secret has the same values in both"
            else:
                install_forms[name] = old
        hooks[name] = chosen
    others = [item for item in install.documents if item.id not in at_install or item not in first]
    problems = (*install.problems, *(problem for problem in upgrade.problems if problem.object in hooks))
    combined = replace(install, documents=(*others, *hooks.values()), problems=problems)
    return RenderOutput(combined, install_forms, unchanged)


def keep_install(install: Loaded, *, cause: str) -> RenderOutput:
    """Return the output of an install alone, for a chart that cannot be rendered as an upgrade."""
    due = (item.id for item in install.documents if list_hook_events(item.tree) & UPGRADE_EVENTS)
    return RenderOutput(install, unchanged=dict.fromkeys(due, cause))


def _list_helm_hooks(documents: Sequence[Document]) -> list[Document]:
    return [item for item in documents if (events := _get_events(item)) and not events & ARGO_EVENTS]


def _get_events(hook: Document | None) -> frozenset[str]:
    return list_hook_events(hook.tree) if hook is not None else frozenset()


def _set_events(hook: Document, events: frozenset[str]) -> Document:
    if _get_events(hook) == events:
        return hook
    metadata = get_object(hook.tree, "metadata")
    annotations = {**get_object(metadata, "annotations"), HELM_HOOK: ",".join(sorted(events))}
    return replace(hook, tree={**hook.tree, "metadata": {**metadata, "annotations": annotations}})
