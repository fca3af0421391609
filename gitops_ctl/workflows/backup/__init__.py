"""Save what an installation holds outside Git to one encrypted file, and restore it into a new installation."""
