"""Slurm's `topology.conf`, and its hostlists."""

import pytest

from gitops_ctl.clusters.scheduling.importing.hostlist import expand_hostlist, format_hostlist
from gitops_ctl.clusters.scheduling.importing.slurm import read_slurm_topology
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused

LEAVES = "".join(f"SwitchName=l{n} Nodes=n{n}\n" for n in range(1, 5))


@pytest.fixture
def read(tmp_path):
    def read(text):
        (tmp_path / "topology.conf").write_text(text)
        return read_slurm_topology(tmp_path / "topology.conf")

    return read


def locate(racks):
    return {host.name: "/".join(host.location) for host in racks.hosts}


@pytest.mark.parametrize(
    ("text", "names"),
    [
        ("n[08-10,3],login", "n08 n09 n10 n3 login"),
        ("n[9-10]", "n9 n10"),
        ("r[1-2]n[1-2]-ib", "r1n1-ib r1n2-ib r2n1-ib r2n2-ib"),
        ("a b,,a,", "a b"),
    ],
)
def test_a_hostlist_is_expanded(text, names):
    assert expand_hostlist(text, "") == names.split()


def test_a_formatted_hostlist_names_every_host():
    names = ["n08", "n09", "n10", "n12", "login", *(f"g{n}.example.net" for n in (1, 2, 3))]
    assert format_hostlist(names) == "login, g[1-3].example.net, n[08-10], n12"


def test_case_comments_quotes_and_continuations_follow_slurm(read):
    racks = read(
        '# hall\nswitchname = Top SWITCHES=l[1-2] LinkSpeed=9\nSwitchName=l1 Nodes=a,\\ # more\nb\nSwitchName=l2 \\\n  nodes="c d"\nSwitchName=empty'
    )
    assert racks.levels == ("block", "rack")
    assert locate(racks) == {"a": "Top/l1", "b": "Top/l1", "c": "Top/l2", "d": "Top/l2"}


def test_an_include_is_relative_and_its_errors_name_its_own_line(read, tmp_path):
    (tmp_path / "leaves.conf").write_text(LEAVES)
    assert locate(read("INCLUDE leaves.conf\nSwitchName=s Switches=l[1-4]"))["n4"] == "s/l4"
    with pytest.raises(Refused) as caught:
        read("SwitchName=l3 Nodes=x\ninclude lea*.conf")
    assert caught.value.subject == f"{tmp_path}/leaves.conf:3"


def test_the_spines_of_a_fat_tree_count_as_one_for_each_pod(read):
    upper = {"s2": "l[1-2]", "s1": "l[1-2]", "s3": "l[3-4]", "s4": "l[3-4]", "c1": "s[1,3]", "c2": "s[2,4]"}
    racks = read(LEAVES + "".join(f"SwitchName={name} Switches={below}\n" for name, below in upper.items()))
    assert racks.levels == ("tier-2", "block", "rack")
    assert locate(racks) == {"n1": "c1/s1/l1", "n2": "c1/s1/l2", "n3": "c1/s3/l3", "n4": "c1/s3/l4"}
    assert len(racks.notes) == 3


def test_an_uneven_tree_gives_every_host_all_levels(read):
    racks = read(f"{LEAVES}SwitchName=s Switches=l[1-2]\nSwitchName=c Switches=s,l3")
    assert locate(racks) == {"n1": "c/s/l1", "n2": "c/s/l2", "n3": "c/l3/l3", "n4": "l4/l4/l4"}


def test_a_host_on_two_leaves_does_not_join_their_racks(read):
    racks = read("SwitchName=a Nodes=n[1-2]\nSwitchName=rail Nodes=n[1-2]\nSwitchName=b Nodes=n[2-4]")
    assert locate(racks) == {"n1": "a", "n2": "a", "n3": "b", "n4": "b"}
    assert racks.notes[0].endswith("n1, n2")


def test_larger_block_sizes_join_consecutive_blocks(read):
    blocks = LEAVES.replace("Switch", "Block")
    assert read(blocks).levels == ("rack",)
    assert locate(read(f"BlockSizes=1,2\n{blocks}")) == {"n1": "l1/l1", "n2": "l1/l2", "n3": "l3/l3", "n4": "l3/l4"}


@pytest.mark.parametrize(
    "line",
    [
        "SwitchName=s Nodes=n[1-",
        "SwitchName=s Nodes=n[4-1]",
        "SwitchName=s Nodes=n[a-c]",
        "SwitchName=s Nodes=n[1-99999999999]",
        "SwitchName=s Nodes=n[1-999][1-999]",
        "SwitchName=s Nodes=a, \\\n b",
        "SwitchName=s Node=a",
        "SwitchName=s Nodes=a Nodes=b",
        "SwitchName= Nodes=a",
        "SwitchName=s Nodes= Switches=l1",
        "SwitchName=s Nodes=a Switches=l1",
        "SwitchName=s Switches=L1",
        "SwitchName=s Switches=s",
        "SwitchName=l1 Nodes=a",
        "SwitchName={{name}} Nodes=a",
        "BlockName=b Nodes=a",
        "RingName=r Nodes=a",
        "Include topology.conf",
        "Include missing.conf",
        "- topology: tree",
    ],
)
def test_an_unusable_line_gets_one_error_with_its_number(read, tmp_path, line):
    with pytest.raises(Refused) as caught:
        read(LEAVES + line)
    assert (caught.value.code, caught.value.subject) == (ErrorCode.RACK_LIST_INVALID, f"{tmp_path}/topology.conf:5")


@pytest.mark.parametrize("text", ["", "BlockSizes=2,6\nBlockName=b Nodes=a", "BlockSizes=0\nBlockName=b Nodes=a"])
def test_an_empty_file_and_impossible_block_sizes_are_refused(read, text):
    with pytest.raises(Refused) as caught:
        read(text)
    assert caught.value.subject.endswith(":1")


def test_the_output_of_scontrol_is_read(read):
    assert locate(read("SwitchName=l Level=0 Nodes=a\nSwitchName=s Level=1 Nodes=a Switches=l")) == {"a": "s/l"}
