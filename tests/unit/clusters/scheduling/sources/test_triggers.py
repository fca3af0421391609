"""The events that enqueue a source, and its finalizer handling."""

import copy

import pytest

from gitops_ctl.clusters.scheduling.sources.triggers import (
    LifecycleStep,
    SourceReference,
    lifecycle_step,
    sources_for_feature,
    sources_for_node,
    sources_for_reference,
    sources_for_source,
)

FINALIZER = "worker.gpustack.ai/topology-source"
NAMESPACE = "gpustack-system"
MAP = {"configMapRef": {"namespace": NAMESPACE, "name": "hall"}, "key": "k", "maxStaleness": "1m"}
WEB = {
    "caBundleConfigMapRef": {"namespace": NAMESPACE, "name": "ca"},
    "bearerTokenSecretRef": {"namespace": NAMESPACE, "name": "token"},
}


def source(name, *, levels=("a",), generation=1, **arm):
    return {
        "metadata": {"name": name, "uid": f"uid-{name}", "generation": generation},
        "spec": {"levels": list(levels), "nodeSelector": {}, **arm},
    }


READER = source("reader", nodeLabels={})
MAPPED = source("mapped", configMap=MAP)
WEBBED = source("webbed", levels=("b",), webhook=WEB)
ALL = [READER, MAPPED, WEBBED]


def node(**labels):
    return {"metadata": {"name": "n", "labels": labels}}


def changed(obj, **metadata):
    other = copy.deepcopy(obj)
    other["metadata"] |= metadata
    return other


def test_a_node_enqueues_all_when_it_comes_or_is_removed_and_readers_when_it_is_relabelled():
    assert sources_for_node(ALL, None, node()) == ("mapped", "reader", "webbed")
    assert sources_for_node(ALL, node(), None) == ("mapped", "reader", "webbed")
    assert sources_for_node(ALL, node(a="1"), node(a="2")) == ("reader",)
    assert sources_for_node(ALL, node(a="1"), {**node(a="1"), "status": {"x": 1}}) == ()


@pytest.mark.parametrize(
    ("reference", "woken"),
    [
        (SourceReference("ConfigMap", NAMESPACE, "hall"), ("mapped",)),
        (SourceReference("ConfigMap", NAMESPACE, "ca"), ("webbed",)),
        (SourceReference("Secret", NAMESPACE, "token"), ("webbed",)),
        (SourceReference("Secret", NAMESPACE, "other"), ()),
        (SourceReference("Secret", NAMESPACE, "hall"), ()),
        (SourceReference("ConfigMap", "default", "hall"), ()),
    ],
)
def test_what_a_source_reads_enqueues_it_and_nothing_else_does(reference, woken):
    assert sources_for_reference(ALL, reference) == woken


def test_a_node_feature_enqueues_the_source_that_controls_it():
    owner = {"apiVersion": "worker.gpustack.ai/v1", "kind": "TopologySource", "uid": "uid-mapped", "controller": True}
    assert sources_for_feature(ALL, {"metadata": {"ownerReferences": [owner]}}) == ("mapped",)
    assert sources_for_feature(ALL, {"metadata": {"ownerReferences": [{**owner, "controller": False}]}}) == ()
    assert sources_for_feature(ALL, {"metadata": {"ownerReferences": [{**owner, "kind": "Other"}]}}) == ()
    assert sources_for_feature(ALL, {"metadata": {}}) == ()


def test_a_status_write_enqueues_nothing():
    assert sources_for_source(ALL, MAPPED, {**MAPPED, "status": {"x": 1}}) == ()
    assert sources_for_source(ALL, MAPPED, changed(MAPPED, resourceVersion="8", labels={"a": "b"})) == ()


@pytest.mark.parametrize(
    "metadata",
    [
        {"generation": 2},
        {"finalizers": [FINALIZER]},
        {"annotations": {"gitops-ctl.dev/allow-node-drop": "sha256:x"}},
    ],
)
def test_a_source_enqueues_itself_on_what_it_acts_on(metadata):
    assert sources_for_source(ALL, MAPPED, changed(MAPPED, **metadata)) == ("mapped",)


def test_writing_sources_with_a_common_level_enqueue_each_other():
    """On creation, a spec change and deletion."""
    twin = source("twin", configMap=MAP)
    known = [*ALL, twin]
    assert sources_for_source(known, None, twin) == ("mapped", "twin")
    assert sources_for_source(known, twin, None) == ("mapped",)
    moved = source("twin", levels=("b",), generation=2, configMap=MAP)
    assert sources_for_source([*ALL, moved], twin, moved) == ("mapped", "twin", "webbed")
    going = changed(twin, deletionTimestamp="2031-01-01T00:00:00Z")
    assert sources_for_source(known, twin, going) == ("mapped", "twin")
    assert sources_for_source(known, None, source("reader-2", nodeLabels={})) == ("reader-2",)


GOING = {"deletionTimestamp": "2031-01-01T00:00:00Z"}


@pytest.mark.parametrize(
    ("tree", "expected"),
    [
        (MAPPED, LifecycleStep.ADD_FINALIZER),
        (changed(MAPPED, finalizers=["other"]), LifecycleStep.ADD_FINALIZER),
        (changed(MAPPED, finalizers=[FINALIZER]), LifecycleStep.NOTHING),
        (changed(WEBBED, finalizers=[FINALIZER]), LifecycleStep.NOTHING),
        (changed(READER, finalizers=[FINALIZER]), LifecycleStep.REMOVE_FEATURES),
        (READER, LifecycleStep.NOTHING),
        (changed(MAPPED, finalizers=[FINALIZER], **GOING), LifecycleStep.REMOVE_FEATURES),
        (changed(MAPPED, finalizers=["other"], **GOING), LifecycleStep.NOTHING),
    ],
)
def test_a_writing_source_holds_its_finalizer_until_its_features_are_gone(tree, expected):
    assert lifecycle_step(tree) is expected
