"""Re-exports `JsonObject` and `JsonValue` at their former import path; see docs/reference/python.md."""

from gitops_ctl.core.json_value import JsonObject, JsonValue

__all__ = ["JsonObject", "JsonValue"]
