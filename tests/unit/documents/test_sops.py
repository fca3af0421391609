"""Decryption of files that the real sops encrypted."""

import base64
import json

import pytest
import yaml

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.sops.decryption import decrypt_file, parse_identities
from gitops_ctl.documents.sops.encrypted_file import DecryptionError, parse_encrypted_file
from gitops_ctl.documents.sops.marking import mark_document
from gitops_ctl.documents.sops.secret import list_encrypted_values
from tests.support.documents.sops import SECRET_FIELDS, AgeKey

pytestmark = pytest.mark.ci

KEY, OTHER_KEY = AgeKey(), AgeKey()
SECRETS = """\
# radius
apiVersion: v1
kind: Secret
metadata: {name: radius, creationTimestamp: null}
clear: {flag: true, ratio: 1.50, whole: 2.0, large: 1e21, day: 2020-01-01, word: yes, hex: 0x1f, empty: []}
stringData:
  # a comment
  key: "tulip é\\n"
  empty: ""
  typed:
    # a comment in a list
    - [5, 1.5, true, null]
---
apiVersion: v1
kind: Secret
metadata: {name: tacacs}
data: {key: cm9zZQ==}
"""


def decrypt(text, *keys):
    file = parse_encrypted_file("a", text.encode())
    return decrypt_file(file, parse_identities(key.file for key in keys or [KEY]))


@pytest.fixture(scope="module")
def encrypted():
    return KEY.encrypt(SECRETS, *SECRET_FIELDS)


@pytest.mark.parametrize("options", [(), SECRET_FIELDS, (*SECRET_FIELDS, "--mac-only-encrypted")])
def test_yaml_decrypts_to_the_values_that_sops_gives(options):
    first, second = decrypt(KEY.encrypt(SECRETS, *options)).documents
    assert first["stringData"] == {"key": "tulip é\n", "empty": "", "typed": [[5, 1.5, True, None]]}
    assert (first["clear"]["flag"], first["clear"]["ratio"], first["clear"]["hex"]) == (True, 1.5, 31)
    assert second == {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "tacacs"}, "data": {"key": "cm9zZQ=="}}


@pytest.mark.parametrize(
    ("kind", "plain", "read"),
    [
        ("yaml", b"a: {b: null, c: [1, x]}\n", yaml.safe_load),
        ("json", b'{"a": {"b": null, "c": [1, 2.5, "\\ud83c\\udf37"]}, "d_unencrypted": 1.0}', json.loads),
        ("dotenv", b"A=one\\ntwo\nB=\nC=x=y\n", bytes),
        ("binary", b"\x00\xff\xfe binary", bytes),
    ],
)
def test_a_whole_file_keeps_its_format(kind, plain, read):
    assert read(decrypt(KEY.encrypt(plain, kind=kind)).format()) == read(plain)


def test_line_ends_a_byte_order_mark_and_a_leading_marker_change_nothing(encrypted):
    assert decrypt("\ufeff---\n" + encrypted.replace("\n", "\r\n")).values == decrypt(encrypted).values


def test_any_recipient_can_decrypt_and_a_stranger_is_told_the_recipients():
    text = KEY.encrypt(SECRETS, also=OTHER_KEY)
    assert decrypt(text, AgeKey(), OTHER_KEY).values == decrypt(text, KEY).values
    with pytest.raises(DecryptionError, match=KEY.recipient):
        decrypt(text, AgeKey())


def swap_values(text):
    first, second = (line.split(": ")[1] for line in text.splitlines() if line.startswith("    key: ENC"))
    return text.replace(first, "@").replace(second, first).replace("@", second)


@pytest.mark.parametrize(
    "tamper",
    [
        lambda text: text.replace("name: radius", "name: stolen"),
        lambda text: text.replace('    empty: ""\n', "    added: x\n"),
        lambda text: text.replace('lastmodified: "2', 'lastmodified: "1'),
        lambda text: text.replace("    version:", "    mac_only_encrypted: true\n    version:"),
        lambda text: text.replace("    mac: ENC", "    mac: x"),
        swap_values,
    ],
)
def test_a_file_that_was_changed_without_the_key_is_refused(encrypted, tamper):
    with pytest.raises(DecryptionError) as raised:
        decrypt(tamper(encrypted))
    assert "tulip" not in str(raised.value)


def test_a_dropped_document_is_refused(encrypted):
    with pytest.raises(DecryptionError, match="MAC"):
        decrypt(encrypted.partition("\n---\n")[0])


@pytest.mark.parametrize(
    "data",
    [b"a: 1", b"a: ENC[AES256_GCM,x", b"\xff ENC[AES256_GCM,", b"a: &a [x]\nb: *a\nsops: {mac: 'ENC[AES256_GCM,'}"],
)
def test_other_content_is_no_sops_file(data):
    assert parse_encrypted_file("a", data) is None


@pytest.mark.parametrize("key", ["enc", "recipient", "lastmodified"])
def test_json_with_half_a_surrogate_pair_is_refused_as_encrypted(key):
    text = KEY.encrypt('{"a": "x"}', kind="json").replace(f'"{key}": "', f'"{key}": "\\ud800')
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}, "stringData": {"file": text}}
    (document,) = load(json.dumps(secret).encode(), file="a.json").documents

    assert mark_document(document, []).code is ErrorCode.ENCRYPTED


def test_each_value_of_a_secret_is_traced_to_its_file(encrypted):
    file = parse_encrypted_file("a", encrypted.encode())
    text, encoded = file.documents[0]["stringData"]["key"], file.documents[1]["data"]["key"]
    data = {"text": text, "file": encrypted, "plain": "x", "foreign": text.replace("data:", "data:AAAA")}
    secret = {
        "data": {"encoded": encoded} | {key: base64.b64encode(item.encode()).decode() for key, item in data.items()}
    }
    assert [(value.key, value.holds, value.source is file) for value in list_encrypted_values(secret, [file])] == [
        ("encoded", "base64", True),
        ("text", "text", True),
        ("file", "file", False),
        ("foreign", "text", False),
    ]
