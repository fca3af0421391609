"""The table of public repositories covers every layout and lists each repository once."""

from tests.unit.clusters.operations.kube_proxy.values import (
    test_public_argo,
    test_public_flux,
    test_public_other,
    test_public_talos,
)

TABLE = (
    *test_public_flux.ROWS,
    *test_public_argo.ROWS,
    *test_public_other.ROWS,
    *test_public_talos.ROWS,
)


def test_the_table_names_many_repositories_once_and_every_form():
    names = [row.repository for row in TABLE]
    assert len(set(names)) == len(names) >= 30
    assert {row.shape for row in TABLE} >= set("ABCDEFGHIJK")
    assert all(row.quirk for row in TABLE)
    assert all(isinstance(row.expected, str) == (row.shape == "K") for row in TABLE)
