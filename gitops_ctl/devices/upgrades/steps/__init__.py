"""The writes of a rollout. Each is idempotent, so the next reconcile simply repeats one that was interrupted.

That holds for a crash, and for a TransientError or Conflict, which any step may raise.

A target goes through `admission`, `drain` if the plan has one, `grant` and `settlement`; `target` picks the step.
`fence` stops a target, `release` frees its device, and `recovery` ends what observation cannot.
"""
