"""The writes that some commits of tickets ask for, as the planners of holds and of the order get them."""

from gitops_ctl.devices.config.outages.consent import WriteTerms
from gitops_ctl.devices.config.plan.outages import DueWrites
from gitops_ctl.devices.consequences.switch import may_worsen


def build_due_writes(campus, *commits, consented=(), unguarded=(), **fields):
    """The devices have none of the commits. `fields` are further ones of `DueWrites`."""
    before = campus.switches
    lacking, harmful = {}, {}
    for ticket in commits:
        edited = campus.edit(ticket)
        for name, data in edited.configurations.items():
            if data != campus.configurations[name]:
                lacking.setdefault(name, []).append(ticket)
                harmful.setdefault(name, []).extend([ticket] * may_worsen(campus.switches[name], edited.switches[name]))
        campus = edited

    after = {name: switch for name, switch in campus.switches.items() if name in lacking}
    terms = {
        name: WriteTerms(name not in unguarded, frozenset(consented))
        for name, switch in after.items()
        if may_worsen(before[name], switch)
    }
    return DueWrites(
        before=before,
        after=after,
        terms=terms,
        cabling=campus.cabling,
        list_commits=lacking.__getitem__,
        list_harmful_commits=harmful.__getitem__,
        **fields,
    )
