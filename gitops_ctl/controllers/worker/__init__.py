"""The worker of one NetworkController: the engine on which every adapter runs."""
