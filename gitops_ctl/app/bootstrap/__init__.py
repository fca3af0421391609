"""Install the manager and pin its first source."""
