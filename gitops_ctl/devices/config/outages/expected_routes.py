"""Tells the worker of each due write which routes its network check expects. No I/O."""

from gitops_ctl.api.cisco.network_checks import MAX_ROUTE_LOSERS, ExpectedRoute
from gitops_ctl.devices.config.outages.judge import NetworkJudgement
from gitops_ctl.devices.consequences.analysis import build_change
from gitops_ctl.devices.consequences.model import Level
from gitops_ctl.devices.consequences.routing.expectations import plan_expectations
from gitops_ctl.devices.consequences.routing.segments import is_router


def list_expected_routes(judgement: NetworkJudgement) -> dict[str, tuple[ExpectedRoute, ...]]:
    """Return the routes by the name of each configuration. The judgement must have the risks.

    It is empty if no write can make anything worse by the model. The worker then expects all the routes that it samples.
    """
    due = judgement.due
    change = build_change(due.before, due.after, due.cabling, due.declared) if due else None
    if due is None or change is None:
        return {}

    routes = tuple(
        ExpectedRoute(address=need.address, vrf=need.vrf, may_lose=tuple(losers))
        for need, losers in plan_expectations(change, judgement.consequences).items()
        if len(losers) <= MAX_ROUTE_LOSERS
    )

    # Writes that rely on each other have an outage in each order, which the preview names.
    exempt = {device for circle in judgement.order.mutual for device in circle.devices}

    # A return loses what the change that it takes back has added. To recognize one costs a read of Git's history.
    has_doubts = any(item.level is Level.UNKNOWN and item.needs_consent for item in judgement.consequences)
    for device, terms in due.terms.items():
        if routes and (has_doubts or is_router(due.after[device])) and terms.is_return and terms.is_return():
            exempt.add(device)
    return {new.name: () if new.device in exempt else routes for _, new in judgement.writes}
