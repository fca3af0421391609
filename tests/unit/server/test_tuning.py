"""The settings of a lasting control plane."""

from gitops_ctl.server.cluster.tuning import get_lasting_environment


def test_only_the_api_server_keeps_the_gogc_of_the_operator(monkeypatch):
    monkeypatch.delenv("GOGC", raising=False)
    assert get_lasting_environment("kube-apiserver") == {"GOGC": "100"}
    monkeypatch.setenv("GOGC", "150")
    assert (get_lasting_environment("kube-apiserver"), get_lasting_environment("etcd")["GOGC"]) == ({}, "100")
