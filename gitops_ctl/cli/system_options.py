"""The options that `up` and `server install` share, and that a local system remembers."""

import os
import re
import socket
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from ipaddress import ip_address
from pathlib import Path
from typing import Final

import click
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from gitops_ctl.api import patterns
from gitops_ctl.cli.connection import run_async
from gitops_ctl.cli.history_option import history_option
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.run.device_options import image_source_allow_option
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.name_formats import is_dns_label
from gitops_ctl.core.system.ports import format_url
from gitops_ctl.devices.model.names import DEFAULT_HISTORY_SESSIONS, MAX_HISTORY_SESSIONS
from gitops_ctl.devices.nodes.options import MAX_NETWORK_WORKERS
from gitops_ctl.notify.options import parse_settings, read_settings_file
from gitops_ctl.notify.trial import list_invalid_chats
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.workers.sizing import DEVICES_PER_WORKER, MOST_AUTOMATIC_WORKERS

DEFAULT_PORT: Final = 6443
_AUTOMATIC: Final = "auto"
_PORTS: Final = range(1024, 65536)
_ALL_ADDRESSES: Final = "0.0.0.0"  # noqa: S104 - what `:PORT` asks for
_MAX_CA_BYTES: Final = 64 * 1024
"""The supervisor gets its options as one argument, which Linux limits to twice this size."""


@dataclass(frozen=True, slots=True)
class SystemFlags:
    """The command-line options that change `SystemOptions`. An empty value keeps the remembered one."""

    devices: str
    controllers: str
    listen: tuple[str, int] | None
    names: tuple[str, ...]
    audit: bool
    history: str
    image_source_allow: tuple[str, ...]
    image_source_ca: str
    endpoints: bytes | None = field(repr=False)
    no_notifications: bool
    metrics_address: str
    no_metrics: bool
    network_workers: str
    history_sessions: int | None
    packed_storage: bool | None = None
    nodes: int = 0
    forge: bool = False


def validate_optional_namespace(_context: click.Context, _option: click.Parameter, value: str | None) -> str:
    """Validate a namespace option as a Click callback, and return it, or "" if it is not given."""
    if value is not None and not is_dns_label(value):
        raise click.BadParameter(f"{value!r} is not a namespace: use up to 63 lower-case letters, digits and inner '-'")
    return value or ""


def _parse_listen(_context: click.Context, _option: click.Parameter, value: str | None) -> tuple[str, int] | None:
    if value is None:
        return None
    match = re.fullmatch(r"(\[.+\]|[^:]+):([0-9]{1,5})", value)
    host, port = (match[1], int(match[2])) if match else (value, DEFAULT_PORT)
    if not (address := _normalize_address(host.removeprefix("[").removesuffix("]"))) or port not in _PORTS:
        raise click.BadParameter(
            f"{value!r} is not an IP address with an optional port from 1024, such as 0.0.0.0:6443"
        )
    return address, port


def _parse_names(_context: click.Context, _option: click.Parameter, values: tuple[str, ...]) -> tuple[str, ...]:
    names = tuple(_normalize_address(value) or value.lower() for value in values)
    for name in names:
        if not _normalize_address(name) and not re.fullmatch(patterns.NAME, name):
            raise click.BadParameter(f"{name!r} is neither a host name nor an IP address")
    return names


def _validate_worker_count(_context: click.Context, _option: click.Parameter, value: str | None) -> str:
    if value not in (None, _AUTOMATIC, *map(str, range(1, MAX_NETWORK_WORKERS + 1))):
        raise click.BadParameter(f"{value!r} is neither `{_AUTOMATIC}` nor a number from 1 to {MAX_NETWORK_WORKERS}")
    return value or ""


def _read_certificates(_context: click.Context, _option: click.Parameter, file: Path | None) -> str:
    """Return the certificates of a PEM file, without any key in it. The service could not read the user's file."""
    if file is None:
        return ""

    with file.open("rb") as stream:
        content = stream.read(_MAX_CA_BYTES + 1)
    if len(content) > _MAX_CA_BYTES:
        raise click.BadParameter(f"{file} has over 64 KiB: give only your own CAs, since the system's are trusted too")
    try:
        certificates = x509.load_pem_x509_certificates(content)
    except ValueError:
        raise click.BadParameter(f"{file} has no valid certificate in PEM form (BEGIN CERTIFICATE)") from None
    return "".join(certificate.public_bytes(Encoding.PEM).decode() for certificate in certificates)


