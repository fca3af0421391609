"""Strict JSON parsing for the policy and the ledger."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from gitops_ctl.devices.model.strict_json import MalformedError, StrictReader, decode_object, pointer_to

REFUSED = {
    "empty": ("", "", "empty"),
    "blank": (" \n", "", "empty"),
    "invalid JSON": ("{", "", "invalid JSON"),
    "a byte order mark": ('\ufeff{"a":1}', "", "invalid JSON"),
    "a list": ("[]", "", "must be one object"),
    "a text": ('"a"', "", "must be one object"),
    "null": ("null", "", "must be one object"),
    "a second object": ("{} {}", "", "unexpected data after the object"),
    "trailing text": ("{}x", "", "unexpected data after the object"),
    "a trailing comma": ('{"a":1,}', "", "invalid JSON"),
    "a comment": ('{"a":1} // why', "", "unexpected data after the object"),
    "single quotes": ("{'a':1}", "", "invalid JSON"),
    "a repeated member": ('{"a":1,"b":2,"a":1}', "/a", "duplicate field"),
    "a repeated member deep inside": ('{"x":[{"y/z":{"q":1,"q":1}}]}', "/x/0/y~1z/q", "duplicate field"),
    "a member repeated by an escape": ('{"a":1,"\\u0061":1}', "/a", "duplicate field"),
    "NaN": ('{"a":NaN}', "/a", "NaN is not a JSON number"),
    "Infinity": ('{"a":[0,Infinity]}', "/a/1", "Infinity is not a JSON number"),
    "minus Infinity": ('{"a":-Infinity}', "/a", "-Infinity is not a JSON number"),
    "a fraction": ('{"a":1.5}', "/a", "not a plain integer"),
    "a whole number with a fraction": ('{"a":1.0}', "/a", "not a plain integer"),
    "an exponent": ('{"a":1e2}', "/a", "not a plain integer"),
    "a huge exponent": ('{"a":1e999}', "/a", "not a plain integer"),
    "a number of twenty digits": ('{"a":10000000000000000000}', "/a", "too large"),
    "a number of a million digits": (f'{{"a":{"9" * 100_000}}}', "/a", "too large"),
    "half of a surrogate pair": ('{"a":"\\ud800"}', "/a", "surrogate"),
    "half of a pair in a name": ('{"b":{"\\udfff":1}}', "/b", "surrogate"),
    "endless depth": (f'{{"a":{"[" * 50_000}{"]" * 50_000}}}', "", "too deep"),
    "endless depth with a flaw": (f'{{"b":1.5,"a":{"[" * 900}{"]" * 900}}}', "/b", "not a plain integer"),
    "control characters": ('{"a":"\n"}', "", "invalid JSON"),
}


@pytest.mark.parametrize(("text", "pointer", "why"), REFUSED.values(), ids=REFUSED)
def test_a_text_that_two_readers_could_read_differently_is_refused(text, pointer, why):
    with pytest.raises(MalformedError, match=why) as malformed:
        decode_object(text, max_bytes=1 << 20)
    assert malformed.value.pointer == pointer
    assert len(malformed.value.message) < 200


def test_the_size_is_counted_in_bytes_before_anything_is_read():
    assert decode_object('{"a":"é"}', max_bytes=10) == {"a": "é"}
    with pytest.raises(MalformedError, match="10 bytes; the limit is 9"):
        decode_object('{"a":"é"}', max_bytes=9)


def test_members_keep_their_order_and_a_full_pair_of_surrogates_is_a_character():
    obj = decode_object('{"b":1,"a":"\\ud83d\\ude00","c":-9223372036854775807}', max_bytes=100)
    assert list(obj.items()) == [("b", 1), ("a", "😀"), ("c", -(2**63) + 1)]


@pytest.mark.ci
@pytest.mark.property
@given(st.text(max_size=60))
def test_any_text_is_an_object_or_malformed(text):
    try:
        obj = decode_object(text, max_bytes=1000)
    except MalformedError:
        return
    assert isinstance(obj, dict)


def test_a_reader_takes_each_member_with_its_rule():
    reader = StrictReader({"t": "x", "n": 3, "f": True, "l": ["a", "b"], "m": {"k": 1}, "z": 0}, "")
    assert reader.read_str("t") == "x"
    assert reader.read_str("absent", default="d") == "d"
    assert reader.read_int("n", 1, 3) == 3
    assert reader.read_int("z", 1, 3, zero=3) == 3
    assert reader.read_int("absent", 1, 3, default=2) == 2
    assert reader.read_bool("f") is True
    assert reader.read_strings("l", minimum=1, maximum=2) == ("a", "b")
    assert reader.read_map("m", minimum=1, maximum=1) == {"k": 1}
    reader.end()


@pytest.mark.parametrize(
    ("take", "pointer", "why"),
    [
        (lambda r: r.read_str("absent"), "/o/absent", "absent is required"),
        (lambda r: r.read_str("n"), "/o/n", "n must be a string"),
        (lambda r: r.read_int("t", 0, 9), "/o/t", "t must be an integer"),
        (lambda r: r.read_int("f", 0, 9), "/o/f", "f must be an integer"),
        (lambda r: r.read_int("n", 4, 9), "/o/n", "n must be 4 to 9, not 3"),
        (lambda r: r.read_int("z", 1, 9), "/o/z", "z must be 1 to 9, not 0"),
        (lambda r: r.read_bool("n"), "/o/n", "n must be true or false"),
        (lambda r: r.read_list("m", minimum=0, maximum=9), "/o/m", "m must be a list"),
        (lambda r: r.read_list("l", minimum=0, maximum=1), "/o/l", "l must have 0 to 1 entries, not 3"),
        (lambda r: r.read_strings("l", minimum=0, maximum=9), "/o/l/2", "'a' appears twice in l"),
        (lambda r: r.read_strings("mixed", minimum=0, maximum=9), "/o/mixed/0", "must be a string"),
        (lambda r: r.read_map("l", minimum=0, maximum=9), "/o/l", "l must be an object"),
        (lambda r: r.read_map("m", minimum=2, maximum=9), "/o/m", "m must have 2 to 9 entries, not 1"),
        (lambda r: r.read_str("nothing"), "/o/nothing", "nothing must be a string"),
        (lambda r: r.end(), "/o/t", "unknown field 't' in /o"),
    ],
)
def test_a_reader_says_where_and_why(take, pointer, why):
    obj = {"t": "x", "n": 3, "z": 0, "f": True, "l": ["a", "b", "a"], "mixed": [1], "m": {"k": 1}, "nothing": None}
    with pytest.raises(MalformedError, match=why) as malformed:
        take(StrictReader(obj, "/o"))
    assert malformed.value.pointer == pointer


def test_a_null_is_an_absent_member_only_where_that_is_said():
    assert not StrictReader({"a": None}, "", nulls=True).has("a")
    assert StrictReader({"a": None}, "").has("a")


def test_only_an_object_has_members():
    with pytest.raises(MalformedError, match="the document must be an object"):
        StrictReader([], "")


def test_a_pointer_escapes_what_separates_its_steps():
    assert pointer_to(pointer_to("/a", "x/y~z"), 3) == "/a/x~1y~0z/3"
