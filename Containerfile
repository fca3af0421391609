# The one image of manager and workers, with the packages of uv.lock:
#   docker build --file Containerfile --tag registry.example.net/gitops-ctl:0.8.0 .
ARG PYTHON_IMAGE=python:3.14-slim

FROM ${PYTHON_IMAGE} AS build
RUN python -m pip install --no-cache-dir uv==0.14.1
COPY . /source
RUN UV_PROJECT_ENVIRONMENT=/opt/gitops-ctl UV_PYTHON_DOWNLOADS=never \
    uv sync --project /source --frozen --no-default-groups --no-editable --link-mode copy
# kustomize and helm, pinned by SHA-256: packages on x86-64, and a build from Go modules on ARM64.
RUN /opt/gitops-ctl/bin/python -m gitops_ctl.server.programs.renderers
# Without column numbers, bytecode is a tenth smaller.
RUN /opt/gitops-ctl/bin/python -B -X no_debug_ranges /source/tools/image/shrink.py
RUN /opt/gitops-ctl/bin/python -B /source/tools/image/check.py

FROM ${PYTHON_IMAGE}
# The official images of Python come without the compiled standard library.
RUN python -c 'import compileall, re, sysconfig; compileall.compile_dir(sysconfig.get_path("stdlib"), quiet=2, rx=re.compile("site-packages|/tests?/"))'
COPY --from=build /opt/gitops-ctl /opt/gitops-ctl
ENV HOME=/tmp
USER 65532:65532
ENTRYPOINT ["/opt/gitops-ctl/bin/gitops-ctl"]
