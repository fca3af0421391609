"""Send a software image with the worker's SCP upload, and with OpenSSH's `scp`, to the same sshd.

The server writes to /dev/null, so that no disk slows both down alike. Each upload of ours runs in a new process, whose
peak memory is then that of one transfer.

The time runs from the login to the server's confirmation. Ours computes the SHA-256 as it sends, which `scp -O` does
not. The worker's check of its own copy, before it connects, is not counted.
"""

import asyncio
import hashlib
import multiprocessing
import os
import subprocess
import time
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.access.credentials import SshEndpoint
from gitops_ctl.devices.access.gnoi.install_stream import InstallParameters
from gitops_ctl.devices.access.images.spool import ImageSpec, ImageSpool
from gitops_ctl.devices.access.rate_limiter import ByteRateLimiter
from gitops_ctl.devices.access.shell import SshShell
from gitops_ctl.devices.upgrades.worker.netconf_session import iter_verified_chunks
from tests.support.core.repository.keys import SshKey
from tests.support.devices.access.sshd import Sshd, run_sshd
from tools.bench.figures import Figure, Report, Target
from tools.bench.process import rss_mib


@dataclass(frozen=True)
class Upload:
    """One upload: the seconds to verify the file in the spool and to send it, and the peak memory of its process."""

    verify_s: float
    send_s: float
    peak_mib: float


def measure_image_transfer(directory: Path, report: Report, *, mib: int, rounds: int) -> None:
    """Compare the rate with that of `scp`, and the memory with that for an eighth of the size."""
    large = _write_image(directory / "spool", mib)
    small = _write_image(directory / "spool", mib // 8)
    user_key = SshKey.generate(directory, name="user")
    uploads: list[Upload] = []
    scp_s: list[float] = []
    with run_sshd(directory, SshKey.generate(directory, name="host"), user_key, "SetEnv SHLVL=2") as sshd:
        baseline = _upload_in_new_process(sshd.endpoint, small)
        for number in range(rounds):
            if number % 2:
                scp_s.append(_time_scp(sshd, user_key.path, large))
            uploads.append(_upload_in_new_process(sshd.endpoint, large))
            if not number % 2:
                scp_s.append(_time_scp(sshd, user_key.path, large))

    rates = tuple(mib / upload.send_s for upload in uploads)
    scp_rates = tuple(mib / seconds for seconds in scp_s)
    peaks = tuple(upload.peak_mib for upload in uploads)
    half = Target(0.5, at_least=True, of_ratio=True)
    flat = Target(1.1, of_ratio=True)
    report.add(
        Figure(f"send an image of {mib} MiB", "MiB/s", rates, scp_rates, "scp", target=half),
        Figure("peak memory of the upload", "MiB", peaks, (baseline.peak_mib,), f"{mib // 8} MiB", target=flat),
        Figure("verify the image in the spool first", "s", tuple(upload.verify_s for upload in uploads)),
    )


def _write_image(spool: Path, mib: int) -> Path:
    spool.mkdir(parents=True, exist_ok=True)
    block = os.urandom(2**20)
    digest = hashlib.sha256()
    with (spool / "new").open("wb") as file:
        for _ in range(mib):
            file.write(block)
            digest.update(block)
    return (spool / "new").rename(spool / digest.hexdigest())


def _time_scp(sshd: Sshd, key: Path, image: Path) -> float:
    known_hosts = key.with_name("known_hosts")
    known_hosts.write_bytes(sshd.secret["known_hosts"])
    # -O selects the SCP protocol, because IOS-XE has no SFTP server.
    command = ["scp", "-O", "-q", "-B", "-F", os.devnull, "-i", str(key), "-P", str(sshd.endpoint.port)]
    command += [f"-oUserKnownHostsFile={known_hosts}", "-oIdentityAgent=none"]
    began = time.perf_counter()
    subprocess.run([*command, str(image), f"{sshd.endpoint.address}:{os.devnull}"], check=True)
    return time.perf_counter() - began


def _upload_in_new_process(endpoint: SshEndpoint, image: Path) -> Upload:
    with ProcessPoolExecutor(1, mp_context=multiprocessing.get_context("spawn")) as pool:
        return pool.submit(_run_upload, endpoint, image).result()


def _run_upload(endpoint: SshEndpoint, image: Path) -> Upload:
    return asyncio.run(_upload(endpoint, image))


async def _upload(endpoint: SshEndpoint, path: Path) -> Upload:
    limiter = ByteRateLimiter(None, clock=SystemClock())
    began = time.perf_counter()
    async with ImageSpool(path.parent).open_image(ImageSpec(path.name), None, limiter=limiter) as image:
        verified = time.perf_counter()
        parameters = InstallParameters("17.15.04", image.size, image.sha256)
        chunks = iter_verified_chunks(parameters, image, limiter=limiter, on_progress=lambda _: None)
        await SshShell(endpoint).put_file(os.devnull, image.size, chunks)
    return Upload(verified - began, time.perf_counter() - verified, rss_mib(os.getpid(), peak=True))
