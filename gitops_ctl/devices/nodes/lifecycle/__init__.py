"""Takes each CiscoDevice from its first Node to its release. Start with `reconciler`; `plan` has the decisions."""
