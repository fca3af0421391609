"""Commands to plan (`plan_command`), control (`command`), explain and verify software rollouts.

They read the cluster with the user's permissions, and call the manager's own planners. Commands that change a rollout
edit its file in the checkout.
"""
