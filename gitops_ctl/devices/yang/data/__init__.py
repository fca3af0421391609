"""A configuration, and a change of it, in the keys of the data. Start with `tree`."""
