"""The reference for cold apply: only server-side applies, over one aiohttp session.

`python -m tools.bench.bare_loop JOB.json` sends the requests of a job and prints one JSON line. It imports nothing from
gitops_ctl. Bodies are prepared first; the clock runs from the first request to the last response.
"""

import asyncio
import json
import os
import ssl
import sys
import time
from pathlib import Path

import aiohttp
from yarl import URL

from tools.bench.process import rss_mib


def requests_in(path: Path) -> list[tuple[str, bytes]]:
    """Path and body of each request of a file."""
    return [(item["path"], item["body"].encode()) for item in json.loads(path.read_bytes())]


async def run(job: dict[str, object], requests: list[tuple[str, bytes]]) -> dict[str, float]:
    """Send all requests and return wall time, CPU time, counts and peak memory in MiB."""
    context = ssl.create_default_context(cafile=str(job["ca"]))
    context.load_cert_chain(str(job["certificate"]), str(job["key"]))
    headers = {"Content-Type": str(job["media"]), "Accept": "application/json", "User-Agent": str(job["agent"])}
    headers |= {"Impersonate-User": str(job["account"])} if job.get("account") else {}
    method = str(job["method"])
    server = str(job["server"])
    query = str(job["query"])
    waiting = iter(requests)
    failed = 0
    async with aiohttp.ClientSession(connector=aiohttp.TCPConnector(ssl=context, limit=0), headers=headers) as session:

        async def work() -> None:
            nonlocal failed
            for path, body in waiting:
                url = URL(f"{server}{path}{query}", encoded=True)
                async with session.request(method, url, data=body or None) as response:
                    await response.read()
                    failed += response.status >= 300

        began_s = time.monotonic()
        cpu_s = time.process_time()
        async with asyncio.TaskGroup() as group:
            for _ in range(int(str(job["width"]))):
                group.create_task(work())
        took_s = time.monotonic() - began_s
        cpu_s = time.process_time() - cpu_s
    peak = rss_mib(os.getpid(), peak=True)
    return {"seconds": took_s, "cpu_s": cpu_s, "count": len(requests), "failed": failed, "peak_mib": peak}


if __name__ == "__main__":
    found = json.loads(Path(sys.argv[1]).read_bytes())
    print(json.dumps(asyncio.run(run(found, requests_in(Path(found["requests"]))))))
