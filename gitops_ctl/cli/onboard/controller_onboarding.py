"""The steps of `gitops-ctl onboard NAME=URL`, for a network controller. Start at `onboard_controller`.

As for switches, all files are first written into a draft of the repository, and running the command again completes an
interrupted run. The config is written in report mode, so nothing changes on the controller.
"""

import posixpath
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import NamedTuple

import click

from gitops_ctl.cli.connection import connect, run_async
from gitops_ctl.cli.nac.options import report_problems
from gitops_ctl.cli.onboard.controller_access import ask_login, ask_values, choose_trusted_certificates
from gitops_ctl.cli.onboard.controller_report import OnboardedController, write_controller_report
from gitops_ctl.cli.onboard.controller_survey import log_in, write_survey
from gitops_ctl.cli.onboard.publishing import ControllerCommitPlan
from gitops_ctl.cli.onboard.setup import SetupRequest, SystemSetup
from gitops_ctl.cli.onboard.system import choose_system
from gitops_ctl.cli.output import OutputFormat, confirm, echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.progress import open_progress
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.devices.onboarding.cluster_objects import build_secret, decode_secret
from gitops_ctl.devices.onboarding.model import AccessOptions
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.kube.resources import CONFIG_MAP
from gitops_ctl.network_controllers.adapters.registry import Registration
from gitops_ctl.network_controllers.direct import ControllerAccess
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from gitops_ctl.network_controllers.model import normalize_endpoint
from gitops_ctl.network_controllers.validation.project import ControllerProject, load_controller_project
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.bootstrap.install import build_sync
from gitops_ctl.workflows.bootstrap.job_rights import CONTROLLER_JOB
from gitops_ctl.workflows.onboarding.controller_comparison import ControllerComparison, wait_for_comparison
from gitops_ctl.workflows.onboarding.controller_files import (
    ControllerDraft,
    build_ca_config_map,
    build_controller,
    list_missing_values,
    owns_declared_objects,
)
from gitops_ctl.workflows.onboarding.controller_project import FoundProject, find_project
from gitops_ctl.workflows.onboarding.installation import TenantNeeds, apply_tenant
from gitops_ctl.workflows.onboarding.layout import DEFAULT_NAMESPACE, choose_layout
from gitops_ctl.workflows.onboarding.repository import DraftRepository, open_draft


@dataclass(frozen=True, slots=True, kw_only=True)
class ControllerRequest:
    """The options of `onboard` for a network controller.

    Attributes:
        type: that of the adapter; empty to take it from the data.
        owns: whether to own what the project declares; None to ask.
    """

    name: str
    endpoint: str
    type: str
    project: Path | None
    ca_file: Path | None
    domain: str
    owns: bool | None
    access: AccessOptions
    setup: SetupRequest


class _StoredObject(NamedTuple):
    """A Secret or ConfigMap that goes to the system and not into Git. `contents` tells the user what it holds."""

    obj: JsonObject
    contents: str


def onboard_controller(directory: Path, request: ControllerRequest, form: OutputFormat) -> int:
    """Onboard a controller, print the result, and return the exit code. Without a project, list what it has."""
    if not request.access.confirmed and not sys.stdin.isatty():
        raise click.UsageError("there is no terminal to ask in: pass --yes, and verify the controller with --ca-file")
    candidates = [item for item in ADAPTERS if request.type in ("", item.descriptor.type)]
    if not candidates:
        raise click.BadParameter(
            f"the types are {', '.join(item.descriptor.type for item in ADAPTERS)}", None, None, "--type"
        )

    with open_draft(directory, adopts_devices=False) as repository:
        root = _find_root(repository, request.project)
        product = candidates[0].descriptor.stripe if request.type else ""
        found = find_project(repository, request.name, root=root, product=product)
        if found is None:
            run_async(write_survey(_ask_access(request, stored_ca=b"", stored_login={}), candidates, form))
            return 0

        # An onboarded project may be enforced, so its uncommitted edits are left for `commit`.
        project = load_controller_project(DirectoryFiles(repository.checkout), *found.place, ADAPTERS)
        report_problems(project.document.problems, repository.checkout)
        adopted = repository if found.config else repository.adopt(project.document.input_files)
        result = ControllerOnboarding(adopted, request, found, project).run()
    write_controller_report(result, form)
    return 1 if result.comparison.problem else 0


