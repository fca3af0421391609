"""Convert Argo CD Applications and ApplicationSets."""
