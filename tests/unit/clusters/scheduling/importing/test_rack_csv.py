"""Racks from CSV files as spreadsheets save them."""

import pytest

from gitops_ctl.clusters.scheduling.importing.spreadsheet import read_rack_csv
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused

PLAIN = "node,block,rack\nn1,b1,01\nn2,b1,01\n"


@pytest.fixture
def read(tmp_path):
    def read(text, *levels, encoding="utf-8"):
        (tmp_path / "racks.csv").write_bytes(text.encode(encoding))
        return read_rack_csv(tmp_path / "racks.csv", levels)

    return read


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
@pytest.mark.parametrize(
    "text",
    [
        PLAIN,
        "node,block,rack,location\nn1,b1,01,U10\nn2,b1,01,U20-23\n",
        PLAIN.replace(",", "\t").replace("\n", "\r\n"),
        'sep=;\nHall 7;;\n\nRack ID;Host name;Block;Row\n="01"; n1 ;b1\n;;\n\'01;n2;b1;\n',
        "Name,example.net/block,Cabinet\nn[1-2],b1,01\n# n3,b1,01\n",
    ],
)
def test_each_spelling_gives_the_same_racks(read, text, encoding):
    racks = read(text, encoding=encoding)
    assert racks.levels == ("block", "rack")
    assert [(host.name, host.location) for host in racks.hosts] == [("n1", ("b1", "01")), ("n2", ("b1", "01"))]


def test_chosen_columns_are_the_levels_and_what_is_unused_is_named(read):
    racks = read("node,rack,Cage,owner\nn1,r1,c1,ml\nn2,n/a,c1,ml\n", "cage", "rack")
    assert [host.location for host in racks.hosts] == [("c1", "r1")]
    assert [note.rpartition(": ")[2] for note in racks.notes] == ["owner", "3"]


@pytest.mark.parametrize(
    ("text", "line"),
    [
        ("n1,r1\n", 1),
        ("\nnode,owner\nn1,ml\n", 2),
        ("node,rack\n", 1),
        ("node,rack,Rack\nn1,a,b\n", 1),
        (f"{PLAIN}n3,,02\n", 4),
        (f"{PLAIN}n3,b1,02,more\n", 4),
        (f'{PLAIN}n3,b1,"02\nn4,b1,02\n', 4),
    ],
)
def test_an_unusable_file_gets_one_error_with_its_line(read, tmp_path, text, line):
    with pytest.raises(Refused) as caught:
        read(text)
    assert (caught.value.code, caught.value.subject) == (ErrorCode.RACK_LIST_INVALID, f"{tmp_path}/racks.csv:{line}")


def test_common_variants_of_a_heading_are_levels(read):
    assert read("Host,DC,Data Hall,Rack #\nn1,x,A,1\n").levels == ("datacenter", "hall", "rack")
