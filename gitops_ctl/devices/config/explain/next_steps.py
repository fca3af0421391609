"""The commands that lead on from each state of a device. `verdict` decides which state it is. No I/O."""

from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import REASON_OPT_IN_MISSING
from gitops_ctl.api.write_holds import WRITES_PAUSED, get_owning_sync
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.core.next_step import FILE, NextStep, build_checkout_step, build_cluster_step
from gitops_ctl.devices.config.model import GrantReason
from gitops_ctl.devices.config.objects import get_current_part

_CONSENT_COMMANDS: Final = {"MassRemoval": "mass-removal", "ManagementChange": "management-change"}


def build_enforce_step(name: str) -> NextStep:
    """Return the step that has a device written which is only compared so far."""
    return build_checkout_step("To write what Git has, from now on:", "commit", "--enforce", name)


def has_transcript(config: JsonObject) -> bool:
    """Return True if the newest write did not succeed, so that the worker has kept its requests and replies."""
    newest = next(iter(get_objects(config, "status", "history")), EMPTY)
    return get_str(newest, "result") not in ("", "Applied") and get_str(newest, "reason") != "Undone"


class DeviceSteps:
    """Builds the steps for one device configuration. `commit` is the commit that introduced it."""

    def __init__(self, config: JsonObject) -> None:
        self._config, self._grant = config, get_current_part(config, "grant")
        self._namespace, self._name = get_str(config, "metadata", "namespace"), get_str(config, "metadata", "name")
        self._device = get_str(config, "spec", "deviceRef", "name")
        self.commit = get_str(self._grant, "commit")

    def list_for_failure(self) -> tuple[NextStep, ...]:
        """Return the steps after a write that failed. The revert comes first, because the change may be harmful.

        If the device has had the commit, then a repair or a new secret failed, and the commit is not at fault.
        """
        is_new = self.commit not in ("", get_str(self._config, "status", "lastAppliedCommit"))
        steps = [self._build_revert_step(self.commit)] if is_new else []
        if has_transcript(self._config):
            steps.append(self._build_step("To see what the device replied:", "transcript", self._device))
        return (*steps, self._build_retry_step("If the cause was outside Git, send the same change again:"))

    def list_for_halt(self) -> tuple[NextStep, ...]:
        """Return the steps for a device whose commit failed on another device."""
        halt = get_object(self._grant, "halt")
        steps = [self._build_revert_step(commit)] if (commit := get_str(halt, "commit") or self.commit) else []
        if halt:
            namespace, _, name = get_str(halt, "config").partition("/")
            steps.append(build_cluster_step("To see the failure:", "explain", f"device/{name}", namespace=namespace))
        if halt and get_str(self._grant, "reason") == GrantReason.COMMIT_FAILED:
            steps.append(self._build_consent_step("write it here anyway", "halted-change", get_str(halt, "digest")))
        return tuple(steps)

    def list_for_decision(self, reason: str) -> tuple[NextStep, ...]:
        """Return the steps of a decision that is due: the end of a pause, or a consent. Empty if none is."""
        if reason == WRITES_PAUSED:
            return (self._build_step("To see what will be written, and to go on:", "resume", self._device),)
        if reason == GrantReason.SUSPENDED and (sync := get_owning_sync(self._config)):
            return (build_cluster_step("To go on:", "resume", f"gsync/{sync.name}", namespace=sync.namespace),)
        plan = get_object(self._config, "status", "plan")
        digest = get_str(plan, "digest")
        if reason == GrantReason.RESTORED:
            return (self._build_diff_step(), self._build_consent_step("write exactly this", "after-restore", digest))
        if get_str(self._grant, "state") not in ("Granted", "Waiting") or get_list(plan, "blockers"):
            return ()  # `consent` would refuse
        consents = get_objects(self._grant, "consents")
        given = {get_str(item, "type") for item in consents if get_str(item, "digest") == digest}
        return tuple(
            self._build_consent_step("allow exactly this plan", command, digest)
            for consent, command in _CONSENT_COMMANDS.items()
            if consent in get_list(plan, "consentsNeeded") and consent not in given
        )

    def list_for_drift(self) -> tuple[NextStep, ...]:
        """Return the steps for a device that differs from Git, and is only compared."""
        steps = [self._build_diff_step()]
        if get_str(self._config, "status", "drift", "lastChangedBy"):
            steps.append(build_checkout_step("To keep the change that was made by hand:", "nac", "adopt", self._device))
        return (*steps, build_enforce_step(self._name))

    def list_for_obstacle(self, reason: str) -> tuple[NextStep, ...]:
        """Return the steps for a device that cannot be read or written."""
        if reason == GrantReason.DEVICE_BLOCKED:
            blocker = next(iter(get_objects(self._config, "status", "plan", "blockers")), EMPTY)
            reason = get_str(get_current_part(self._config, "outcome") or blocker, "reason")
        if reason == REASON_OPT_IN_MISSING:
            return (build_checkout_step("To write without a rollback:", "commit", "--allow-unconfirmed", self._device),)
        if reason == "ValueUnverified":
            return (self._build_diff_step(),)
        retry = self._build_retry_step("Correct the cause. To try again now:")
        if reason in ("DeviceHostKeyRefused", "PhysicalIdentityMismatch"):
            return (build_checkout_step("If you replaced the switch:", "device", "replace", self._device), retry)
        return (retry,)

    def build_doctor_step(self) -> NextStep:
        return build_cluster_step("To check that the network worker is running:", "doctor", namespace="")

    def _build_revert_step(self, commit: str) -> NextStep:
        """`-m 1` is for a merge, and does no harm otherwise. `commit` checks and shows the revert, and signs it."""
        words = ("git", "revert", "-m", "1", "--no-commit", commit[:12])
        return NextStep("To take the commit back:", words, then=("gitops-ctl", "commit"))

    def _build_diff_step(self) -> NextStep:
        return self._build_step("To see the differences:", "nac", "diff", "--observed", "--device", self._device)

    def _build_retry_step(self, text: str) -> NextStep:
        return self._build_step(text, "reconcile", self._name)

    def _build_consent_step(self, purpose: str, command: str, digest: str) -> NextStep:
        text = f"To {purpose}, write the consent, and then run `gitops-ctl commit`:"
        return build_checkout_step(text, "consent", command, digest, FILE, "--name", self._name)

    def _build_step(self, text: str, *words: str) -> NextStep:
        return build_cluster_step(text, *words, namespace=self._namespace)
