import re
from ipaddress import ip_address, ip_interface, ip_network
from random import Random
from xml.sax.saxutils import escape

import pytest
from lxml import etree

from gitops_ctl.core.unreadable_text import decode_xml, is_unreadable
from gitops_ctl.devices.access.netconf.reply import UnusableResponse, parse_xml
from gitops_ctl.devices.recording.anonymizer import anonymize
from gitops_ctl.devices.recording.file import parse_lines
from gitops_ctl.devices.recording.text import TextKind
from gitops_ctl.devices.selftest.loopback import CHANGED_MARKER, MARKER

pytestmark = pytest.mark.ci

NETCONF = "urn:ietf:params:xml:ns:netconf:base:1.0"
XE = "http://cisco.com/ns/yang/Cisco-IOS-XE-"


def replace_texts(*texts, kind=TextKind.NAME, seed=1):
    return anonymize(lambda anonymizer: [anonymizer.texts.replace(text, kind) for text in texts], random=Random(seed))


def replace_messages(*messages):
    return anonymize(
        lambda anonymizer: ["\n".join(anonymizer.replace_xml(item)) for item in messages], random=Random(1)
    )


def wrap_native(content):
    return f'<rpc-reply xmlns="{NETCONF}"><data><native xmlns="{XE}native">{content}</native></data></rpc-reply>'


def wrap_error(message, more=""):
    error = f"<error-tag>invalid-value</error-tag><error-message>{escape(message)}</error-message>{more}"
    return f'<rpc-reply xmlns="{NETCONF}"><rpc-error>{error}</rpc-error></rpc-reply>'


def list_values(xml):
    return [leaf.text for leaf in parse_lines([xml]).iter() if leaf.text]


def describe_form(text):
    return re.sub("[^\0-\x7f]", "é", re.sub("[0-9]", "9", re.sub("[A-Z]", "A", re.sub("[a-z]", "a", text))))


@pytest.mark.parametrize(
    "text", ["  Uplink to Hamburg ", "4711", "0815", "Büro-3 <a&b>", "東京 1F", "x" * 240, "+33 1 23 45 67 89", "core"]
)
def test_a_name_changes_and_keeps_its_form(text):
    (replaced,) = replace_texts(text)
    assert replaced != text
    assert (describe_form(replaced), len(replaced.encode())) == (describe_form(text), len(text.encode()))


def test_bytes_outside_utf8_stay_unreadable_but_lose_their_values():
    text = decode_xml("Москва".encode("cp1251") + b" \x03")
    (replaced,) = replace_texts(text)
    assert is_unreadable(replaced)
    assert replaced.endswith(" \ufffd(03)")
    assert len(replaced) == len(text)
    assert all(int(code, 16) >= 0xF5 for code in re.findall(r"\((..)\)", replaced)[:-1])


def test_a_banner_keeps_its_line_ends_and_loses_its_drawing():
    text = "\r\n |_| |_|  /\\  |_|  \r\n | | | | /--\\ | |\n"
    (replaced,) = replace_texts(text)
    assert [len(line) for line in replaced.split("\n")] == [len(line) for line in text.split("\n")]
    assert re.findall(r"\s*\n\s*", replaced) == re.findall(r"\s*\n\s*", text)
    assert replaced.count("|") == 2


def test_equal_words_stay_equal_and_different_ones_different():
    texts = [*map(str, range(100, 1000)), *(f"sw{number}" for number in range(100))]
    assert len(set(replace_texts(*texts))) == len(texts)
    host, upper, longer = replace_texts("lyon", "LYON", "lyon.example")
    assert (upper, longer.partition(".")[0]) == (host.upper(), host)


def test_two_files_share_no_replacement():
    assert (
        len({anonymize(lambda anonymizer: anonymizer.texts.replace("headquarters", TextKind.NAME)) for _ in "abc"}) == 3
    )


@pytest.mark.parametrize("seed", range(5))
def test_addresses_change_and_keep_their_subnets(seed):
    networks = ["10.0.0.0/8", "10.20.0.0/14", "10.21.3.4/30", "198.51.100.0/24", "2001:db8::/32", "2001:db8:a:b::/64"]
    hosts = ["10.21.3.5", "10.21.3.9", "10.24.0.1", "198.51.100.7", "198.51.101.7", "2001:db8:a:b::1", "2001:db9::1"]
    replaced = replace_texts(*networks, *hosts, seed=seed)

    def relate(texts):
        return [[ip_address(host) in ip_network(network) for host in texts[6:]] for network in texts[:6]]

    assert relate(replaced) == relate([*networks, *hosts])
    assert not {ip_interface(text).ip for text in replaced} & {ip_interface(text).ip for text in (*networks, *hosts)}


