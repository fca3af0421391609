"""Select the warnings that a change brings, so that those of an imported network do not bury them."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import starmap

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.devices.config.driver import read_profile
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.validation.project import ProjectFinding, select_new_findings
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.nac.model import ResolvedDevice
from gitops_ctl.documents.pointer import read_value
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.documents.tree_documents import load_documents
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate


def split_warnings(checkout: Checkout, update: DirectoryUpdate) -> tuple[list[Diagnostic], int]:
    """Return the problems that an update brings, and the number of warnings that the configurations in HEAD have too."""
    described = {finding.describe() for finding in update.findings}
    others = [problem for problem in update.problems if problem not in described]

    unchanged = set()
    earlier = {}
    stopped = {}
    for device, old in _list_earlier(checkout, update):
        if old.configuration == device.configuration:
            unchanged.add(device.name)
        else:
            earlier[device.name] = old
            dialect = read_profile(device.driver, device.declared_profile).dialect
            notes = dialect.list_stopped_vlans(old.configuration, device.configuration)
            stopped[device.name] = {str(vlan) for note in notes for vlan in note.vlans}

    findings = [
        item._replace(by_device={name: own for name, own in item.by_device.items() if name not in unchanged})
        for item in update.findings
    ]
    new = select_new_findings(findings, earlier)

    # The preview names each VLAN that the change deletes while ports use it.
    def is_told(name: str, own: ObjectDiagnostic) -> bool:
        is_reference = own.code is ErrorCode.REFERENCE and name in earlier
        return is_reference and read_value(earlier[name].configuration, own.pointer) in stopped[name]

    untold = [item for item in new if not all(starmap(is_told, item.by_device.items()))]
    return list(sort_diagnostics([*others, *(item.describe() for item in _fold(untold))])), len(findings) - len(new)


def _fold(findings: Iterable[ProjectFinding]) -> list[ProjectFinding]:
    """Return the first finding of each text, for the devices of all. A deleted VLAN has one for each of its ports."""
    folded: dict[tuple[str, str], ProjectFinding] = {}
    for finding in findings:
        first = folded.setdefault((finding.problem.message, finding.problem.hint), finding._replace(by_device={}))
        first.by_device.update(finding.by_device)
    return list(folded.values())


def _list_earlier(checkout: Checkout, update: DirectoryUpdate) -> Iterator[tuple[ResolvedDevice, ResolvedDevice]]:
    """Yield each device with a finding as it is, and with the configuration that its resolved file has in HEAD."""
    if checkout.repository.head_is_unborn:
        return

    store = checkout.store
    tree = store.links(checkout.commit("HEAD")).tree
    named = {name for finding in update.findings for name in finding.by_device} & update.plan.documents.keys()
    for device in update.project.devices:
        if device.name not in named:
            continue
        path, _ = update.plan.documents[device.name]
        entry = find_entry(store, tree, path)
        for document in load_documents(store, path, entry, DEVICE_CONFIGS.values(), checkout.documents):
            old = read_device_spec(document.tree)
            # Another release has other warnings.
            if old.name == device.object_name and old.declared_profile == device.declared_profile:
                yield device, replace(device, configuration=old.configuration)
