"""The limits that the manual states about devices are those of the code."""

import re
from pathlib import Path

import pytest

from gitops_ctl.api.cisco import device_operation, iosxe_config, iosxe_config_status, network_checks
from gitops_ctl.devices.access import rate_limiter
from gitops_ctl.devices.access.netconf import ssh
from gitops_ctl.devices.access.netconf.session import NetconfLimits
from gitops_ctl.devices.config.history.repository import MIN_FREE_BYTES
from gitops_ctl.devices.config.worker import model, resends, status, transcript, writer
from gitops_ctl.devices.config.worker.network_check import scope
from gitops_ctl.devices.config.worker.transaction import recovery, retries, run, sender, state
from gitops_ctl.devices.config.worker.transaction.model import TransactionOptions
from gitops_ctl.devices.drivers.iosxe import session as iosxe
from gitops_ctl.devices.drivers.iosxr import session as iosxr
from gitops_ctl.devices.drivers.message_masking import MAX_SHOWN_CHARACTERS
from gitops_ctl.devices.onboarding.raw_import import MAX_XML_BYTES

DOCS = Path(__file__).parents[3] / "docs"
LIMITS, MARGIN_S = NetconfLimits(), TransactionOptions().margin_s
WORDS = {"two": 2, "twice": 2, "three": 3, "four": 4, "six": 6, "eight": 8, "ten": 10}
KIB, MIB = 2**10, 2**20
STATED = {
    "explanation/device-transactions.md": {
        "two connections to a device | # s": rate_limiter.CONNECTION_INTERVAL_S,
        "TCP connection | # s": LIMITS.tcp_s,
        "hello | # s": LIMITS.hello_s,
        "discard | # s": LIMITS.rpc_s,
        "or of state | # s": LIMITS.read_s,
        "a read of over # s": run._SLOW_READ_S,
        "Save, a silent connection | # s": LIMITS.commit_s,
        "silent connection | # s": ssh._SILENCE_S,
        "waiting session | # s": state.KEEPALIVE_S,
        "CLI block | # s": iosxe._CLI_TIMEOUT_S,
        "cancel | # s": LIMITS.write_s,
        "a commit of over # s": sender._SLOW_COMMIT_S,
        "one text in it | # MiB": LIMITS.max_reply_bytes / MIB,
        "# seconds before the timer ends": MARGIN_S,
        "unreachable # seconds after the timer": MARGIN_S + recovery._GIVE_UP_S,
        "starts again after # seconds": model.DEVICE_RETRY_S[0],
        "doubling up to # minutes": model.DEVICE_RETRY_S[1] / 60,
        "and then every # seconds": retries.LONGEST_DELAY_S,
        "and then every # minutes": model.LOGIN_RETRY_S[0] / 60,
        "without an answer | # |": retries.MAX_UNANSWERED_LOGINS,
        "For # seconds": retries.CUT_OFF_RETRY_S,
        "login is tried # times": ssh._TRIES,
        "At most #, ": resends.MAX_RESENDS,
    },
    "explanation/device-configuration.md": {
        "# minutes after `confirmTimeoutSeconds`": writer.LEASE_MARGIN_S / 60,
        "After # repairs in a row": status.FREE_REPAIRS,
        "would exceed # KiB": iosxe_config_status.MAX_OWNERSHIP_LENGTH / KIB,
        "SSH keepalive every # seconds": ssh._KEEPALIVE_S,
        "silent for # minutes": ssh._SILENCE_S / 60,
    },
    "howto/diagnose.md": {
        "transcript has at most # KiB": transcript.MAX_TRANSCRIPT_BYTES / KIB,
        "shortened to about # KiB": MAX_SHOWN_CHARACTERS / KIB,
        "one of over # KiB": transcript.MAX_MESSAGE_CHARACTERS / KIB,
    },
    "howto/show-commands.md": {
        "Output | # KiB": device_operation.MAX_OUTPUT_BYTES / KIB,
        "Time on the device | # seconds": device_operation.RUN_WITHIN_S,
        "fails after # minutes": device_operation.START_WITHIN_S / 60,
    },
    "howto/history.md": {"less than # MiB": MIN_FREE_BYTES / MIB},
    "howto/network-checks.md": {
        "A group has up to # ": network_checks.MAX_GROUP_MEMBERS,
        "at least 10 and at most #. ": network_checks.MAX_SETTLE_S,
    },
    "reference/check-reasons.md": {
        "behind it, up to # in all": scope.MAX_DEPENDENTS,
        "all of them if they are at most #. ": scope.MAX_DISTANT,
    },
    "reference/input-files.md": {"reply of up to # MiB": MAX_XML_BYTES / MIB},
    "reference/data-rules.md": {"One CLI block | # characters": iosxe_config.MAX_CLI_BLOCK_LENGTH},
    "develop/iosxr-behavior.md": {"three times in # s": sum(iosxr._EMPTY_READ_WAITS_S)},
    "reference/reasons.md": {"it waits up to # minutes": state.BUSY_POLLS * state.SYNC_POLL_S / 60},
}


@pytest.mark.parametrize("page", STATED)
def test_each_stated_limit_is_the_limit_in_the_code(page):
    text = " ".join((DOCS / page).read_text().split())
    for phrase, limit in STATED[page].items():
        pattern = re.escape(phrase).replace(r"\#", rf"\b([0-9]+(?:[,.][0-9]+)?|(?i:{'|'.join(WORDS)}))")
        numbers = {WORDS.get(found.lower()) or float(found.replace(",", "")) for found in re.findall(pattern, text)}
        assert list(numbers) == [pytest.approx(limit)], phrase
