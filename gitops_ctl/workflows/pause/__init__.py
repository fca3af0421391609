"""Pause and resume the writes to devices. `api.write_holds` explains what a pause is.

`scope` finds what can be paused, `records` stores a pause in its Sync, and `preview` shows what a resume would write.
"""
