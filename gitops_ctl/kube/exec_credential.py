"""Get credentials from a kubeconfig exec plugin (client.authentication.k8s.io).

The plugin is run here because the client library has no timeout and deadlocks when the plugin fills its stderr pipe. As
with kubectl, the plugin inherits stderr, so the user sees login prompts. Only the CLI uses this module; the manager
rejects such kubeconfigs.
"""

import asyncio
import contextlib
import json
import os
import signal
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.core.system.linux import memory_file

EXEC_LIMIT_S: Final = 30.0
LOGIN_LIMIT_S: Final = 300.0
"""Timeout on a terminal, where the user may have to log in first."""

OUTPUT_LIMIT_BYTES: Final = 1024 * 1024


async def run_exec_plugin(
    spec: JsonObject, *, cluster: JsonObject | None = None, limit_s: float | None = None
) -> JsonObject:
    """Run a kubeconfig's exec plugin, and return the `status` of its ExecCredential: a token or key pair, and expiry.

    Args:
        spec: the `exec` section of the kubeconfig's user.
        cluster: cluster information to pass to the plugin.
        limit_s: overrides the timeout of 30 s, or five minutes on a terminal.

    Raises:
        BlockedError: the plugin is missing, needs a terminal, failed, timed out, or printed no credential.
        Refused: the exec section has no command.
    """
    command = [get_str(spec, "command"), *(str(argument) for argument in get_list(spec, "args"))]
    if not command[0]:
        raise Refused("the exec section has no command", code=ErrorCode.CLUSTER_UNREACHABLE)
    mode = get_str(spec, "interactiveMode")
    interactive = mode != "Never" and os.isatty(0)
    if mode == "Always" and not interactive:
        raise _plugin_error(f"{command[0]} needs a terminal (interactiveMode: Always)")
    environment = _build_environment(spec, {"interactive": interactive, **({"cluster": cluster} if cluster else {})})
    # Not a pipe: a background child of the plugin could keep it open, and the read would never end.
    with memory_file(b"") as path, Path(path).open("r+b") as out:  # noqa: ASYNC230  an in-memory file
        await _run(command, environment=environment, out=out.fileno(), interactive=interactive, limit_s=limit_s)
        out.seek(0)
        output = out.read(OUTPUT_LIMIT_BYTES + 1)
    return _parse_credential(output, command=command[0], api_version=get_str(spec, "apiVersion"))


async def _run(
    command: list[str], *, environment: dict[str, str], out: int, interactive: bool, limit_s: float | None
) -> None:
    """Run an exec plugin with its stdout on the descriptor `out`. Raise BlockedError if it fails or times out.

    On a terminal it shares our session, so that it can prompt. Otherwise a timeout kills its whole process group.
    """
    attended = interactive or os.isatty(2)
    limit_s = limit_s or (LOGIN_LIMIT_S if attended else EXEC_LIMIT_S)
    stdin = None if interactive else asyncio.subprocess.DEVNULL
    try:
        process = await asyncio.create_subprocess_exec(
            *command, env=environment, stdin=stdin, stdout=out, start_new_session=not attended
        )
    except OSError as error:
        raise _plugin_error(f"{command[0]} cannot be started: {error.strerror}") from error
    try:
        async with asyncio.timeout(limit_s):
            await process.wait()
    except TimeoutError as error:
        raise _plugin_error(f"{command[0]} returned no credential within {limit_s:g} s") from error
    finally:
        if process.returncode is None:
            with contextlib.suppress(ProcessLookupError):
                (os.kill if attended else os.killpg)(process.pid, signal.SIGKILL)
            await process.wait()
    if process.returncode != 0:
        raise _plugin_error(f"{command[0]} exited with status {process.returncode}")


def _build_environment(spec: JsonObject, request_spec: JsonObject) -> dict[str, str]:
    request = {"apiVersion": get_str(spec, "apiVersion"), "kind": "ExecCredential", "spec": request_spec}
    plugin_env = {
        get_str(item, "name"): get_str(item, "value") for item in get_objects(spec, "env") if get_str(item, "name")
    }
    return {**os.environ, **plugin_env, "KUBERNETES_EXEC_INFO": json.dumps(request, default=str)}


def _parse_credential(out: bytes, *, command: str, api_version: str) -> JsonObject:
    try:
        obj = json.loads(out) if len(out) <= OUTPUT_LIMIT_BYTES else EMPTY
    except ValueError, RecursionError:
        obj = EMPTY
    if not isinstance(obj, dict) or obj.get("kind") != "ExecCredential" or obj.get("apiVersion") != api_version:
        raise _plugin_error(f"{command} printed no ExecCredential of {api_version}")
    status = get_object(obj, "status")
    pair = get_str(status, "clientCertificateData") and get_str(status, "clientKeyData")
    if not get_str(status, "token") and not pair:
        raise _plugin_error(f"{command} printed neither a token nor a certificate with its key")
    return status


def _plugin_error(message: str) -> BlockedError:
    return BlockedError(
        message,
        code=ErrorCode.CLUSTER_UNREACHABLE,
        hint="run the plugin manually to see the error, or use another context",
    )
