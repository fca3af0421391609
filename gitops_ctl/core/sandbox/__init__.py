"""Run untrusted or unbounded work in a child process with resource limits.

* `child.Child` serves one request asynchronously: a Git fetch or push, or a pull request check.
* `function.Sandbox` serves many short calls synchronously: CEL rules and policies.
* `program.run_program` runs Helm or Kustomize, within the restrictions of `confinement`.
* `commands.run_commands` runs a render plugin, which may write files and start programs.
* `interpreter.build_python_argv` is the command line of every Python child, also of the manager and the workers.
* `limits` has what runs inside a child. It stays cheap to import, because every child pays for it.
"""
