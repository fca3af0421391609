"""Tells the worker of each due write which routes its network check expects. No I/O."""

from gitops_ctl.api.cisco.network_checks import MAX_ROUTE_LOSERS, ExpectedRoute
from gitops_ctl.devices.config.outages.judge import NetworkJudgement
from gitops_ctl.devices.consequences.analysis import build_change
from gitops_ctl.devices.consequences.model import Level
from gitops_ctl.devices.consequences.routing.expectations import find_needs, plan_expectations
from gitops_ctl.devices.consequences.routing.segments import is_router
from gitops_ctl.devices.model.routes import RouteNeed


def list_expected_routes(judgement: NetworkJudgement) -> dict[str, tuple[ExpectedRoute, ...]]:
    """Return the routes by the name of each configuration. The judgement must have the risks.

    It is empty if no write can make anything worse by the model. The worker then expects all the routes that it samples.
    """
    due = judgement.due
    change = build_change(due.before, due.after, due.cabling, due.declared) if due else None
    if due is None or change is None:
        return {}

    never_first = {*judgement.order.waits, *due.groups}
    routes = tuple(
        ExpectedRoute(address=need.address, vrf=need.vrf, may_lose=tuple(losers))
        for need, losers in plan_expectations(change, judgement.consequences, never_first).items()
        if len(losers) <= MAX_ROUTE_LOSERS
    )

    # Writes that rely on each other have an outage in each order, which the preview names. A doubt still allows no loss.
    doubts = {item.effect for item in judgement.consequences if item.level is Level.UNKNOWN and item.needs_consent}
    needs = find_needs(change.after.switches)
    in_doubt = tuple(item for item in routes if needs[RouteNeed(item.vrf, item.address)] in doubts)
    fewer = {device: in_doubt for circle in judgement.order.mutual for device in circle.devices}

    # A return loses what the change that it takes back has added. To recognize one costs a read of Git's history.
    for device, terms in due.terms.items():
        if routes and (doubts or is_router(due.after[device])) and terms.is_return and terms.is_return():
            fewer[device] = ()
    return {new.name: fewer.get(new.device, routes) for _, new in judgement.writes}
