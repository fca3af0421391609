"""Turns a rollout's spec into a frozen, hashed plan (`freeze`), and parses published plans (`frozen`). No I/O."""
