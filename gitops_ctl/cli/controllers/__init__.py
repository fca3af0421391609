"""Network controllers in the output of commands."""
