"""The copy of the worker's key in a Secret."""

from base64 import b64decode, b64encode

import pytest

from gitops_ctl.core.errors import Forbidden, NotFound, Unavailable
from gitops_ctl.devices.config.worker.masking import KEY_FILE, MaskKeyCopy, MaskKeyFile, fetch_shared_key
from gitops_ctl.devices.config.worker.model import ConfigBlocked

ON_VOLUME, IN_SECRET = b"v" * 32, b"s" * 32


class SecretClient:
    """Has one Secret, or fails with `error`."""

    def __init__(self, key=b"", error=None):
        self.key, self.error, self.reads, self.clock = key, error, 0, self

    def boot_s(self):
        return 0.0

    async def get(self, _path):
        self.reads += 1
        if self.error is not None:
            raise self.error
        return {"data": {KEY_FILE: b64encode(self.key).decode()}}

    find = get

    async def patch_merge(self, _path, body, *, manager):
        self.key = b64decode(body["data"][KEY_FILE])


@pytest.mark.parametrize(
    ("volume", "secret", "expected"),
    [(None, IN_SECRET, IN_SECRET), (ON_VOLUME, b"", ON_VOLUME), (ON_VOLUME, IN_SECRET, ON_VOLUME)],
)
async def test_both_end_with_the_key_of_the_volume_or_else_of_the_secret(tmp_path, volume, secret, expected):
    if volume:
        (tmp_path / KEY_FILE).write_bytes(volume)
    client = SecretClient(secret)
    copy = MaskKeyCopy(MaskKeyFile(tmp_path), client, "campus")
    await copy.update()
    await copy.update()
    assert ((tmp_path / KEY_FILE).read_bytes(), client.key, client.reads) == (expected, expected, 1)


async def test_a_new_volume_gets_no_new_key_while_the_secret_cannot_be_read(tmp_path):
    file, client = MaskKeyFile(tmp_path), SecretClient(IN_SECRET, Unavailable("no answer"))
    copy = MaskKeyCopy(file, client, "campus")
    with pytest.raises(Unavailable):
        await copy.update()
    client.error = None
    await copy.update()
    assert file.load() == IN_SECRET


async def test_a_missing_right_is_reported_and_a_deleted_secret_is_not(tmp_path):
    file = MaskKeyFile(tmp_path)
    with pytest.raises(Forbidden):
        await MaskKeyCopy(file, SecretClient(error=Forbidden("no rule")), "campus").update()
    assert not file.exists()

    await MaskKeyCopy(file, SecretClient(error=NotFound("no Secret")), "campus").update()
    assert len(file.load()) == 32


async def test_a_further_worker_waits_for_the_key_of_the_first_and_creates_none(tmp_path):
    file, client = MaskKeyFile(tmp_path), SecretClient()
    with pytest.raises(ConfigBlocked):
        await fetch_shared_key(file, client, "campus")
    assert (file.exists(), client.key) == (False, b"")
    client.key = IN_SECRET
    await fetch_shared_key(file, client, "campus")
    assert (tmp_path / KEY_FILE).read_bytes() == IN_SECRET
