"""Prepares one command for a device, and sends it. It takes no lock, so that no write or upgrade waits for it."""

import asyncio
import json
from dataclasses import dataclass, replace

from gitops_ctl.api.cisco.device_operation import (
    HISTORY_OFF,
    MAX_OUTPUT_BYTES,
    RUN_WITHIN_S,
    OperationOutput,
    OperationRequest,
)
from gitops_ctl.api.names import ANNOTATION_SSH_PORT
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.access.command_client import CommandReply
from gitops_ctl.devices.access.credentials import SshEndpoint, build_shell_endpoint, select_ssh_port
from gitops_ctl.devices.diagnostics.model import DiagnosticState
from gitops_ctl.devices.diagnostics.worker.dependencies import DiagnosticsDependencies
from gitops_ctl.devices.drivers.diagnostics import DiagnosticCommand, Diagnostics
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.worker.device_context import DeviceContext, require_endpoint
from gitops_ctl.devices.yang.encoding.masking import mask_text
from gitops_ctl.devices.yang.secret_mask import SecretMask, compile_search


@dataclass(frozen=True, slots=True)
class PreparedCommand:
    """A command with all that is needed to send it and to mask its output."""

    command: DiagnosticCommand
    driver: Diagnostics
    netconf: SshEndpoint
    command_line: SshEndpoint
    mask: SecretMask


async def prepare_command(
    deps: DiagnosticsDependencies,
    context: DeviceContext,
    device: Device,
    driver: Diagnostics,
    command: DiagnosticCommand,
) -> PreparedCommand:
    """Read the Secrets needed to send a command and mask its output. Contacts no device; raises GitopsError."""
    endpoint = require_endpoint(await context.reload_credentials(), subject=device.name)
    if (port := select_ssh_port(device.annotations, endpoint)) is None:
        message = f"{ANNOTATION_SSH_PORT} of CiscoDevice {device.name} is not a port from 1 to 65535"
        raise Refused(message, code=ErrorCode.SCHEMA, hint="correct the annotation")
    secret = await deps.devices.deps.secrets.read(get_str(device.spec, "credentialSecretRef", "name"))
    command_line = build_shell_endpoint(endpoint, port, secret.data if secret else {})
    mask = SecretMask(await deps.fetch_mask_key())
    for value in (*endpoint.login.secrets, *await deps.fetch_secrets(device.name)):
        # A device repeats a wrong argument, so masking what the user typed would confirm a guess.
        for line in value.splitlines():
            if not compile_search([line]).search(command.text):
                mask.remember(line)
    return PreparedCommand(command, driver, endpoint, command_line, mask)


async def read_transcript(deps: DiagnosticsDependencies, device: str, command: str) -> DiagnosticState:
    """Return the state of an operation whose output is the transcript of the device's last failed write.

    The output is empty if there is none, and `command` only labels it. The current values of the device's Secrets are
    redacted, because they may be newer than the transcript. Raises GitopsError.
    """
    secrets = compile_search(await deps.fetch_secrets(device))
    try:
        stored = await asyncio.to_thread(deps.read_transcript, device)
    except OSError as error:
        return DiagnosticState("Failed", "VolumeUnusable", f"the worker cannot read its volume: {error}")
    text = secrets.sub(REDACTED, stored)[:MAX_OUTPUT_BYTES]
    return DiagnosticState(
        "Succeeded", "Completed", output=OperationOutput(command=command, output=text, redacted=bool(text))
    )


async def read_history(deps: DiagnosticsDependencies, request: OperationRequest) -> DiagnosticState:
    """Answer a query of the configuration history, and return the operation's final state with that output.

    The state is Failed if the history is off, or the query is missing or cannot be answered.
    """
    if deps.answer_history is None:
        return DiagnosticState("Failed", HISTORY_OFF, "the history is turned off")
    if request.history is None:
        return DiagnosticState("Failed", "HistoryUnreadable", "spec.operation.history is missing")
    try:
        text = await deps.answer_history(request.history)
    except GitopsError as error:
        return DiagnosticState("Failed", "HistoryUnreadable", error.message)
    return DiagnosticState("Succeeded", "Completed", output=OperationOutput(command=request.commands[0], output=text))


