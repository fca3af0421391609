"""Find the processes of a local system that hang, and have them replaced."""
