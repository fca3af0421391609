"""The Helm Job that deploys Cilium with `handover: helmJob`, and what the cluster worker reports about it."""

from typing import Annotated, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model, rule
from gitops_ctl.api.fields import ATOMIC, Digest, DnsName, ShortText
from gitops_ctl.api.names import CILIUM_DEFAULT_RELEASE, CILIUM_DEFAULT_REPOSITORY
from gitops_ctl.api.talos.fields import Message, Reason


class CiliumHelm(Model):
    """The Job that runs `helm upgrade --install` for Cilium. Setting or changing it requires the verb `install`."""

    image: Annotated[str, Field(min_length=1, max_length=512, pattern=patterns.PINNED_IMAGE)]
    """Image with Helm 4 and `/bin/sh`, pinned by digest."""
    service_account_name: DnsName
    """ServiceAccount of the Job, in kube-system of the target cluster. It must be able to install the chart."""
    repository: Annotated[str, Field(min_length=1, max_length=512, pattern=patterns.CHART_REPOSITORY)] = (
        CILIUM_DEFAULT_REPOSITORY
    )
    """The https:// or oci:// repository that has the chart `cilium`."""
    version: Annotated[str, Field(min_length=5, max_length=64, pattern=patterns.EXACT_VERSION)]
    """Exact version of the chart, 1.14 or newer."""
    digest: Digest | None = None
    """Digest of the chart's manifest in an oci:// repository. Helm rejects any other content."""
    release_name: Annotated[str, Field(min_length=1, max_length=53, pattern=patterns.LABEL)] = CILIUM_DEFAULT_RELEASE
    """Name of the Helm release in kube-system."""
    values: Annotated[dict[str, object], ATOMIC] | None = None
    """All Helm values of the release, except for the kube-proxy mode. They are not secret."""

    @rule(
        "!has(self.digest) || (has(self.repository) && self.repository.startsWith('oci://'))",
        message="digest needs an oci:// repository",
    )
    def _digest_needs_oci(self) -> bool:
        return self.digest is None or self.repository.startswith("oci://")


class HelmJobObservation(Model):
    """A Helm Job in kube-system of the target cluster."""

    name: DnsName
    """Name of the Job. It is derived from `valuesHash`."""
    values_hash: ShortText = ""
    """Hash of the image, the chart and the effective values."""
    state: Literal["Running", "Succeeded", "Failed"]
    """`Running` lasts until no Pod of the Job can run any more."""
    message: Message = ""
    """Why the Job failed."""


class HelmStatus(Model):
    """State of Cilium's Helm release, as reported by the cluster worker."""

    reason: Reason
    """`Applied` if the release is up to date; otherwise what it is waiting for, or why it failed."""
    message: Message = ""
    """Human-readable explanation of the reason."""
    spec_hash: Digest | None = None
    """Hash of the `spec.cni.helm` that this status describes."""
    job: DnsName | None = None
    """Name of the latest Job."""
    applied_values_hash: Digest | None = None
    """Hash of the image, the chart and the effective values that were last applied."""
