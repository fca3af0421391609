"""`gitops-ctl onboard`: from names and addresses of switches to their first comparison with Git.

Start at `onboarding`, which runs the steps in order.
"""
