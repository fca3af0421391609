"""A whole read stands in for a filtered one only if nothing that the filter selects has changed."""

import pytest
from lxml import etree

from gitops_ctl.devices.yang.encoding.filtered_reads import matches_filtered_read

SUBTREE = etree.fromstring("<native><hostname/><banner/><ip><acl/><route/></ip><ntp><server/></ntp></native>")
FILTERED = "<native><hostname>a</hostname><ip><acl>1</acl><acl>2</acl></ip></native>"


@pytest.mark.parametrize(
    ("old", "new", "is_current"),
    [
        pytest.param("<ip>", "<cdp/>\n<ip>", True, id="another section"),
        pytest.param("<ip>", "<ip><ssh/>", True, id="another child"),
        pytest.param("<ip>", '<ip xmlns:nc="urn:example">', True, id="unused prefix"),
        pytest.param(">a<", ">b<", False, id="changed value"),
        pytest.param("<hostname>a</hostname>", "", False, id="removed value"),
        pytest.param("<ip>", "<banner>x</banner><ip>", False, id="new section"),
        pytest.param("<ip>", "<ip><route>1</route>", False, id="first entry"),
        pytest.param("<acl>2</acl>", "", False, id="removed entry"),
        pytest.param("1</acl><acl>2", "2</acl><acl>1", False, id="moved entry"),
        pytest.param("<ip>", "<ntp/><ip>", False, id="container that a device may show"),
    ],
)
def test_only_a_change_outside_the_filter_keeps_a_read_current(old, new, is_current):
    whole = etree.fromstring(FILTERED.replace(old, new))
    assert matches_filtered_read(whole, etree.fromstring(FILTERED), SUBTREE) is is_current


@pytest.mark.parametrize("subtree", ["<native/>", "<native><ip/></native>"])
def test_what_a_device_sent_without_being_named_in_the_filter_is_compared_too(subtree):
    whole = etree.fromstring(FILTERED.replace(">a<", ">b<"))
    assert not matches_filtered_read(whole, etree.fromstring(FILTERED), etree.fromstring(subtree))


def test_an_empty_reply_proves_nothing():
    assert not matches_filtered_read(None, None, SUBTREE)


@pytest.mark.parametrize(("declaration", "is_current"), [("urn:example:one", True), ("urn:example:two", False)])
def test_the_same_bytes_count_only_if_their_prefix_means_the_same(declaration, is_current):
    reply = '<native xmlns:p="{}"><ip><p:acl>1</p:acl></ip></native>'
    whole = etree.fromstring(reply.format(declaration))
    filtered = etree.fromstring(reply.format("urn:example:one"))
    assert matches_filtered_read(whole, filtered, SUBTREE) is is_current
