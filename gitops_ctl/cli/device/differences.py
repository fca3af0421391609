"""The part of `device replace` that shows how the new chassis will differ from the old one."""

from collections.abc import Iterator, Sequence

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.history.states import StoredState
from gitops_ctl.devices.onboarding.chassis_diff import ChassisSettings, compare_settings, read_settings
from gitops_ctl.devices.yang.partial.groups import find_partial_groups
from gitops_ctl.devices.yang.profile import DeviceProfile


def describe_differences(
    last: StoredState, new: ChassisSettings, profile: DeviceProfile, *, text_only: str = ""
) -> Iterator[str]:
    """Compare the new chassis, which has `profile`, with the last state that the history has of the old one.

    `text_only` has the lines of the old one that NETCONF hid, which no comparison covers.
    """
    diff = compare_settings(read_settings(last.content, last.entry.origin.driver, last.profile, profile), new)
    when = to_rfc3339(last.entry.at)
    hidden = list(_list_hidden(last))
    verdict = "may differ from" if hidden or text_only else "shows no difference from"
    if diff.lost or diff.added or diff.changed:
        verdict = "differs from"

    yield ""
    yield f"With the data of Git, the new switch {verdict} the old one as recorded at {when}."
    if last.profile != profile:
        yield "The release or platform differs, so the defaults may differ too. They are not compared."
    if diff.lost and new.listing is not None:
        yield "The first list can be pasted after `configure terminal`. Complete and enter its lines with ! yourself."
    yield from _format_section("Only on the old switch. Enter what you need by hand:", diff.lost)
    yield from _format_section("Not known, because NETCONF hides it. Take it from a backup:", hidden)
    yield from _format_section("Only on the new switch. Remove what you do not want:", diff.added)
    yield from _format_section("Another value on the new switch:", diff.changed)
    yield from _format_section("On both, with hidden values that may differ:", diff.hidden)


def _list_hidden(last: StoredState) -> Iterator[str]:
    old = last.parse()
    for group in find_partial_groups(old, old, last.profile.dialect.modes.groups):
        if group.hidden:
            yield f"`{group.hidden}`, the exceptions to {group.path}"


def describe_leftovers(declared: ChassisSettings, new: ChassisSettings, cause: str) -> Iterator[str]:
    """Compare the new chassis with Git alone. `cause` says why the old one has no history."""
    diff = compare_settings(declared, new)
    yield ""
    yield f"What the old switch had outside Git is not known: {cause}."
    yield "Compare with a backup: commands without a key, for example, are never imported."
    yield from _format_section("The new switch keeps this, which is not in Git:", (*diff.changed, *diff.added))


def describe_text_only(lines: str) -> Iterator[str]:
    """List the lines that NETCONF hid when the old chassis was last onboarded, as its CiscoDevice has them."""
    title = "Only in the text of the old switch, at its last `onboard`. Check and enter what you need by hand:"
    yield from _format_section(title, lines.splitlines())


def describe_gaps(new: ChassisSettings, unread: Sequence[str]) -> Iterator[str]:
    """List the names that the new chassis will use without a definition, and the `unread` kinds of settings."""
    yield from _format_section("warning: the new switch will use names that neither it nor Git defines:", new.undefined)
    yield from _format_section("Never read, so neither copied nor compared. Check these against a backup:", unread)


def _format_section(title: str, lines: Sequence[str]) -> list[str]:
    if not lines:
        return []
    return ["", title, *(part for line in lines for part in f"  {line}".split("\n"))]
