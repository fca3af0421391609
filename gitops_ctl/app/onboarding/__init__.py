"""The steps of `gitops-ctl onboard` that concern the repository and the cluster. `devices.onboarding` reads the devices.

`repository` opens a draft of the next commit, and `layout` decides where the files of the devices go.
"""
