"""What a rollout asks people to merge, and the texts that they read first."""
