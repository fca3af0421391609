"""Track which CLI blocks a device has received. No I/O.

A block is identified by its name and its content, so an edited or renamed block is sent again.
"""

from collections.abc import Collection, Sequence
from typing import Literal

from gitops_ctl.api.cisco.iosxe_config import CliBlock
from gitops_ctl.api.cisco.iosxe_config_status import CliBlockStatus
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.conditions import Condition, format_list
from gitops_ctl.devices.config.worker.transaction import model


def list_block_states(blocks: Sequence[CliBlock], stored: Sequence[CliBlockStatus]) -> tuple[CliBlockStatus, ...]:
    """Return the state of each block of the spec; a block with new content is Pending."""
    known = {(state.name, state.digest): state for state in stored}
    keys = ((block.name, digest_bytes(block.content.encode())) for block in blocks)
    return tuple(known.get(key) or CliBlockStatus(name=key[0], digest=key[1], state="Pending") for key in keys)


def list_unsent_blocks(blocks: Sequence[CliBlock], stored: Sequence[CliBlockStatus]) -> tuple[model.CliBlock, ...]:
    """Return the blocks to send. A block whose reply was lost may be in effect and is never among them."""
    return tuple(
        model.CliBlock(state.name, block.content)
        for block, state in zip(blocks, list_block_states(blocks, stored), strict=True)
        if state.state in ("Pending", "Failed")
    )


def mark_blocks(
    states: Sequence[CliBlockStatus],
    *,
    sent: Collection[str],
    current: str,
    current_state: Literal["Sending", "Failed", "Unknown"],
    at: str,
) -> tuple[CliBlockStatus, ...]:
    """Return the states after the device accepted the blocks named in `sent`, and `current` reached `current_state`."""
    changes = {**dict.fromkeys(sent, "Sent"), current: current_state}
    return tuple(
        state.model_copy(update={"state": changes[state.name], "at": at})
        if changes.get(state.name, state.state) != state.state
        else state
        for state in states
    )


def build_cli_condition(states: Sequence[CliBlockStatus]) -> Condition:
    """Return the condition `CliSent`."""
    if lost := [state.name for state in states if state.state == "Unknown"]:
        message = (
            f"no known result for {format_list(lost)}; check the device, and edit or rename a block to send it again"
        )
        return Condition("CliSent", "Unknown", "CliOutcomeUnknown", message)
    if unsent := [state.name for state in states if state.state != "Sent"]:
        return Condition("CliSent", "False", "CliPending", f"not accepted by the device yet: {format_list(unsent)}")
    return Condition("CliSent", "True", "NotCompared", "each block was sent once and is not compared with the device")
