"""The steps of an upgrade. Each one executes a planned action and returns a `StepResult`."""
