"""Authorization and routing of Talos API calls.

Sources: machined/pkg/system/services/machined.go and internal/app/apid/pkg/director/director.go.
"""

import grpc

from gitops_ctl.lab.simulators.talos.context import CallContext
from gitops_ctl.lab.simulators.talos.tls_proxy import TalosTlsProxy

ADMIN = "os:admin"
OPERATOR = "os:operator"
READER = "os:reader"
_READ = {ADMIN, OPERATOR, READER}
ROLES = {
    "ApplyConfiguration": {ADMIN},
    "Kubeconfig": {ADMIN},
    "Read": {ADMIN},
    "ImagePull": {ADMIN, OPERATOR},
    "Reboot": {ADMIN, OPERATOR},
    "EtcdMemberList": _READ,
    "Rollback": {ADMIN},
    "Version": _READ,
    "Hostname": _READ,
    "ServiceList": _READ,
    "SystemStat": _READ,
    "Get": _READ,
    "List": _READ,
    "Watch": _READ,
}
SENSITIVE = {"MachineConfigs.config.talos.dev"}


async def authorize(tls_proxy: TalosTlsProxy, method: str, context: CallContext) -> set[str]:
    """Return the Talos roles of the caller's certificate, or abort the gRPC call if they do not permit `method`.

    A call with `node` or `nodes` metadata, which asks to be forwarded, is aborted too.
    """
    metadata = context.invocation_metadata() or ()
    nodes = [value for key, value in metadata if key == "node"]
    if len(nodes) > 1:
        await context.abort(grpc.StatusCode.INVALID_ARGUMENT, "node metadata must be single-valued")
    if nodes or any(key == "nodes" for key, _ in metadata):
        await context.abort(grpc.StatusCode.PERMISSION_DENIED, "no request forwarding")
    roles = set(tls_proxy.get_roles(context.peer()))
    if not roles & ROLES.get(method, {ADMIN}):
        await context.abort(grpc.StatusCode.PERMISSION_DENIED, "not authorized")
    return roles