def test_masks_and_well_known_addresses_stay():
    texts = ["255.255.254.0", "0.0.3.255", "0.0.0.0", "127.0.0.1", "224.0.0.5", "::", "ff02::5", "0180.c200.0000"]
    assert replace_texts(*texts) == texts


def test_an_address_has_one_replacement_in_every_spelling():
    dotted, colons, net, rd, plain, long, short = replace_texts(
        "a4b1.c2d3.e4f5",
        "A4:B1:C2:D3:E4:F5",
        "49.0a01.a4b1.c2d3.e4f5.00",
        "192.0.2.9:65001",
        "192.0.2.9",
        "FE80:0:0:0:A6B1:C2FF:FED3:E4F5",
        "fe80::a6b1:c2ff:fed3:e4f5",
    )
    assert dotted != "a4b1.c2d3.e4f5"
    assert colons.replace(":", "") == dotted.replace(".", "").upper()
    assert re.fullmatch(rf"49\.(?!0a01)....\.{dotted}\.00", net)
    assert rd.partition(":")[0] == plain != "192.0.2.9"
    assert int(rd.partition(":")[2]) in set(range(64512, 65535)) - {65001}
    assert ip_address(long) == ip_address(short)
    assert ip_address(short).is_link_local
    assert "c2ff" not in short


def test_the_schema_decides_what_stays():
    bgp = f'<bgp xmlns="{XE}bgp"><id>3320</id><neighbor><id>192.0.2.1</id><remote-as>3320</remote-as></neighbor></bgp>'
    port = "<GigabitEthernet><name>1/0/12</name><description>1500</description><mtu>1500</mtu></GigabitEthernet>"
    (reply,) = replace_messages(
        wrap_native(f"<version>17.15</version><interface>{port}</interface><router>{bgp}</router>")
    )
    version, name, description, mtu, own_as, neighbor, remote_as = list_values(reply)
    assert (version, name, mtu) == ("17.15", "1/0/12", "1500")
    assert description != "1500"
    assert own_as == remote_as != "3320"
    assert neighbor != "192.0.2.1"


def test_nothing_stays_in_an_unknown_node_but_flags_and_small_numbers():
    texts = ["core", "48151623", "52.520008", "true", "7"]
    content = "".join(f'<leaf{number} site="core">{text}</leaf{number}>' for number, text in enumerate(texts))
    (reply,) = replace_messages(wrap_native(f"<future>{content}</future>"))
    assert [new == old for new, old in zip(list_values(reply), texts, strict=True)] == [False, False, False, True, True]
    assert "core" not in reply


@pytest.mark.parametrize(
    ("secret", "form"),
    [("$9$abcdefgh$ijkl", r"\$9\$\w+"), ("0822455D0A16", "0{9}1"), ("42", r"\w{14}"), ("?!", r"\w{14}")],
)
def test_a_secret_keeps_only_its_type(secret, form):
    known, unknown = (f"<enable><secret><secret>{secret}</secret></secret></enable>", f"<new><pin>{secret}</pin></new>")
    first, second = list_values(replace_messages(wrap_native(known + unknown))[0])
    assert first == second
    assert re.fullmatch(form, first)


def test_a_message_keeps_its_words_but_for_those_that_are_names_or_secrets():
    config = wrap_native("<hostname>core</hostname><enable><secret><secret>open&amp;close!</secret></secret></enable>")
    error = wrap_error("core on Gi1/0/1: Sync is in progress; open&close! is not valid for tarvos-1 (192.0.2.7)")
    # The message comes first, so the names are not known yet when it is first seen.
    error, config = replace_messages(error, config)
    (hostname, secret), (tag, message) = list_values(config), list_values(error)
    assert tag == "invalid-value"
    start = f"{hostname} on Gi1/0/1: Sync is in progress; {secret} is not valid for "
    assert re.fullmatch(rf"{start}(?!tarvos)\w+-\d \((?!192)[0-9.]+\)", message)


