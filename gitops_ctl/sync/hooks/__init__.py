"""Run the Helm and Argo CD hooks of a Sync, once for each version of its objects (docs/explanation/sync.md).

`plan` decides which hooks are due and in which order, `runner` advances a run, `objects` creates and deletes the
objects of one step and reads their outcome, and `preview` lists what a run would do.
"""
