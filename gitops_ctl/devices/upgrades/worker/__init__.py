"""The upgrade worker: executes IOSXESoftwareUpgrades on switches, inside the network worker.

**A reload is sent in `steps/send.py`, by `send_activation`**. That module also has `send_install`, `send_add` and
`send_install_commit`. The only other reload is in `steps/abort.py`, for a switch that `steps/compare.py` finds harmed.

`reconciler.py` repeats four phases, and data flows through them in one direction:

1. Observe. `gate.py` reads the upgrade, its device and its Node into an immutable `UpgradeObservation`, and
   `journal.py` reads what the claim journal knows about it.
2. Plan. `plan.py` is pure and returns one `UpgradeAction`.
3. Act. One function in `steps/` executes the action and returns a `StepResult`.
4. Record. `UpgradeReconciler._record` writes the result to the upgrade's status.

A request that changes a switch is sent at most once for each claim, in this write-ahead order:

1. Read the gate again and check the preconditions (`steps/preconditions.py`).
2. Record the intent in the journal (`steps/claim.py`, as are the next two).
3. Write the claim to the status, with a compare-and-swap on the version that the gate evaluated.
4. Record the claim in the journal.
5. Send the request (`steps/send.py`).

Copying an image (`steps/copy_image.py`) and removing files (`steps/clean_flash.py`) disrupt nothing, and have no claim.

After a crash or a lost response the request is never repeated. `steps/settle.py` observes the switch instead, and
`steps/evaluate.py` decides what the observation proves. Only a refusal allows a new claim (`refusals.py`).

Three writes cannot wait for the record phase: the claim, the gate's state (`gate.py`), and the progress of a running
transfer (`progress.py`).
"""
