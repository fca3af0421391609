"""The error of a CEL evaluation, importable without the engine, which takes 12 MiB."""


class EvaluationError(Exception):
    """A CEL expression could not be evaluated. The message is safe to display."""
