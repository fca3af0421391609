"""A small rack list cannot fill the memory: it is refused at the line that passes a limit."""

import tracemalloc

import pytest

from gitops_ctl.clusters.scheduling.importing import hostlist, slurm, slurm_syntax
from gitops_ctl.clusters.scheduling.importing.hostlist import expand_hostlist
from gitops_ctl.clusters.scheduling.importing.slurm import read_slurm_topology
from gitops_ctl.clusters.scheduling.importing.spreadsheet import read_rack_csv
from gitops_ctl.core.errors import Refused

FORMS = {
    "slurm": (read_slurm_topology, "# racks\n", "SwitchName=leaf{rack} Nodes={hosts}\n"),
    "csv": (read_rack_csv, "node,rack\n", '"{hosts}",leaf{rack}\n'),
}


def find_refused_line(tmp_path, form, lists):
    read, header, row = FORMS[form]
    file = tmp_path / "racks"
    file.write_text(header + "".join(row.format(rack=rack, hosts=hosts) for rack, hosts in enumerate(lists)))
    with pytest.raises(Refused) as refusal:
        read(file)
    return int(refusal.value.subject.rpartition(":")[2])


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize(
    "hosts",
    [
        "gpu" + "[1-65000]" * 900,
        "gpu[1-65000]," * 900,
        "gpu[" + "1-65000," * 900 + "1]",
        "x" * 8000 + "[1-65000]",
        "gpu[1-65000]" + "[1]" * 3000,
    ],
    ids=["product", "items", "ranges", "long name", "many parts"],
)
def test_a_list_is_refused_before_a_name_is_built(tmp_path, form, hosts):
    assert find_refused_line(tmp_path, form, [hosts]) == 2

    tracemalloc.start()
    try:
        with pytest.raises(Refused):
            expand_hostlist(hosts, "")
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < 2**20


@pytest.mark.parametrize("form", FORMS)
def test_the_lines_of_a_file_count_together(tmp_path, monkeypatch, form):
    monkeypatch.setattr(hostlist, "MAX_DIFFERENT_NAMES", 250)
    monkeypatch.setattr(hostlist, "MAX_MENTIONS", 1000)
    assert find_refused_line(tmp_path, form, [f"r{rack}n[1-100]" for rack in range(900)]) == 4
    assert find_refused_line(tmp_path, form, ["n[1-100]"] * 900) == 12


@pytest.mark.parametrize(("files", "repeats"), [(12, 10), (40, 1)])
def test_includes_cannot_multiply_or_nest_without_end(tmp_path, monkeypatch, files, repeats):
    monkeypatch.setattr(slurm_syntax, "_MAX_LINES", 200)
    for number in range(files):
        (tmp_path / f"{number}.conf").write_text(f"Include {number + 1}.conf\n" * repeats)
    (tmp_path / f"{files}.conf").write_text("")
    with pytest.raises(Refused, match="includes"):
        read_slurm_topology(tmp_path / "0.conf")


def test_many_switches_above_all_racks_are_refused(tmp_path, monkeypatch):
    monkeypatch.setattr(slurm, "_MAX_LINKS", 100)
    lines = [f"SwitchName=l{n} Nodes=n{n}" for n in range(20)] + ["SwitchName=spine Switches=l[0-19]"]
    lines += [f"SwitchName=core{n} Switches=spine" for n in range(20)]
    (tmp_path / "topology.conf").write_text("\n".join(lines))
    with pytest.raises(Refused, match="paths"):
        read_slurm_topology(tmp_path / "topology.conf")
