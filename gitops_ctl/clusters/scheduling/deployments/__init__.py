"""ModelDeployments: their Pods, joint admission through Kueue, and the preference for Nodes that hold a model."""
