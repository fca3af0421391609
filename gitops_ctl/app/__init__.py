"""The processes of an installation: the manager and the workers.

Only this package knows all domains and connects them. Start at `manager`, or at `device_worker` and
`controller_worker`. `domains` registers the rules for each domain's documents, and `wiring` builds its controllers
when its kinds are first used. `bootstrap`, `backup`, `sharding` and `notify` serve an installation as a whole.
`status` summarizes the objects of all domains for the command line and the web view. `follow`, `pause` and `doctor`
do the work of the commands with those names.
`projects` resolves Network as Code for all domains, and `checks` has the child processes of the manager.
`checkout` reads and checks a user's checkout for commands, and `onboarding` brings devices into one.
`changes` builds the commits of `commit` and `device`, and `logins` changes the password of a device.
"""
