"""Imports gRPC and the messages of gNOI and gNMI lazily, with the first session, because they take 10 MiB.

Do not use them at import time.
"""

from typing import TYPE_CHECKING

from gitops_ctl.core.system.imports import DeferredModule

__all__ = [
    "cert_pb2",
    "cert_pb2_grpc",
    "file_pb2",
    "file_pb2_grpc",
    "gnmi_pb2",
    "gnmi_pb2_grpc",
    "grpc",
    "os_pb2",
    "os_pb2_grpc",
]

if TYPE_CHECKING:
    import grpc

    from gitops_ctl.api.proto.gnmi.gnmi import gnmi_pb2, gnmi_pb2_grpc
    from gitops_ctl.api.proto.gnoi.cert import cert_pb2, cert_pb2_grpc
    from gitops_ctl.api.proto.gnoi.file import file_pb2, file_pb2_grpc
    from gitops_ctl.api.proto.gnoi.os import os_pb2, os_pb2_grpc
else:
    grpc = DeferredModule("grpc")
    cert_pb2 = DeferredModule("gitops_ctl.api.proto.gnoi.cert.cert_pb2")
    cert_pb2_grpc = DeferredModule("gitops_ctl.api.proto.gnoi.cert.cert_pb2_grpc")
    file_pb2 = DeferredModule("gitops_ctl.api.proto.gnoi.file.file_pb2")
    file_pb2_grpc = DeferredModule("gitops_ctl.api.proto.gnoi.file.file_pb2_grpc")
    gnmi_pb2 = DeferredModule("gitops_ctl.api.proto.gnmi.gnmi.gnmi_pb2")
    gnmi_pb2_grpc = DeferredModule("gitops_ctl.api.proto.gnmi.gnmi.gnmi_pb2_grpc")
    os_pb2 = DeferredModule("gitops_ctl.api.proto.gnoi.os.os_pb2")
    os_pb2_grpc = DeferredModule("gitops_ctl.api.proto.gnoi.os.os_pb2_grpc")
