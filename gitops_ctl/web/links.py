"""Build the URLs of the web UI's pages, choose its tabs, and check external URLs before they become links."""

from dataclasses import dataclass
from typing import Final
from urllib.parse import quote, urlencode

from markupsafe import Markup, escape

from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.jobs.registry import KINDS
from gitops_ctl.kube import resources
from gitops_ctl.web.snapshot import Snapshot
from gitops_ctl.web.summaries import is_open_proposal

CONTROLLER_KINDS: Final = (resources.NETWORK_CONTROLLER, resources.NETWORK_CONTROLLER_CONFIG)
_SECTIONS: Final = {
    resources.GIT_SOURCE.gvk.kind: "sources",
    resources.SYNC.gvk.kind: "syncs",
    resources.DEVICE.gvk.kind: "devices",
    resources.ROLLOUT.gvk.kind: "rollouts",
}
_PLACED_KINDS: Final = (
    *_SECTIONS,
    *resources.DEVICE_CONFIGS,
    *(kind.gvk.kind for kind in (resources.PROPOSAL, *CONTROLLER_KINDS)),
)
CLUSTER_KINDS: Final = tuple(kind.resource for kind in KINDS if kind.resource.gvk.kind not in _PLACED_KINDS)
"""Every other kind that a job describes."""
_LISTS: Final = {"proposals": (resources.PROPOSAL,), "controllers": CONTROLLER_KINDS, "cluster": CLUSTER_KINDS}
"""The kinds whose objects have no page of their own."""


def list_sections(snapshot: Snapshot | None, *, current: str) -> list[str]:
    """Return the names of the web UI's tabs that have content, and the `current` one. "" is the overview."""
    if snapshot is None:
        return list(dict.fromkeys(("", current)))

    def has_any(*kinds: resources.Resource) -> bool:
        return any(map(snapshot.get_objects, kinds))

    has_content = {
        "": True,
        "devices": has_any(resources.DEVICE) or bool(snapshot.configs),
        "cabling": any(snapshot.links.values()),
        "changes": has_any(resources.GIT_SOURCE),
        "search": bool(snapshot.configs),
        "compare": bool(snapshot.configs),
        "sources": has_any(resources.GIT_SOURCE) and not snapshot.has_only_devices,
        "syncs": has_any(resources.SYNC) and not snapshot.has_only_devices,
        "rollouts": has_any(resources.ROLLOUT),
        "proposals": any(map(is_open_proposal, snapshot.list_summaries(resources.PROPOSAL))),
        "controllers": has_any(*CONTROLLER_KINDS),
        "cluster": has_any(*CLUSTER_KINDS),
    }
    return [name for name, is_used in has_content.items() if is_used or name == current]


@dataclass(frozen=True, slots=True)
class Links:
    """Builds page URLs under `prefix`, which may hold a secret. They are `Markup`, so redaction leaves them whole."""

    prefix: str

    def format_path(self, *segments: str, **query: str | int | None) -> Markup:
        path = "/".join(quote(segment, safe="") for segment in segments)
        options = urlencode({name: value for name, value in query.items() if value})
        return escape(f"{self.prefix}/{path}{'?' if options else ''}{options}")

    def format_query(self, **query: str | int | None) -> Markup:
        """Return the address of the current page with another query."""
        return escape(f"?{urlencode({name: value for name, value in query.items() if value})}")

    def format_item(self, item: JsonObject) -> Markup:
        """Return the URL of the page that shows the object which the summary `item` describes."""
        kind, namespace, name = (get_str(item, field) for field in ("kind", "namespace", "name"))
        if kind in _SECTIONS:
            return self.format_path(_SECTIONS[kind], namespace, name)
        if kind in resources.DEVICE_CONFIGS:
            return self.format_path("devices", namespace, get_str(item, "device"))
        section = next(section for section, kinds in _LISTS.items() if kind in (one.gvk.kind for one in kinds))
        return self.format_path(section, q=f"{namespace}/{name}")

    @staticmethod
    def is_web_address(url: str) -> bool:
        """Return True if a URL from a forge may become a link: it starts with `https://` and is printable."""
        return url.startswith("https://") and url.isprintable()
