"""Parses the Secret of an sftp image source, which is bound to exactly one server.

Only workers decode it. No message of this module contains a value from the Secret.
"""

from collections.abc import Mapping

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.url_policy import ImageEndpoint
from gitops_ctl.devices.access.credentials import SshEndpoint, parse_ssh_endpoint
from gitops_ctl.devices.model.names import PURPOSE, PURPOSE_IMAGE_SOURCE


def parse_image_login(data: Mapping[str, bytes], *, labels: Mapping[str, str], endpoint: ImageEndpoint) -> SshEndpoint:
    """Return the login and the pinned host keys for the image server.

    Args:
        data: the decoded values of the Secret.
        labels: the labels of the Secret.
        endpoint: the parsed URL, which the Secret must be bound to.

    Raises:
        Refused: IMAGE_CREDENTIAL_INVALID: the Secret is invalid, or meant for another purpose or server.
    """
    if labels.get(PURPOSE) != PURPOSE_IMAGE_SOURCE:
        raise _build_secret_error(f"it lacks the label {PURPOSE}={PURPOSE_IMAGE_SOURCE}", endpoint)
    bound = {"allowedScheme": endpoint.scheme, "allowedHost": endpoint.host, "allowedPort": str(endpoint.port)}
    for key, expected in bound.items():
        if data.get(key, b"").decode("utf-8", "replace").strip() != expected:
            raise _build_secret_error(
                f"{key} does not match the {key.removeprefix('allowed').lower()} of the URL", endpoint
            )
    try:
        return parse_ssh_endpoint(data, name=str(endpoint), address=endpoint.host, port=endpoint.port)
    except GitopsError as error:
        raise _build_secret_error(error.message, endpoint) from None


def _build_secret_error(detail: str, endpoint: ImageEndpoint) -> Refused:
    message = f"invalid Secret for the image source: {detail}"
    return Refused(message, code=ErrorCode.IMAGE_CREDENTIAL_INVALID, subject=str(endpoint))
