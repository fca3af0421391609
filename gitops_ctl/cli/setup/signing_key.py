"""Sets up commit signing in one repository, and creates a key for a user who has none."""

import getpass
import os
from pathlib import Path

import click
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from gitops_ctl.cli.output import echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.git_cli import read_git_config, run_git
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.trust.policy.public_keys import NamedKey, read_git_signing_key, read_key_entries


def read_keys(person: NamedKey) -> list[JsonObject]:
    """Read a person's key file as key entries for the trust policy, and print any warnings.

    Raises Refused if the file has no usable key.
    """
    return read_key_entries(person, warn=lambda text: echo(f"warning: {text}", err=True))


def get_own_key_path() -> Path:
    """Return the path of the SSH signing key that gitops-ctl creates for a user who has none. It may not exist yet."""
    return Path(os.environ.get("XDG_CONFIG_HOME") or Path.home() / ".config") / "gitops-ctl" / "signing-key"


def require_ssh_signing(directory: Path, *, key: Path | None) -> None:
    """Refuse a signing key that is not an SSH key, since it is to be written into a new trust policy.

    It checks `key` or, if that is None, the key that Git is set to sign with. Having no key passes.
    """
    if key is not None:
        if "ssh" not in read_keys(NamedKey("", str(key)))[0]:
            raise click.UsageError("--key takes an SSH key")
    elif has_signing_key(directory) and read_git_config("gpg.format", directory=directory) != "ssh":
        raise Refused(
            "git signs with OpenPGP, whose certificate cannot be exported for you",
            code=ErrorCode.USAGE,
            hint="pass an SSH key with --key, or run `gitops-ctl trust init --key NAME=FILE` with the certificate",
        )


def has_signing_key(directory: Path) -> bool:
    """Return True if the Git setting `user.signingKey` is set for `directory`."""
    return bool(read_git_config("user.signingkey", directory=directory))


def configure_signing(directory: Path, *, key: Path | None) -> NamedKey:
    """Fill in the Git settings that a signed commit needs, for this repository only. Return the signer's name and key.

    It signs with `key`, else with the key that Git has, else with an SSH key of gitops-ctl, which is created if
    missing.
    """
    require_ssh_signing(directory, key=key)
    settings = {"commit.gpgSign": "true"}
    if key is not None or not has_signing_key(directory):
        settings |= {"gpg.format": "ssh", "user.signingKey": str((key or _ensure_own_key()).absolute())}
    for name, value in (("user.name", "{}"), ("user.email", "{}@localhost")):
        if not read_git_config(name, directory=directory):
            settings[name] = value.format(_get_login())
            echo(f"git has no {name}, so this repository uses {settings[name]}", err=True)
    for name, value in settings.items():
        run_git("config", "--local", name, value, directory=directory)
    return read_git_signing_key(directory)


def _get_login() -> str:
    try:
        return getpass.getuser()
    except KeyError, OSError:  # a container's user may have no name
        return "first-person"


def _ensure_own_key() -> Path:
    file = get_own_key_path()
    if not file.exists():
        key = Ed25519PrivateKey.generate()
        file.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        file.with_suffix(".pub").write_bytes(
            key.public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH) + b"\n"
        )
        write_private(file, key.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()))
        echo(f"created the signing key {file}; back it up, and give it a passphrase with `ssh-keygen -p -f`", err=True)
    return file
