"""Which rendered objects are decrypted later, and which are held."""

import base64

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.sops.encrypted_file import parse_encrypted_file
from gitops_ctl.sync.render.objects import mark_encrypted
from tests.support.documents.sops import SECRET_FIELDS, AgeKey
from tests.support.sync.render.inputs import config_map, manifest

pytestmark = pytest.mark.ci

KEY = AgeKey()
SECRET = manifest("Secret", "radius", metadata={"labels": {"team": "a"}}, stringData={"password": "tulip"})


def mark(text, sources):
    files = None if sources is None else [parse_encrypted_file("a.yaml", source.encode()) for source in sources]
    return mark_encrypted(load(text.encode(), file="output.yaml", allow_encrypted=True), files)


def test_a_secret_loses_the_metadata_of_sops_and_keeps_its_ciphertext():
    text = KEY.encrypt(SECRET, *SECRET_FIELDS)
    (document,) = mark(text, [text]).documents
    assert "sops" not in document.tree
    assert [(value.key, value.ciphertext) for value in document.encrypted] == [*document.tree["stringData"].items()]


@pytest.mark.parametrize(
    ("plain", "options", "sources"),
    [
        (SECRET, SECRET_FIELDS, lambda _text: None),
        (SECRET, SECRET_FIELDS, lambda _text: []),
        (SECRET, ("--encrypted-regex", "^(labels|stringData)$"), lambda text: [text]),
        (config_map("radius"), SECRET_FIELDS, lambda text: [text]),
    ],
    ids=["no decryption", "no file with the MAC", "metadata", "another kind"],
)
def test_what_cannot_be_decrypted_is_held_alone(plain, options, sources):
    text = KEY.encrypt(plain, *options)
    output = mark(text + config_map("other"), sources(text))
    assert [(problem.code, problem.object.name) for problem in output.problems] == [(ErrorCode.ENCRYPTED, "radius")]
    assert [document.id.name for document in output.documents] == ["other"]


def test_without_decryption_an_encrypted_file_in_a_secret_is_data_like_any_other():
    text = manifest("Secret", "file", data={"a": base64.b64encode(KEY.encrypt("a: b").encode()).decode()})
    assert [len(mark(text, sources).documents[0].encrypted) for sources in (None, [])] == [0, 1]


def test_the_metadata_of_a_dotenv_file_is_no_entry_of_the_secret():
    source = KEY.encrypt("USER=tulip\n", kind="dotenv")
    variables = dict(line.split("=", 1) for line in source.splitlines())
    data = {name: base64.b64encode(text.encode()).decode() for name, text in variables.items()}
    (document,) = mark(manifest("Secret", "made", data=data), [source]).documents
    assert [*document.tree["data"]] == [value.key for value in document.encrypted] == ["USER"]
