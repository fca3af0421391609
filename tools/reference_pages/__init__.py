"""Functions that render one generated page of the manual each. `tools.generate_reference` writes the files."""
