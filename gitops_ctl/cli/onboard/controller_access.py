"""The certificate, the login and the secret values that `onboard` needs for a network controller.

As with a switch's host key, the certificate is settled first, so that no password goes to a server that is not trusted.
"""

import hashlib
import os
import re
import ssl
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

import click

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.cli.onboard.access import read_password_file
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.onboarding.model import AccessOptions
from gitops_ctl.documents.nac.controllers.resolve import build_alias
from gitops_ctl.network_controllers.direct import fetch_certificate, find_certificate_fault
from gitops_ctl.server.lab_processes import LabProcesses


def choose_trusted_certificates(endpoint: str, *, ca_file: Path | None, stored: bytes) -> bytes:
    """Return the PEM certificates that verify an endpoint; empty if the system's CAs do.

    They are those of `ca_file`, else the `stored` ones of an earlier run. Without either, a certificate that the system
    does not trust is shown, and pinned if the user confirms it. No option answers that question.
    """
    ca = _read_certificates(ca_file) if ca_file else stored
    fault = find_certificate_fault(endpoint, ca)
    if not fault:
        return ca

    presented = fetch_certificate(endpoint)
    fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(presented.decode())).digest().hex(":").upper()
    if ca:
        source = ca_file or "what an earlier run stored"
        message = f"its certificate, SHA-256 {fingerprint}, does not verify with {source}: {fault}"
        raise _refuse(
            endpoint, message, "if it is the right one, save it or its CA as PEM, and pass that with --ca-file"
        )
    if lasting := find_certificate_fault(endpoint, presented):
        hint = "use an address that the certificate names, or give the controller a valid certificate"
        raise _refuse(endpoint, f"its certificate cannot be pinned: {lasting}", hint)

    if _is_own_lab(endpoint):
        return presented

    echo("", f"No CA of this machine vouches for {endpoint} ({fault}). It presents the certificate", err=True)
    echo(f"  SHA-256 {fingerprint}", "", err=True)
    echo("Whoever holds its key gets the password. The controller's certificate page shows the right one.", err=True)
    hint = "run this in a terminal; or save the certificate or its CA as PEM, and pass that with --ca-file"
    if not sys.stdin.isatty():
        raise _refuse(endpoint, "its certificate is not known, and there is no terminal to ask in", hint)
    confirm("Trust this certificate?", hint=hint, err=True)
    return presented


def _is_own_lab(endpoint: str) -> bool:
    """Return True if the endpoint has a certificate that this user's running `gitops-ctl lab controller` made."""
    lab = LabProcesses("controller")
    return bool(lab.find_server()) and lab.ca.is_file() and not find_certificate_fault(endpoint, lab.ca.read_bytes())


def _refuse(endpoint: str, message: str, hint: str) -> Refused:
    message += "\nno password was sent to it, and nothing was written"
    return Refused(message, code=ErrorCode.CERTIFICATE_REFUSED, subject=endpoint, hint=hint)


def _read_certificates(file: Path) -> bytes:
    """Return the certificates in a PEM file, without a private key that it may also have."""
    blocks = re.findall(rb"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----", file.read_bytes())
    if not blocks:
        hint = "export the CA, or the controller's certificate, in PEM (Base64) format"
        raise Refused("the file has no PEM certificate", code=ErrorCode.USAGE, subject=str(file), hint=hint)
    return b"".join(block + b"\n" for block in blocks)


def ask_login(options: AccessOptions, *, domain: str, stored: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the data of the credentials Secret: from the options, else the `stored` one, else from prompts."""
    login = dict(stored)
    if domain:
        login["domain"] = domain.encode()
    if options.username and options.username.encode() != login.get("username"):
        login["username"] = options.username.encode()
        login.pop("password", None)
    password = read_password_file(options.password_file) if options.password_file else ""
    if password := password or ("" if "password" in login else os.environ.get(PASSWORD_VARIABLE, "")):
        login["password"] = os.fsencode(password)

    if "username" not in login:
        if options.confirmed or not sys.stdin.isatty():
            raise click.UsageError("the user name on the controller is missing: pass --username")
        login["username"] = click.prompt("User name on the controller", err=True).strip().encode()
    if "password" not in login:
        if not sys.stdin.isatty():
            hint = f"set {PASSWORD_VARIABLE} or give --password-file"
            raise click.UsageError(f"there is no terminal to ask for the password: {hint}")
        account = login["username"].decode(errors="replace")
        login["password"] = os.fsencode(click.prompt(f"Password of {account}", hide_input=True, err=True))
    return login


def ask_values(aliases: Sequence[str], *, confirmed: bool) -> dict[str, bytes]:
    """Return the value of each alias: from the variable that `!env` names in the data, else from a prompt."""
    variables = {build_alias(name): value for name, value in os.environ.items() if value}
    missing = {alias: alias.upper().replace("-", "_") for alias in aliases if alias not in variables}
    if missing and (confirmed or not sys.stdin.isatty()):
        message = f"the data needs the secret {format_list(list(missing.values()))}; nothing was written"
        hint = "set each as an environment variable, or run this in a terminal without --yes to be asked"
        raise Refused(message, code=ErrorCode.CREDENTIALS_MISSING, hint=hint)
    for alias, name in missing.items():
        variables[alias] = click.prompt(f"Value of {name}", hide_input=True, err=True)
    return {alias: os.fsencode(variables[alias]) for alias in aliases}
