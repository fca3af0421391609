"""`gitops-ctl onboard`: imports switches into a Git repository, and sets up a controller that compares them with it.

Start at `onboarding`, which runs the steps in order.
"""