def _read_endpoints(_context: click.Context, _option: click.Parameter, value: str | None) -> bytes | None:
    """Return the content of a valid file of endpoints. The service could not read the user's file."""
    if value is None:
        return None
    if "://" in value:
        raise click.BadParameter("give a file, since a URL is a secret; see docs/howto/monitoring.md#notifications")

    content = read_settings_file(Path(value))
    settings = parse_settings(content, path=Path(value))
    if not settings.endpoints:
        raise click.BadParameter(f"{value} lists no endpoint; to send nothing, use --no-notifications")
    if invalid := run_async(list_invalid_chats(settings, clock=SystemClock())):
        raise click.BadParameter(
            f"{value}: the `chat` of {format_list(invalid)} is not a valid Apprise URL; "
            "https://pypi.org/project/apprise/ has the form for each service"
        )
    return content


def _parse_metrics_address(_context: click.Context, _option: click.Parameter, value: str | None) -> str:
    if value is None:
        return ""

    match = re.fullmatch(r"(\[.+\]|[^:]*):([0-9]{1,5})", value)
    address = match and _normalize_address(match[1].strip("[]") or _ALL_ADDRESSES)
    if not match or not address or int(match[2]) not in _PORTS:
        raise click.BadParameter(f"{value!r} is not an IP address with a port from 1024, such as 127.0.0.1:9090")
    return format_url(address, int(match[2])).removeprefix("https://")


def require_free_metrics_address(options: SystemOptions, system: SystemDirectory) -> None:
    """Raise click.UsageError if the system could not listen on its metrics address."""
    host, _, port = options.metrics_address.rpartition(":")
    if not host:
        return
    if int(port) == options.port:
        raise click.UsageError(f"--metrics-address needs another port than {port}, which the API server has")

    is_own_port = system.is_locked() and _load_running_options(system).metrics_address.endswith(f":{port}")
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    try:
        socket.create_server((host.strip("[]"), 0 if is_own_port else int(port)), family=family).close()
    except OSError as error:
        message = f"cannot serve metrics on {options.metrics_address}: {os.strerror(error.errno or 0)}"
        raise click.UsageError(f"{message}; choose another --metrics-address") from error


def require_same_monitoring(options: SystemOptions, system: SystemDirectory) -> None:
    """Raise BlockedError if a running system would not follow the options. It does reload changed endpoints."""
    running = (system.endpoints.exists(), _load_running_options(system).metrics_address)
    if running != (options.has_endpoints(system), options.metrics_address):
        raise BlockedError(
            "the running system cannot turn notifications on or off, or change its metrics address",
            code=ErrorCode.LOCAL_BUSY,
            subject=str(system.path),
            hint=f"stop it with `{system.format_command('down')}` and run this command again; its data is kept",
        )


def require_same_workers(options: SystemOptions, system: SystemDirectory) -> None:
    """Raise BlockedError if a running system was started with other options for its network workers."""
    running = _load_running_options(system)
    if (running.network_workers, running.history_sessions) != (options.network_workers, options.history_sessions):
        raise BlockedError(
            "the running system cannot change --network-workers or --history-sessions",
            code=ErrorCode.LOCAL_BUSY,
            subject=str(system.path),
            hint=f"stop it with `{system.format_command('down')}` and run this command again; its data is kept",
        )


def _load_running_options(system: SystemDirectory) -> SystemOptions:
    try:
        return SystemOptions.load(system)
    except BlockedError:  # --reset mends damaged options
        return SystemOptions()


def _normalize_address(text: str) -> str:
    """Return the usual form of an IP address, or "" for anything else."""
    try:
        return "" if "%" in text else str(ip_address(text))
    except ValueError:
        return ""


_MONITORING_OPTIONS: Final = (
    click.option("--no-metrics", is_flag=True, help="Forget --metrics-address."),
    click.option(
        "--metrics-address",
        metavar="ADDRESS:PORT",
        callback=_parse_metrics_address,
        help="Serve /metrics of the manager and all workers here, without a login.",
    ),
    click.option("--no-notifications", is_flag=True, help="Delete the kept notification endpoints."),
    click.option(
        "--notifications-file",
        "endpoints",
        metavar="FILE",
        callback=_read_endpoints,
        help="File of notification endpoints, such as a chat or a webhook. A copy is kept.",
    ),
)