def _find_root(repository: DraftRepository, project: Path | None) -> str | None:
    if project is None:
        return None
    if not project.resolve().is_relative_to(repository.checkout):
        raise click.BadParameter(f"it is not in the repository {repository.checkout}", param_hint="--project")
    return project.resolve().relative_to(repository.checkout).as_posix().removeprefix(".")


def _ask_access(request: ControllerRequest, *, stored_ca: bytes, stored_login: Mapping[str, bytes]) -> ControllerAccess:
    ca = choose_trusted_certificates(request.endpoint, ca_file=request.ca_file, stored=stored_ca)
    return ControllerAccess(request.endpoint, ca, ask_login(request.access, domain=request.domain, stored=stored_login))


class ControllerOnboarding:
    """One run of `onboard`, which commits a controller's project and has a worker compare the controller with it.

    The constructor checks the repository, and contacts no controller or cluster.
    """

    def __init__(
        self, repository: DraftRepository, request: ControllerRequest, found: FoundProject, project: ControllerProject
    ) -> None:
        self._repository = repository
        self._request = request
        self._found = found
        self._project = project
        self._declared = found.controller.tree if found.controller else EMPTY
        self._require_same_endpoint()

        options = request.setup
        system = choose_system(repository.checkout, kubeconfig=options.kubeconfig, context=options.context)
        system = replace(system, workers="controllers")
        running = system.get_running_state()
        namespace = options.namespace or get_str(self._declared, "metadata", "namespace")
        fallback = ((running.controllers or running.devices) if running else "") or DEFAULT_NAMESPACE
        layout = choose_layout(repository.contents, namespace=namespace, path=options.path, fallback=fallback)
        self._setup = SystemSetup(repository, options, system, layout)
        self._draft = ControllerDraft(repository, layout, found, request.name)
        self._commits = ControllerCommitPlan(repository, layout, key=options.key)
        self._stored_ca = b""

    def _require_same_endpoint(self) -> None:
        endpoint = get_str(self._declared, "spec", "endpoint")
        if endpoint and normalize_endpoint(endpoint) != normalize_endpoint(self._request.endpoint):
            assert self._found.controller is not None
            message = f"{self._request.name} is the controller at {endpoint}, and its address cannot change"
            hint = "give that address; for another one, remove this file and its config, and commit that first"
            raise Refused(message, code=ErrorCode.USAGE, subject=self._found.controller.file, hint=hint)

    def run(self) -> OnboardedController:
        """Log in to the controller, ask for confirmation, commit its files, and wait for the first comparison."""
        setup = self._setup
        request = self._request
        # 1. Read the stored certificate and login. A system that has never run is not started yet.
        if setup.system.has_stored_state():
            run_async(self._inspect_system())

        # 2. Try the login.
        stored_login = self._read_secret(get_str(self._declared, "spec", "credentialSecretRef", "name"))
        access = _ask_access(request, stored_ca=self._stored_ca, stored_login=stored_login)
        adapters = [item for item in ADAPTERS if item.descriptor.stripe == self._found.place.product]
        registration, release = run_async(log_in(access, adapters))

        # 3. Plan the commit and the Secrets, and ask. So far, only the draft has been written to.
        controller, config = self._draft_files(registration, access)
        files = self._repository.list_changes()
        stored = self._plan_stored_objects(controller, access)
        if steps := list(self._describe_steps(files, stored)):
            echo("", "This will:", *(f"  - {step}" for step in steps), "", err=True)
            if not request.access.confirmed:
                confirm("Go on?", hint="in a script, pass --yes", err=True)

        # 4. Start the system, and commit.
        run_async(setup.system.start(setup.layout.namespace))
        self._commits.commit(files, message=f"Onboard {request.name}", target=setup.system.target)
        head = run_git("rev-parse", "HEAD", directory=self._repository.checkout)
        setup.record()
        setup.push()

        # 5. Have the system follow the repository, and wait for its comparison.
        comparison = run_async(self._compare(config, [obj for obj, _ in stored], head))
        setup.warn_of_other_kubeconfig()
        return OnboardedController(
            name=request.name,
            namespace=setup.layout.namespace,
            descriptor=registration.descriptor,
            release=release,
            commit=head,
            config=config,
            comparison=comparison,
        )

    async def _inspect_system(self) -> None:
        await self._setup.inspect()
        if reference := get_object(self._declared, "spec", "tls", "caConfigMapRef"):
            async with connect(self._setup.system.target) as client:
                path = CONFIG_MAP.path(self._setup.layout.namespace, get_str(reference, "name"))
                self._stored_ca = get_str(await client.find(path) or EMPTY, "data", get_str(reference, "key")).encode()

    def _read_secret(self, name: str) -> dict[str, bytes]:
        return decode_secret(self._setup.live.secrets.get(name, EMPTY))

    def _draft_files(self, registration: Registration, access: ControllerAccess) -> tuple[JsonObject, Document]:
        """Write the missing files into the draft, and return the NetworkController and its config."""
        layout = self._setup.layout
        wanted = build_controller(
            self._request.name,
            layout.namespace,
            controller_type=registration.descriptor.type,
            endpoint=access.endpoint,
            has_ca=bool(access.ca),
        )
        controller = self._draft.write_controller(wanted, {secret.key for secret in self._project.document.secrets})

        config = self._found.config
        if config is None:
            config, problems = self._draft.write_config(self._project)
            report_problems(problems, self._repository.checkout)
            assert config is not None
        if not owns_declared_objects(config) and self._ask_to_own():
            config = self._draft.own_declared_objects(config)

        if not layout.has_sync:
            self._repository.write_new(posixpath.join(layout.path, "sync.yaml"), build_sync(self._setup.tenant))
        self._draft.ignore_foreign_files()
        return controller, config

    def _ask_to_own(self) -> bool:
        request = self._request
        if request.owns is not None or request.access.confirmed or self._found.config is not None:
            return bool(request.owns)
        echo(
            "",
            "Once enforced, gitops-ctl can own the objects that the project declares, also those that exist already.",
            "An object that you then remove from the data is deleted on the controller. Otherwise it stays there.",
            err=True,
        )
        return click.confirm("Own what the project declares?", default=False, err=True)

    def _plan_stored_objects(self, controller: JsonObject, access: ControllerAccess) -> list[_StoredObject]:
        """Return the objects that the system lacks and that stay out of Git."""
        namespace = self._setup.layout.namespace
        planned = []
        if access.ca != self._stored_ca and get_object(controller, "spec", "tls", "caConfigMapRef"):
            planned.append(
                _StoredObject(build_ca_config_map(controller, access.ca, namespace), "the trusted certificate")
            )

        login_name = get_str(controller, "spec", "credentialSecretRef", "name")
        secrets = {login_name: dict(access.login)}
        contents = {login_name: ["the login"]} if access.login != self._read_secret(login_name) else {}
        sources = list_missing_values(controller, self._setup.live.secrets)
        values = ask_values([get_str(source, "alias") for source in sources], confirmed=self._request.access.confirmed)
        for source in sources:
            name, key, alias = (get_str(source, field) for field in ("name", "key", "alias"))
            secrets.setdefault(name, self._read_secret(name))[key] = values[alias]
            contents.setdefault(name, []).append(f"the value of {alias}")
        planned += (
            _StoredObject(build_secret(namespace, name, secrets[name], "Opaque"), format_list(held))
            for name, held in contents.items()
        )
        return planned

    def _describe_steps(self, files: Mapping[str, bytes], stored: Sequence[_StoredObject]) -> Iterator[str]:
        yield from self._setup.describe_commit(self._commits, files)
        yield from self._setup.describe_system()
        config = self._found.config
        if config and get_str(config.tree, "spec", "mode") == "apply" and not self._setup.live.existing.source:
            yield f"enforce the committed data on {self._request.name}, as the mode in {config.file} says"
        for _, contents in stored:
            yield f"store {contents} in {self._setup.place}, not in Git"

    async def _compare(self, config: Document, stored: Sequence[JsonObject], head: str) -> ControllerComparison:
        setup = self._setup
        resources = {
            ObjectId(kind.gvk.group, kind.gvk.kind, setup.layout.namespace, self._request.name): kind
            for kind in CONTROLLER_JOB.kinds
        }
        needs = TenantNeeds(resources, CONTROLLER_JOB, stored)
        async with connect(setup.system.target) as client:
            with open_progress(sys.stderr) as progress, open_checkout(self._repository.checkout) as checkout:
                progress.update("setting up the comparison")
                await apply_tenant(client, checkout, setup.tenant, setup.live.existing, needs)
                progress.update("comparing the controller with Git")
                limit_s = self._request.setup.timeout_s
                return await wait_for_comparison(client, setup.tenant, config.id.name, head=head, limit_s=limit_s)
