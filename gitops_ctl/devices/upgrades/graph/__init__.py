"""Compares the declared links of a fleet with the neighbors that its devices report. Nothing depends on the result."""
