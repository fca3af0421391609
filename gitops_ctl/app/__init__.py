"""The manager, the workers, and the work of the commands that span several domains.

Only this package knows all domains and connects them. Start at `manager`, or at `device_worker` and
`controller_worker`. `domains` registers the rules for each domain's documents, and `wiring` builds its controllers
when its kinds are first used. `bootstrap`, `backup`, `sharding` and `notify` serve an installation as a whole.
`checks` has the child processes of the manager.

The other packages work for commands (ADR 79):
- `status` summarizes the objects of all domains, also for the web view.
- `follow`, `pause`, `doctor` and `onboarding` do the work of the commands with those names.
- `changes` builds the commits of `commit` and `device`, and `logins` changes the password of a device.
- `checkout` reads and checks a user's checkout, and `projects` resolves Network as Code for all domains.
"""
