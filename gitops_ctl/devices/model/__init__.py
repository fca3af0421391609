"""What the manager and the device workers must agree on, as immutable values and pure functions. No I/O and no clock.

`device`, `node` and `upgrade` decode the live objects, and `policy` the fleet policy. Three mechanisms keep changes apart:
`lease` allows one writer on a device, `budgets` limits how many devices are disrupted at once, and `ledger` stores which
devices the rollouts hold. `health`, `network_gate` and `claim_gate` decide whether an upgrade may go on.
"""
