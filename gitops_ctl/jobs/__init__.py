"""The three questions that each job answers, and the registry that finds the answers by kind.

A job, such as switch configuration or Talos operations, says in the `job.py` of its own package what a commit will do,
whether it has been delivered, and what is wrong now. Commands, pages and notifications only present those answers.

Start at `description`. `change` and `state` have the inputs and the answers.
"""
