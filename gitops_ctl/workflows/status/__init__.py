"""Read what `status`, `report`, `doctor` and the web view show. Start at `objects`."""
