"""Pure decisions of the manager: endpoint election, worker objects, Secret projections and finalizers."""
