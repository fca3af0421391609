"""Run untrusted or unbounded work in a child process with resource limits.

* `child.Child` serves one request asynchronously: a Git fetch or push, or a pull request check.
* `function.Sandbox` serves many short calls synchronously: CEL rules and policies.
* `program.run_program` runs Helm or Kustomize, within the restrictions of `confinement`.
* `commands.run_commands` runs a render plugin, which may write files and start programs.
* `limits` has what runs inside a child. It stays cheap to import, because every child pays for it.
"""