def test_the_gaps_in_messages_do_not_tell_a_password_that_is_an_ordinary_word():
    config = wrap_native("<enable><secret><secret>cisco</secret></secret></enable>")
    config, error = replace_messages(config, wrap_error("Cisco refused cisco in cisco-ia"))
    first, second, gap, *rest = list_values(error)[1].split()
    assert (first, second, *rest) == ("Cisco", "refused", "in", "cisco-ia")
    assert gap not in ("cisco", *list_values(config))


def test_a_path_keeps_its_nodes_and_interfaces_and_loses_its_names():
    path = "/ios:native/ios:interface/ios:GigabitEthernet[ios:name='1/0/1']/ios:vrf[ios:name='blue']"
    (reply,) = replace_messages(wrap_error("", f'<error-path xmlns:ios="{XE}native">{path}</error-path>'))
    leaf = parse_lines([reply]).find(".//{*}error-path")
    assert leaf.nsmap["ios"] == f"{XE}native"
    assert leaf.text.startswith(path.removesuffix("blue']"))
    assert "blue" not in leaf.text


def test_commands_keep_their_keywords():
    text = (
        "interface Vlan10\n description first floor\n ip ospf authentication-key 0 open door\nbanner motd ^\nkeep out^"
    )
    lines = replace_texts(text, kind=TextKind.COMMAND)[0].split("\n")
    assert [line.split()[0] for line in lines[:4]] == ["interface", "description", "ip", "banner"]
    assert lines[0] == "interface Vlan10"
    assert not {"first", "floor", "open", "door", "keep", "out^"} & set(" ".join(lines).split())


def test_a_malformed_reply_stays_malformed_without_its_values():
    (reply,) = replace_messages(wrap_native("<description>R&D core</description><password>open door</password>"))
    with pytest.raises(UnusableResponse):
        parse_xml(reply)
    assert re.search(r"<description>\w&\w (?!core)\w{4}</description><password>REMOVED\w+</password>", reply)


def test_the_models_of_a_company_lose_their_names():
    hello = [f"{XE}native?module=Cisco-IOS-XE-native&revision=2024-07-01", "http://tarvos.example/x?module=tarvos-qos"]
    replaced = anonymize(lambda anonymizer: list(map(anonymizer.replace_capability, hello)))
    (reply,) = replace_messages(wrap_native('<tarvos xmlns="http://tarvos.example/x" xmlns:t="urn:t" t:tarvos="1"/>'))
    assert replaced[0] == hello[0]
    assert "tarvos" not in replaced[1] + reply
    assert len(etree.fromstring(reply).find(".//{*}native")) == 1


def test_json_keeps_reasons_times_and_numbers():
    status = {"reason": "Unavailable", "at": "2026-01-02T03:04:05Z", "count": 4711}
    value = status | {"message": "core is not reachable", "value": "core", "password": "open door", "core": None}
    replaced = anonymize(lambda anonymizer: anonymizer.replace_json(value))
    name = replaced["value"]
    assert name != "core"
    assert replaced == status | {
        "message": f"{name} is not reachable",
        "value": name,
        "password": "REMOVEDSECRETA",
        name: None,
    }


def test_what_a_selftest_has_counted_stays_and_other_large_numbers_do_not():
    counted, other = replace_texts("94%, 1880 of 1990 values", "AS 65001 of 65002", kind=TextKind.MESSAGE)

    assert counted == "94%, 1880 of 1990 values"
    assert not {"65001", "65002"} & set(other.split())


def test_the_chassis_number_of_a_switch_that_is_in_no_stack_stays():
    state = f'<q-filesystem xmlns="{XE}platform-software-oper"><chassis>-1</chassis></q-filesystem>'

    assert list_values(*replace_messages(f'<rpc-reply xmlns="{NETCONF}"><data>{state}</data></rpc-reply>')) == ["-1"]


def test_the_description_of_a_selftest_stays_and_gives_no_word_of_a_name_away():
    *markers, name, longer = replace_texts(MARKER, CHANGED_MARKER, "safe", f"{MARKER} - Hamburg")

    assert markers == [MARKER, CHANGED_MARKER]
    assert name != "safe"
    assert "Hamburg" not in longer
