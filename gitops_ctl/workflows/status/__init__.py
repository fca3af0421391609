"""Summaries of each kind of object, which `status`, `report` and the web view show. Start at `objects`."""
