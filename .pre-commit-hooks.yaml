# Hooks for repositories of configuration; docs/howto/configure-devices.md#2-see-what-it-will-do shows how to use them.
- id: nac-resolve
  name: gitops-ctl nac resolve
  description: Resolve the staged Network as Code data into the files that devices and controllers get.
  # pre-commit does not notice a file that is new, and cannot restore its stash if a hook changes the index.
  entry: gitops-ctl nac resolve --staged --exit-code
  language: python
  # A deleted file is not among the changed ones, and a template can have any name.
  always_run: true
  pass_filenames: false
- id: check
  name: gitops-ctl check
  description: Check manifests and Network as Code data, and that the resolved files are up to date.
  entry: gitops-ctl check
  language: python
  always_run: true
  pass_filenames: false
