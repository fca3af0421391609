"""Whatever a CRD's schema contains, its objects are validated or the schema is reported as unusable."""

import json

import pytest

from gitops_ctl.documents.loader import load
from gitops_ctl.documents.schemas.catalog import SchemaCatalog

pytestmark = pytest.mark.ci

WORDS = (
    "type",
    "required",
    "properties",
    "items",
    "additionalProperties",
    "enum",
    "pattern",
    "format",
    "default",
    "$ref",
    "minItems",
    "maximum",
    "multipleOf",
    "allOf",
    "oneOf",
    "not",
    "x-kubernetes-list-type",
    "x-kubernetes-list-map-keys",
)
VALUES = (0, "x", [[]], [{"type": []}], {"a": []})
PORT = {"type": "object", "required": ["name"], "properties": {"name": {"type": "string"}}}
PORTS = {
    "type": "array",
    "maxItems": 3,
    "items": PORT,
    "x-kubernetes-list-type": "map",
    "x-kubernetes-list-map-keys": ["name"],
}


def document(version, kind, spec):
    obj = {"apiVersion": version, "kind": kind, "metadata": {"name": "things.example.net"}, "spec": spec}
    return load(json.dumps(obj).encode(), file="a.json").documents[0]


@pytest.mark.parametrize("word", WORDS)
def test_a_keyword_of_the_wrong_type_does_not_end_the_check(word):
    thing = document("example.net/v1", "Thing", [{"name": "a"}, {"name": "a"}, {"name": 7, "other": 1}, {}])
    for value in VALUES:
        for spec in ({**PORTS, word: value}, {**PORTS, "items": {**PORT, word: value}}):
            version = {"name": "v1", "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}}
            defined = {"group": "example.net", "names": {"kind": "Thing"}, "versions": [version]}
            crd = document("apiextensions.k8s.io/v1", "CustomResourceDefinition", defined)
            assert SchemaCatalog(crds=[crd]).check(thing), spec
