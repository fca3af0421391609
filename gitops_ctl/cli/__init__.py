"""The command-line interface. Each command has its own module, which is imported on first use.

`main` lists the commands. A small command is a module of `commands`, and a larger one has a package of its name. `run`
starts the manager and the workers. Commands print through `output` and reach a cluster through `connection`.
"""
