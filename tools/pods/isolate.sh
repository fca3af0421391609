#!/bin/sh
# Process 1 of a node, in new namespaces: gives it its own files and network, then runs its components.
#   isolate.sh STATE ADDRESS SERVICE_RANGE 'HIERARCHY...' COMMAND...
set -eu
state=$1 address=$2 services=$3 hierarchies=$4
shift 4

# The kubelet, containerd and the CNI plug-ins have fixed paths in these.
mount -t tmpfs tmpfs /run
for directory in /var/lib /var/log; do
    mkdir -p "$state$directory"
    mount --bind "$state$directory" "$directory"
done

# Mounted again, each hierarchy has the node's own group as its root.
mount -t sysfs sysfs /sys
mount -t tmpfs tmpfs /sys/fs/cgroup
for hierarchy in $hierarchies; do
    directory=/sys/fs/cgroup/${hierarchy#name=}
    mkdir "$directory"
    case $hierarchy in name=*) hierarchy=none,$hierarchy ;; esac
    mount -t cgroup -o "$hierarchy" cgroup "$directory"
done

# Only the network's kernel settings belong to the node. The kubelet insists on values for some others, and is shown files.
mount --bind /proc/sys /proc/sys
mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,ro /proc/sys
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=$(mktemp -p /run)
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
done
mount --make-rshared /

# There is no default route, so a request to the outside fails at once.
hostname node-1
ip link set lo up
ip link add lan type bridge
ip address add "$address/24" dev lan
ip link set lan up
ip route add "$services" dev lan
echo 1 >/proc/sys/net/ipv4/ip_forward

# While it waits, the shell also reaps the orphans of the container runtime.
"$@" &
wait $!
