"""Simulators and demos."""