async def send_command(deps: DiagnosticsDependencies, prepared: PreparedCommand) -> DiagnosticState:
    """Run a read-only command on the device once, and return the operation's final state with the masked output.

    A plain ping goes over NETCONF if the device can do that, and anything else over SSH. A failure is not raised.
    """
    try:
        if (state := await _send_ping(deps, prepared)) is not None:
            return state
    except GitopsError as error:
        return DiagnosticState("Failed", "ConnectionFailed", error.message)
    endpoint = prepared.command_line
    text = prepared.command.text
    try:
        reply = await deps.commands.run_command(endpoint, text, limit_bytes=MAX_OUTPUT_BYTES, limit_s=RUN_WITHIN_S)
    except GitopsError as error:
        fix = f"the login needs SSH on port {endpoint.port} (see {ANNOTATION_SSH_PORT}), and its key in known_hosts"
        return DiagnosticState("Failed", "ConnectionFailed", f"{error.message}; {fix}")
    output = await asyncio.to_thread(build_output, text, reply, prepared.mask)
    return replace(_judge_reply(prepared.driver, reply), output=output)


async def _send_ping(deps: DiagnosticsDependencies, prepared: PreparedCommand) -> DiagnosticState | None:
    """Run a plain ping over NETCONF and return its result, or None if the command needs the command line."""
    if (target := prepared.command.ping) is None:
        return None
    async with deps.netconf.session(prepared.netconf) as session:
        reading = await prepared.driver.ping(session, target, deps.devices.deps.clock)
    if reading is None:
        return None
    if not reading.value:
        return DiagnosticState("Failed", "CommandRejected", "; ".join(reading.gaps))
    entry = reading.value[0]
    output = build_output(prepared.command.text, CommandReply(f"{target.address}: {entry.state}"), prepared.mask)
    if entry.is_up:
        return DiagnosticState("Succeeded", "Completed", output=output)
    return DiagnosticState("Failed", "Unanswered", "no echo was answered", output)


def _judge_reply(driver: Diagnostics, reply: CommandReply) -> DiagnosticState:
    if reply.end == "timed out":
        return DiagnosticState("Failed", "CommandTimedOut", f"the command did not end within {RUN_WITHIN_S} s")
    if reply.end == "connection lost":
        return DiagnosticState("Failed", "ConnectionFailed", "the connection ended before the command")
    if driver.is_rejected(reply.text):
        return DiagnosticState("Failed", "CommandRejected", "the device did not run the command")
    if driver.is_unanswered(reply.text):
        return DiagnosticState("Failed", "Unanswered", "no echo was answered")
    return DiagnosticState("Succeeded", "Completed")


def build_output(command: str, reply: CommandReply, mask: SecretMask) -> OperationOutput:
    """Turn a device's reply into the output for the status: printable, without secrets, and cut to the limit."""
    lines = reply.text.replace("\r", "").split("\n")
    if reply.end != "complete":
        lines.pop()  # it can end in the first half of a secret
    text = "\n".join(map(_drop_controls, lines)).strip("\n")
    masked = mask_text(text, mask)
    kept = []
    size = 0
    for line in masked.split("\n"):
        if (size := size + len(json.dumps(line))) > MAX_OUTPUT_BYTES:
            break
        kept.append(line)
    is_cut = reply.end != "complete" or size > MAX_OUTPUT_BYTES
    return OperationOutput(command=command, output="\n".join(kept), truncated=is_cut, redacted=masked != text)


def _drop_controls(line: str) -> str:
    """Remove control characters from a line. A neighbor chooses its own name, and could move the reader's cursor."""
    return line if line.isprintable() else "".join(filter(str.isprintable, line.expandtabs()))
