"""Convert the Flux and Argo CD objects of a checkout into Syncs (docs/howto/migrate.md)."""
