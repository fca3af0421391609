"""Software rollouts: freeze a plan, have it approved, and execute it device by device."""
