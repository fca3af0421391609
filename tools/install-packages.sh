#!/bin/sh
# Installs the Debian packages that the tests need, if it runs as root. Otherwise `make test-tools` names them.
#   install-packages.sh       for all tests
#   install-packages.sh ci    only for those of .ci/run
set -eu

packages=
[ -x /usr/sbin/sshd ] || packages="$packages openssh-server"
command -v ssh >/dev/null 2>&1 || packages="$packages openssh-client"
command -v git >/dev/null 2>&1 || packages="$packages git"
command -v npm >/dev/null 2>&1 || packages="$packages npm"
[ -x /usr/sbin/ovs-vswitchd ] || packages="$packages openvswitch-switch"
[ -x /usr/lib/frr/ospfd ] || packages="$packages frr iproute2"
[ -x /usr/sbin/nft ] || packages="$packages nftables"
if [ "${1:-}" != ci ]; then
    command -v promtool >/dev/null 2>&1 || packages="$packages prometheus"
    command -v chromium >/dev/null 2>&1 || packages="$packages chromium"
    command -v chromedriver >/dev/null 2>&1 || packages="$packages chromium-driver"
    # For the node of `make test-pods`. A container engine brings its own containerd, which Debian's must not replace.
    if ! docker info >/dev/null 2>&1; then
        for package in containerd runc containernetworking-plugins buildah mmdebstrap iptables iproute2; do
            dpkg -s "$package" >/dev/null 2>&1 || packages="$packages $package"
        done
    fi
    if [ -n "${CONFORMANCE_DATA:-}" ]; then
        dpkg -s netconfd libyang2 >/dev/null 2>&1 || packages="$packages netconfd libyang2"
    fi
fi
if [ -n "$packages" ] && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null 2>&1; then
    apt-get update -qq
    # shellcheck disable=SC2086 - one word per package
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $packages
    # Debian starts Open vSwitch as a service. The tests start their own.
    case "$packages" in *openvswitch-switch*)
        if [ -d /run/systemd/system ]; then
            systemctl disable --now openvswitch-switch ovs-record-hostname
        fi
        ;;
    esac
fi
