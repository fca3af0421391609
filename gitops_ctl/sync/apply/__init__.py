"""Server-side apply of the desired objects, in dependency order.

Start at `stages`, which runs the batches of a plan; `ssa` applies one object, and `preview` is the same as a dry run.
`managed_fields` and `former_tools` take fields over from other tools, with the set operations of `field_set`.
"""
