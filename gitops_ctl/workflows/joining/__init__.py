"""What an import needs to add its job to a repository that a controller verifies already."""
