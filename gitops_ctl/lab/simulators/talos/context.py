"""The context of a gRPC call, which is generic only in the type stubs."""

from typing import Any, TypeAlias

import grpc

CallContext: TypeAlias = "grpc.aio.ServicerContext[Any, Any]"
