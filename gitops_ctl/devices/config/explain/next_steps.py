"""Build the commands that a person can run next for a device. `verdict` decides which of them apply. No I/O."""

from collections.abc import Sequence

from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.next_step import FILE, NextStep, build_checkout_step, build_cluster_step
from gitops_ctl.devices.config.explain.live_config import LiveConfig, is_present
from gitops_ctl.devices.config.grant_reasons import GrantReason, format_consent_command
from gitops_ctl.devices.config.reasons import ConfigReason


def build_enforce_step(name: str) -> NextStep:
    """Return the suggested command `gitops-ctl commit --enforce`, after which the device `name` is written from Git."""
    return build_checkout_step("To write what Git has, from now on:", "commit", "--enforce", name)


def has_transcript(live: LiveConfig) -> bool:
    """Return True if the newest write did not succeed, so that the worker has kept its requests and replies.

    It is False if there is no write, or if the newest entry of the history is a completed undo.
    """
    newest = live.status.history[:1]
    return any(write.result not in ("", "Applied") and write.reason != ConfigReason.UNDONE for write in newest)


class DeviceSteps:
    """Builds the commands to suggest to a person for one device configuration, each with an explanation.

    `commit` is the commit that introduced its current spec, or empty if that is not known.
    """

    def __init__(self, live: LiveConfig) -> None:
        self._live = live
        self._device = live.spec.device_ref.name
        self._namespace = live.metadata.namespace
        self._name = live.metadata.name
        self.commit = live.grant.commit or ""

    def list_for_failure(self) -> tuple[NextStep, ...]:
        """Return the commands to suggest after a failed write: revert the commit, see the transcript, and retry.

        The revert comes first, because the change may be harmful. It is left out if the device has had the commit: then
        a repair or a new secret failed. The transcript is left out if there is none.
        """
        is_new = self.commit not in ("", self._live.status.last_applied_commit)
        steps = [self._build_revert_step(self.commit)] if is_new else []
        failed = (item.source.rpartition("/")[2] for item in self._live.status.secret_values or () if item.failed)
        steps += map(self._build_secret_step, failed)
        if has_transcript(self._live):
            steps.append(self._build_step("To see what the device replied:", "transcript", self._device))
        return (*steps, self._build_retry_step("If the cause was outside Git, send the same change again:"))

    def list_for_halt(self) -> tuple[NextStep, ...]:
        """Return the commands to suggest for a device whose commit failed on another device.

        As far as they apply, they revert the commit, explain the failure, and consent to writing this device anyway.
        """
        halt = self._live.grant.halt
        steps = [self._build_revert_step(commit)] if (commit := (halt.commit if halt else "") or self.commit) else []
        if halt and halt.secret:
            steps = [self._build_secret_step(halt.secret_key)]
        if halt:
            namespace, _, name = halt.config.partition("/")
            steps.append(build_cluster_step("To see the failure:", "explain", f"device/{name}", namespace=namespace))
        if halt and self._live.grant.reason == GrantReason.COMMIT_FAILED:
            steps.append(self._build_consent_step("write it here anyway", "halted-change", halt.digest))
        return tuple(steps)

    def list_for_decision(self, reason: str) -> tuple[NextStep, ...]:  # noqa: PLR0911 - one for each decision
        """Return the commands to suggest if a write waits for a person: to resume it, or to give a consent.

        `reason` is why the configuration is not ready. The result is empty if no such decision is due.
        """
        if reason == GrantReason.WRITES_PAUSED:
            return (self._build_step("To see what will be written, and to go on:", "resume", self._device),)
        if reason == GrantReason.SUSPENDED and (sync := get_owning_sync(self._live.json)):
            return (build_cluster_step("To go on:", "resume", f"gsync/{sync.name}", namespace=sync.namespace),)
        grant = self._live.grant
        plan = self._live.last_plan
        digest = plan.digest
        if reason == GrantReason.RESTORED:
            return (self._build_diff_step(), self._build_consent_step("write exactly this", "after-restore", digest))
        if reason == GrantReason.DELETED_VALUES_UNANSWERED:
            words = ("commit", "--enforce", self._name, "--deleted-values")
            return (
                build_checkout_step("To remove the values from the device:", *words, "remove"),
                build_checkout_step("To leave them there:", *words, "leave"),
            )
        if reason == GrantReason.STAGE_BLOCKED and grant.stage:
            return (
                self._build_step("To see what holds the earlier stage:", "explain", f"device/{grant.stage.waits_for}"),
            )
        if grant.outage_commits or reason == GrantReason.OTHER_WRITE_BLOCKED:
            return self._list_for_outage(grant.outage_commits or ())
        missing = set(plan.consents_needed) - {item.type for item in grant.consents if item.digest == digest}
        if not missing or grant.state not in ("Granted", "Waiting") or plan.blockers:
            return ()  # `consent` would refuse
        text = "To see all such plans and write their consents, and then run `gitops-ctl commit`:"
        return (build_checkout_step(text, *format_consent_command(missing).split()[1:]),)

    def list_for_drift(self) -> tuple[NextStep, ...]:
        """Return the commands to suggest for a device that differs from Git, but whose drift is only reported.

        They show the differences, adopt a manual change if the device names its author, and turn on enforcing.
        """
        steps = [self._build_diff_step()]
        if self._live.drift.last_changed_by:
            steps.append(build_checkout_step("To keep the change that was made by hand:", "nac", "adopt", self._device))
        return (*steps, build_enforce_step(self._name))

    def list_for_obstacle(self, reason: str) -> tuple[NextStep, ...]:
        """Return the commands to suggest for a device that cannot be read or written for `reason`; usually a retry."""
        if reason == GrantReason.DEVICE_BLOCKED:
            outcome = self._live.outcome
            blockers = self._live.last_plan.blockers
            reason = blockers[0].reason if blockers and not is_present(outcome) else outcome.reason
        if reason == ConfigReason.OPT_IN_MISSING:
            return (build_checkout_step("To write without a rollback:", "commit", "--allow-unconfirmed", self._device),)
        if reason == ConfigReason.VALUE_UNVERIFIED:
            return (self._build_diff_step(),)
        if reason == ErrorCode.DEVICE_CREDENTIAL_REFUSED.reason:
            # A plain `reconcile` does not send a rejected password again.
            caution = "If the stored login works again (another failure can lock the account):"
            return (
                self._build_step("If the device's password has changed:", "device", "login", "--stored-only"),
                self._build_step(caution, "reconcile", self._name, "--retry-login"),
            )
        retry = self._build_retry_step("Correct the cause. To try again now:")
        if reason == GrantReason.WRITE_INTERRUPTED:
            return (retry, build_checkout_step("If the switch is dead:", "device", "replace", self._device))
        if reason in (ErrorCode.DEVICE_HOST_KEY_REFUSED.reason, ErrorCode.DEVICE_CHASSIS_DIFFERS.reason):
            text = "If you replaced the switch, or a stack has lost the member that it was onboarded with:"
            return (build_checkout_step(text, "device", "replace", self._device), retry)
        return (retry,)

    def build_doctor_step(self) -> NextStep:
        return build_cluster_step("To check that the network worker is running:", "doctor", namespace="")

    def _list_for_outage(self, commits: Sequence[str]) -> tuple[NextStep, ...]:
        if not commits:  # it needs no consent, only the write of another device
            return (self._build_step("To see what the other device waits for:", "status"),)
        revert = build_revert("To take back the commit with the outage:", commits)
        if self._live.grant.waits_behind:  # whoever made this later commit is not asked to accept the outage
            return (revert,)
        text = "To accept the outage, sign the consent that this writes:"
        return revert, build_checkout_step(text, "consent", "waiting", "--only", "outage")

    def _build_secret_step(self, key: str) -> NextStep:
        return self._build_step("To store the previous value, or another:", "secret", key)

    def _build_revert_step(self, commit: str) -> NextStep:
        """Return the suggestion to run `git revert` for a commit, and then `gitops-ctl commit` to check and sign that.

        If the write also carried earlier commits, they are reverted too, because the failure does not say which one is
        wrong.
        """
        earlier = (self._live.grant.earlier_commits or ()) if commit == self.commit else ()
        text = "To take back the commits that were on their way together:" if earlier else "To take the commit back:"
        return build_revert(text, (commit, *earlier))

    def _build_diff_step(self) -> NextStep:
        return self._build_step("To see the differences:", "nac", "diff", "--observed", "--device", self._device)

    def _build_retry_step(self, text: str) -> NextStep:
        return self._build_step(text, "reconcile", self._name)

    def _build_consent_step(self, purpose: str, command: str, digest: str) -> NextStep:
        text = f"To {purpose}, write the consent, and then run `gitops-ctl commit`:"
        return build_checkout_step(text, "consent", command, digest, FILE, "--name", self._name)

    def _build_step(self, text: str, *words: str) -> NextStep:
        return build_cluster_step(text, *words, namespace=self._namespace)


def build_revert(text: str, commits: Sequence[str]) -> NextStep:
    """Return the step that takes commits back, and signs that. `-m 1` is for a merge, and does no harm otherwise."""
    ids = [commit[:12] for commit in commits]
    # Of several commits, Git remembers only the last, so `commit` could not name them all.
    message = ("-m", f"Revert {', '.join(ids)}") if len(ids) > 1 else ()
    return NextStep(text, ("git", "revert", "-m", "1", "--no-commit", *ids), then=("gitops-ctl", "commit", *message))
