"""A former import path that programs of earlier releases use; see docs/reference/python.md."""

from gitops_ctl.core.json_value import JsonObject, JsonValue

__all__ = ["JsonObject", "JsonValue"]
