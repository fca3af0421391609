"""Stub the admission policy check, which is tested separately, for servers that have no policies."""

from gitops_ctl.kube.client import KubeClient


async def proven(_client: KubeClient, _namespace: str) -> str:
    """The policies count as in force, and never change."""
    return "first"
