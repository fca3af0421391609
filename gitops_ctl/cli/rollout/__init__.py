"""Software rollouts on the command line: plan, steer, follow, explain."""
