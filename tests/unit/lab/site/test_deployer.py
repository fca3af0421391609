"""The site's stand-in for Flux."""

from base64 import b64encode
from unittest.mock import AsyncMock

from gitops_ctl.core.errors import TerminalError
from gitops_ctl.lab.site.deployer import ValuesDeployer


async def test_only_new_and_readable_values_are_deployed():
    forge = AsyncMock()
    cluster = AsyncMock()
    texts = (b"kubeProxyReplacement: false\n",) * 2 + (b"kubeProxyReplacement: [\n", b"kubeProxyReplacement: true\n")
    files = [{"content": b64encode(text).decode()} for text in texts]
    forge.call_forge.side_effect = [*files, TerminalError("status 404")]

    deployer = ValuesDeployer(forge, cluster, log=print)
    for _ in range(5):
        await deployer.deploy_change()

    applied = [call.args[1] for call in cluster.apply.await_args_list]
    assert [obj["data"]["kube-proxy-replacement"] for obj in applied if obj["kind"] == "ConfigMap"] == ["false", "true"]
