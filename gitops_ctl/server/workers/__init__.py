"""Run the workers as local processes."""
