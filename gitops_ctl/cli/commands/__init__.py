"""The smaller top-level commands, with one module for each command or group of related commands."""
