"""The main function shared by the fetch and push children.

A child reads one JSON message from stdin and writes `{"ok": ...}` or `{"error": ...}` to stdout. It uses the standard
`json` module, because importing msgspec would add a tenth to its startup time.
"""

import json
import os
import sys
from collections.abc import Callable
from typing import NoReturn

import pygit2

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.repository.remote.errors import out_of_memory_error, sanitize
from gitops_ctl.core.repository.remote.fetch import FetchRequest, error_to_json
from gitops_ctl.core.sandbox.limits import apply_limits, die_with_parent


def serve(handle: Callable[[JsonObject, FetchRequest], JsonObject], *, local_error: str, code: ErrorCode) -> NoReturn:
    """Handle one message within the request's limits, and exit with code 0 once a response is written.

    Args:
        handle: returns the result for a message and its decoded request.
        local_error: the message for a failure of the local repository, with a `{url}` placeholder.
        code: the error code for such a failure.
    """
    die_with_parent()
    message: JsonObject = json.load(sys.stdin.buffer)
    request = FetchRequest.from_json(get_object(message, "request"))
    limits = request.limits
    url = request.url.display
    try:
        apply_limits(memory_bytes=limits.memory_bytes, cpu_s=max(int(limits.timeout_s), 1) + 1, file_bytes=limits.bytes)
        response: JsonObject = {"ok": handle(message, request)}
    except GitopsError as error:
        response = {"error": error_to_json(error)}
    except MemoryError:
        response = {"error": error_to_json(out_of_memory_error(url, limit_bytes=limits.memory_bytes))}
    except (pygit2.GitError, OSError) as error:
        text = f"{local_error.format(url=url)}: {sanitize(str(error))}"
        response = {"error": error_to_json(TransientError(text, code=code))}
    sys.stdout.buffer.write(json.dumps(response).encode())
    sys.stdout.buffer.flush()
    os._exit(0)  # interpreter shutdown would add a tenth to a small fetch
