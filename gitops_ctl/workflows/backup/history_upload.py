"""Send the history in a backup to network workers whose volumes are on other machines.

Each part goes into a Secret, and a DeviceOperation has the device's worker take it. So the cluster's database holds one
part at a time. Sending a history again adds nothing.
"""

from base64 import b64encode
from collections.abc import Sequence

from gitops_ctl.api.cisco.device_operation import HistoryQuery
from gitops_ctl.api.names import HISTORY_IMPORT_SECRET
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.history.model import HistoryAnswer, HistoryPack
from gitops_ctl.devices.config.history.reader import HistoryReader, WorkerSilent
from gitops_ctl.devices.config.history.transfer import split_answer
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SECRET
from gitops_ctl.workflows.backup.lease import FIELD_MANAGER


async def upload_history(client: KubeClient, packs: Sequence[HistoryPack], *, timeout_s: float) -> None:
    """Have the workers store the packs, each of which is of one device. Entries that they have already are kept.

    A worker that does not run yet is awaited for `timeout_s`.

    Raises:
        GitopsError: a worker does not answer, keeps no history, or cannot store it.
    """
    deadline_s = client.clock.boot_s() + timeout_s
    pending = list(packs)
    try:
        while pending:
            try:
                await _upload_pack(client, pending[0])
            except WorkerSilent:
                if client.clock.boot_s() >= deadline_s:
                    raise
            else:
                del pending[0]
    finally:
        for namespace in {pack.tips[0][0].namespace for pack in packs}:
            await client.delete(SECRET.path(namespace, HISTORY_IMPORT_SECRET))


async def _upload_pack(client: KubeClient, pack: HistoryPack) -> None:
    device = pack.tips[0][0]
    reader = HistoryReader(client, device.namespace)
    path = SECRET.path(device.namespace, HISTORY_IMPORT_SECRET)
    metadata = {"name": HISTORY_IMPORT_SECRET, "namespace": device.namespace}

    answer = HistoryAnswer()
    for number, part in enumerate(split_answer(HistoryAnswer(pack=pack))):
        data = {"number": _encode(str(number)), "part": _encode(part)}
        secret: JsonObject = {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data}
        await client.apply(path, secret, manager=FIELD_MANAGER, force=True)
        answer = await reader.ask_worker(device.namespace, device.name, HistoryQuery(read="Import"))
    if device not in answer.searched:
        raise BlockedError(f"the network worker lost a part of the history of {device.name}")


def _encode(text: str) -> str:
    return b64encode(text.encode()).decode()