_WORKER_OPTIONS: Final = (
    click.option(
        "--history-sessions",
        type=click.IntRange(0, MAX_HISTORY_SESSIONS),
        help="How many switches each network worker keeps a session with, to hear of changes for the history. "
        f"Default: {DEFAULT_HISTORY_SESSIONS}.",
    ),
    click.option(
        "--network-workers",
        metavar=f"{_AUTOMATIC}|COUNT",
        callback=_validate_worker_count,
        help=f"How many processes share the switches, up to {MAX_NETWORK_WORKERS}. Default: `{_AUTOMATIC}`, one for each "
        f"{DEVICES_PER_WORKER} switches and two cores, up to {MOST_AUTOMATIC_WORKERS}.",
    ),
)


def system_options[T](function: Callable[..., T]) -> Callable[..., T]:
    """Add `--listen`, `--name`, `--audit`, `--history`, those for workers, image sources and monitoring, and `--reset`.

    The command receives all but `--reset` as `flags`, together with its own options that are fields of `SystemFlags`.
    """
    function = group_options("flags", SystemFlags)(function)
    for option in (
        click.option("--reset", is_flag=True, help="Forget the options of earlier runs, which are otherwise kept."),
        *_MONITORING_OPTIONS,
        click.option(
            "--image-source-ca-file",
            "image_source_ca",
            type=click.Path(exists=True, dir_okay=False, path_type=Path),
            callback=_read_certificates,
            help="PEM file with private CAs of image servers, in addition to the system's. A copy is kept.",
        ),
        image_source_allow_option,
        *_WORKER_OPTIONS,
        history_option,
        click.option(
            "--packed-storage/--no-packed-storage",
            default=None,
            help="Store the data and the older history of each device configuration packed. Large changes get faster.",
        ),
        click.option("--audit", is_flag=True, help="Enable the API server's audit log."),
        click.option(
            "--name",
            "names",
            metavar="HOST",
            multiple=True,
            callback=_parse_names,
            help="A name or address by which other machines reach this one, for the certificate. Repeatable.",
        ),
        click.option(
            "--listen",
            metavar="ADDRESS[:PORT]",
            callback=_parse_listen,
            help=f"Where the API server listens, such as 0.0.0.0 (port {DEFAULT_PORT}). Default: loopback only.",
        ),
    ):
        function = option(function)
    return function


def _override_workers(options: SystemOptions, given: SystemFlags) -> SystemOptions:
    if given.network_workers:
        count = 0 if given.network_workers == _AUTOMATIC else int(given.network_workers)
        options = replace(options, network_workers=count)
    if given.history_sessions is not None:
        options = replace(options, history_sessions=given.history_sessions)
    return options


def override_options(base: SystemOptions, given: SystemFlags) -> SystemOptions:
    """Return a local system's options `base`, overridden by the non-empty command-line values in `given`.

    Raises click.UsageError if `--listen` on all addresses lacks `--name`, if `--name` lacks `--listen`, or if an option
    is both given and removed.
    """
    if given.no_metrics and given.metrics_address:
        raise click.UsageError("--no-metrics contradicts --metrics-address")
    if given.no_notifications and given.endpoints:
        raise click.UsageError("--no-notifications contradicts --notifications-file")

    host, port = given.listen or (base.address, base.port)
    options = replace(
        _override_workers(base, given),
        address=host,
        port=port,
        names=given.names or base.names,
        devices=given.devices or base.devices,
        controllers=given.controllers or base.controllers,
        forge=given.forge or base.forge,
        audit=given.audit or base.audit,
        nodes=given.nodes or base.nodes,
        history=given.history or base.history,
        image_source_allow=given.image_source_allow or base.image_source_allow,
        image_source_ca=given.image_source_ca or base.image_source_ca,
        metrics_address=given.metrics_address or base.metrics_address,
        endpoints=given.endpoints or base.endpoints,
    )
    if given.packed_storage is not None:
        options = replace(options, packed_storage=given.packed_storage)
    if given.no_metrics:
        options = replace(options, metrics_address="")
    if given.no_notifications:
        options = replace(options, endpoints=b"")

    address = ip_address(options.address)
    if address.is_unspecified and not options.names:
        raise click.UsageError(f"--listen {address} needs --name, the name by which colleagues reach this machine")
    if given.names and not options.port:
        raise click.UsageError("--name requires --listen")
    return options
