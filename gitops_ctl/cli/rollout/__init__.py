"""Commands to plan (`plan_command`), control (`command`), explain and verify software rollouts.

They read with the user's permissions and call the manager's own planners. A change only edits the checkout.
"""
