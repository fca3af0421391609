import pytest

from gitops_ctl.devices.access.config_text.mac_table import read_mac_tables


@pytest.mark.parametrize(
    ("row", "port"),
    [
        ("  30    0200.0000.0001    DYNAMIC     Gi1/0/7", "Gi1/0/7"),
        ("  30    0200.0000.0001    STATIC      Gi1/0/7 ", "Gi1/0/7"),
        ("!  30\t0200.0000.0001\tDYNAMIC\tPo1\r", "Po1"),
        ("  30      0200.0000.0001   dynamic ip,ipx,assigned,other Port-channel15     ", "Port-channel15"),
        ("*  S  30 0200.0000.0001   static   No       -      Te1/5/11", "Te1/5/11"),
        ("0200.0000.0001       Dynamic         30  FastEthernet0/1", "FastEthernet0/1"),
    ],
)
def test_each_layout_gives_the_vlan_of_its_port(row, port):
    assert read_mac_tables(f"{row}\n") == {"": {port: {30}}}


@pytest.mark.parametrize(
    "row",
    [
        " All    0100.0ccc.cccc    STATIC      CPU",
        "  30    0200.0000.0001    STATIC      Vl30",
        "  30    0200.0000.0001    DYNAMIC     Drop",
        "  30    0100.5e00.0001    STATIC      Gi1/0/1",
        "*  30  0200.0000.0001    static  No           -   Router",
        "9999    0200.0000.0001    DYNAMIC     Gi1/0/1",
        "mac address-table static 0200.0000.0001 vlan 30 interface GigabitEthernet1/0/1",
        "Internet  192.0.2.1   5   0200.0000.0001  ARPA   Vlan30",
    ],
)
def test_other_addresses_are_no_hosts(row):
    assert read_mac_tables(f"{row}\n") == {}


def test_one_log_may_have_the_tables_of_several_switches():
    row = "  {}    0200.0000.0001    DYNAMIC     Gi1/0/7\n".format
    text = f"sw1#sh mac add\n{row(10)}{row(20)}sw2>show mac address-table\n{row(30)}"
    assert read_mac_tables(text) == {"sw1": {"Gi1/0/7": {10, 20}}, "sw2": {"Gi1/0/7": {30}}}
