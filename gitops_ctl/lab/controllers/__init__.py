"""The simulated network controller of `gitops-ctl lab controller`.

`state` has its files and starts `server`, the background process. The module with the name of an adapter's package
builds that product's simulator, with the devices that a project's data names.
"""
