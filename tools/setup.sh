#!/bin/sh
# Makes .venv from the lock file.  Says what is missing on this machine, with the command that installs it, before anything is done.
#   setup.sh               all dependency groups
#   setup.sh runtime       only what the product and its demos need
#   setup.sh test-tools    installs nothing; also checks for the programs that `make test-all` cannot fetch
#   setup.sh test-tools conformance    also for those of `make conformance`
set -eu
cd "$(dirname "$0")/.."
MODE=${1:-dev}
UV_VERSION=0.14.1
PYTHON_IS_NAMED=${PYTHON:+yes}
# Minor versions of Python 3. Some tests need libraries that have no wheel for the newest one, and are left out there.
OLDEST=14
NEWEST_FOR_ALL_TESTS=14
NEWEST=15

is_supported() { # is_supported PYTHON NEWEST
    "$1" -c "import sys; sys.exit(not (3, $OLDEST) <= sys.version_info[:2] <= (3, $2))" 2>/dev/null
}
find_python() { # prints the first Python that can run all tests, or else the product
    for limit in $NEWEST_FOR_ALL_TESTS $NEWEST; do
        for name in python3 python3.15 python3.14; do
            if is_supported "$name" "$limit" && "$name" -c 'import ensurepip, venv' 2>/dev/null; then
                echo "$name"
                return
            fi
        done
    done
    echo python3
}
PYTHON=${PYTHON:-$(find_python)}

# The package manager of this machine, and the number of its names in the lists below.
if command -v apt-get >/dev/null 2>&1; then
    install="apt-get install --no-install-recommends" column=1
elif command -v dnf >/dev/null 2>&1; then
    install="dnf install" column=2
elif command -v apk >/dev/null 2>&1; then
    install="apk add" column=3
elif command -v brew >/dev/null 2>&1; then
    install="brew install" column=4
else
    install="with the package manager of this system, by their names in Debian:" column=1
fi

missing=
packages=
named() { # named APT DNF APK BREW: the name of a package here
    case $column in 1) echo "$1" ;; 2) echo "$2" ;; 3) echo "$3" ;; *) echo "$4" ;; esac
}
need() { # need PROGRAM APT DNF APK BREW
    command -v "$1" >/dev/null 2>&1 || [ -x "/usr/sbin/$1" ] || {
        missing="$missing $1"
        package=$(named "$2" "$3" "$4" "$5")
        case "$packages " in *" $package "*) ;; *) packages="$packages $package" ;; esac
    }
}
need "$PYTHON" python3-venv python3 python3 python3
need git git git git git
if [ "$MODE" = test-tools ]; then
    need ssh openssh-client openssh-clients openssh-client openssh
    need sshd openssh-server openssh-server openssh-server openssh
    need ovs-vswitchd openvswitch-switch openvswitch openvswitch openvswitch
    need promtool prometheus golang-github-prometheus prometheus prometheus
    [ "$(id -u)" != 0 ] || need vtysh frr frr frr frr
    [ "$(id -u)" != 0 ] || need nft nftables nftables nftables nftables
    need npm npm npm npm node
    command -v chromium-browser >/dev/null 2>&1 || need chromium chromium chromium chromium chromium
    need chromedriver chromium-driver chromedriver chromium-chromedriver chromedriver
fi
if [ "${2:-}" = conformance ]; then
    need netconfd netconfd netconfd netconfd netconfd
    if command -v "$PYTHON" >/dev/null 2>&1 && ! "$PYTHON" -c 'import ctypes; ctypes.CDLL("libyang.so.2")' 2>/dev/null; then
        missing="$missing libyang"
        packages="$packages $(named libyang2 libyang libyang libyang)"
    fi
fi
if [ -n "$missing" ]; then
    echo "missing:$missing" >&2
    echo "install: $install$packages" >&2
    exit 1
fi
target=test
[ "$MODE" != runtime ] || target=demo
require_supported() { # require_supported PYTHON
    ! is_supported "$1" $NEWEST || return 0
    echo "$1 is $("$1" -V 2>&1); gitops-ctl needs Python 3.$OLDEST or 3.$NEWEST" >&2
    other=$(find_python)
    if ! is_supported "$other" $NEWEST; then
        other=python3.$NEWEST_FOR_ALL_TESTS
        echo "install: Python 3.$NEWEST_FOR_ALL_TESTS, from this system's packages or with: uv python install 3.$NEWEST_FOR_ALL_TESTS" >&2
    fi
    echo "run: rm -rf .venv && make $target PYTHON=$other" >&2
    exit 1
}
if [ -x .venv/bin/python ]; then
    require_supported .venv/bin/python
else
    require_supported "$PYTHON"
fi
if ! "$PYTHON" -c 'import ensurepip, venv' 2>/dev/null; then
    echo "$PYTHON cannot make virtual environments" >&2
    echo "install: $install $(named python3-venv python3 python3 python3)" >&2
    exit 1
fi
[ "$MODE" != test-tools ] || exit 0

# uv lives beside .venv, because it removes from .venv whatever the lock file does not name.
uv=.uv/bin/uv
if [ "$("$uv" --version 2>/dev/null | cut -d' ' -f2)" != "$UV_VERSION" ]; then
    echo "installing uv $UV_VERSION"
    "$PYTHON" -m venv --clear .uv
    echo '*' >.uv/.gitignore
    .uv/bin/python -m pip install --quiet --disable-pip-version-check "uv==$UV_VERSION"
fi
# pyenv builds without optimisation unless it is told to; the distribution's build of the same version needs a quarter less CPU.
runner=$PYTHON
version=$("$PYTHON" -c 'import sys; print("%d.%d" % sys.version_info[:2])')
if [ -z "$PYTHON_IS_NAMED" ] && "/usr/bin/python$version" -c 'import ctypes, sqlite3, ssl, venv' 2>/dev/null; then
    runner=/usr/bin/python$version
fi
if [ ! -x .venv/bin/python ]; then
    echo "making .venv with $(command -v "$runner")"
    "$runner" -m venv --without-pip .venv
fi
echo "installing the packages of uv.lock"
export UV_PYTHON_DOWNLOADS=never
sync_packages() {
    set -- "$uv" sync --frozen --quiet --python .venv/bin/python "$@"
    # uv can crash inside glibc, rarely. It continues where it stopped, so only that is tried again.
    "$@" || { [ $? = 139 ] && "$@"; }
}
if [ "$MODE" = runtime ]; then
    sync_packages --no-default-groups --inexact
else
    sync_packages
    touch .venv/.synced
fi
touch .venv/.runtime
