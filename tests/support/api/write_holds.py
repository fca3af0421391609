"""Syncs that hold writes, and the annotation that ties an object to one."""

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, ANNOTATION_PAUSES
from gitops_ctl.api.write_holds import Pause, encode_pauses
from gitops_ctl.kube.resources import SYNC
from tests.doubles.peer_crds import install
from tests.support.api.documents import a_sync

SYNC_NAME = "fabric"
PAUSED = {"metadata": {"annotations": {ANNOTATION_PAUSES: encode_pauses([Pause(by="oncall", reason="incident")])}}}
HOLDS = {"WritesPaused": PAUSED, "Suspended": {"spec": {"suspend": True}}}
"""A merge patch of a Sync for each reason."""
RELEASED = {"metadata": {"annotations": {ANNOTATION_PAUSES: None}}, "spec": {"suspend": False}}


def build_owner_patch(namespace):
    return {"metadata": {"annotations": {ANNOTATION_OWNER_ID: f"uid/{namespace}/network/{SYNC_NAME}:a/Kind:b/c"}}}


def a_paused_sync(*pauses, **members):
    sync = a_sync(**members)
    sync["metadata"]["annotations"] = {ANNOTATION_PAUSES: encode_pauses(pauses)}
    return sync


def _build_open_crd(kind):
    names = {"kind": kind, "plural": f"{kind.lower()}s", "singular": kind.lower(), "listKind": f"{kind}List"}
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    version = {"name": SYNC.gvk.version, "served": True, "storage": True, "schema": schema}
    spec = {"group": SYNC.gvk.group, "names": names, "scope": "Namespaced", "versions": [version]}
    header = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"}
    return {**header, "metadata": {"name": f"{names['plural']}.{SYNC.gvk.group}"}, "spec": spec}


class MemorySync:
    """A Sync on the API server in memory. `set` takes effect at once, so it can be called between two requests."""

    def __init__(self, api, namespace):
        self._api, self._namespace = api, namespace
        install(api, [_build_open_crd(kind) for kind in ("Sync", "GitSource")])
        self.set("")

    def set(self, reason):
        """Hold the writes with this reason, or release them if it is empty."""
        sync = a_sync(name=SYNC_NAME, namespace=self._namespace, suspend=reason == "Suspended")
        sync["metadata"] |= {"uid": "uid-of-the-sync", "generation": 1, "creationTimestamp": "2026-01-01T00:00:00Z"}
        sync["metadata"] |= PAUSED["metadata"] if reason == "WritesPaused" else {}
        self._api.store.put((SYNC.gvk.group, "syncs"), (self._namespace, SYNC_NAME), sync)
