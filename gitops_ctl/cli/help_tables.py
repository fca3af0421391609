"""What `--help` shows of each command: its examples, and its everyday options. A key is the command as it is typed."""

from collections.abc import Mapping
from typing import Final

# One or two examples of a command, each with its purpose. A group shows the first two of its commands.
EXAMPLES: Final[Mapping[str, Mapping[str, str]]] = {
    "bootstrap": {
        "bootstrap . --local -n gitops --grant --wait": "have the controller on this machine follow this checkout",
        "bootstrap https://git.example.net/team/network.git -n gitops": "follow a repository on a forge",
    },
    "check": {
        "check": "validate everything under the current directory",
        "check clusters/lab": "validate one directory",
    },
    "commit": {
        "commit -m 'Add the camera VLAN'": "see what your edit does to each switch, and sign it",
        "commit --enforce access-1": "also let the controller write to access-1 from now on",
    },
    "consent list": {"consent": "list everything that waits for a consent"},
    "consent prune": {
        "consent prune DIGEST clusters/lab/sync.yaml": "let a Sync delete objects; `gitops-ctl consent` shows the DIGEST",
    },
    "demo": {"demo": "watch a ticket reach three simulated switches"},
    "demo lab": {"demo lab": "watch signed commits create and delete Kubernetes objects"},
    "device replace": {"device replace access-3": "configure the new chassis at the address of access-3"},
    "diff": {
        "diff": "compare this checkout with the cluster",
        "diff --as-sync": "compare with the permissions of the Sync",
    },
    "doctor": {"doctor": "find out why the controller does not work"},
    "down": {
        "down": "stop, and keep the data",
        "down --purge": "stop, and delete the data",
    },
    "explain object": {
        "explain access-1": "see the state of a switch, its cause, and what to do next",
        "explain 'interface Gi1/0/1' 'switchport mode access'": "find the YAML for an IOS command",
    },
    "follow": {
        "follow": "watch the last commit reach each switch",
        "follow HEAD~3..HEAD": "watch the last three commits",
    },
    "forge connect": {
        "forge connect https://git.example.net/team/network --account my-login": "work by pull request from now on",
    },
    "history": {
        "history": "list the changes of all switches",
        "history access-1 --since 7d": "list the changes of one switch in the last week",
        "history access-1 --on tuesday": "see who approved what ran on it last Tuesday",
    },
    "init": {"init network": "create a repository in the directory network"},
    "lab site": {
        "lab site": "start a forge, the controller, simulated switches and a Talos cluster",
        "lab site --review": "practice review, a pilot stage and an emergency revert",
    },
    "lab start": {"lab": "start simulated switches only"},
    "lab configure": {"lab configure access-1 'vlan 10' 'name guests'": "rename a VLAN without Git"},
    "lab down": {"lab down access-2": "see what happens when a switch is unreachable"},
    "lab replace": {"lab replace access-3": "swap the chassis, to practice `device replace`"},
    "lab show": {"lab show access-1 -o cli": "print the configuration as IOS commands"},
    "lab stop": {
        "lab stop": "stop every lab",
        "lab stop site --purge": "stop the site, and delete its checkout",
    },
    "lab up": {"lab up access-2": "bring a switch back after `lab down`"},
    "nac resolve": {
        "nac resolve --write clusters/network/configs": "write the resolved file of each switch",
        "nac resolve --staged": "update the resolved files for the staged edits, as Git's pre-commit hook",
    },
    "onboard": {
        "onboard sw1=192.0.2.1 sw2=192.0.2.2": "read two switches into a repository in this directory",
        "onboard --csv switches.csv": "read the switches of a list",
    },
    "pause": {
        "pause": "stop the writes to all devices",
        "pause access-1 --for 2h --reason 'Replacing an uplink'": "stop the writes to one switch for two hours",
    },
    "plan commit": {
        "plan": "see what your edit would send to each switch",
        "plan --enforce access-1": "see what access-1 would get once the controller may write to it",
    },
    "reconcile": {
        "reconcile access-1": "compare a switch with Git now",
        "reconcile gsync/main -n gitops --with-source": "fetch the repository, and apply a Sync now",
    },
    "recover revert": {"recover revert": "undo the commits that the controller rejected"},
    "resume": {
        "resume": "end the pause of all devices",
        "resume access-1": "end the pause of one switch",
    },
    "review list": {"review list": "list the changes that wait for a colleague"},
    "review approve": {"review approve": "approve the one change that waits"},
    "rights": {"rights lab -n team-network": "print the permissions that the Sync lab needs"},
    "status": {
        "status": "see whether each switch matches Git",
        "status -o wide": "see the state of each Kubernetes object",
    },
    "ticket": {
        "ticket access-1,access-2 'vlan 30' 'name cameras'": "add a VLAN to the data of two switches",
        "ticket access -f change-42.txt": "apply the commands in a file to the group access",
    },
    "trust show": {"trust show": "see who may change what"},
    "trust add": {"trust add second-author --key second-author.pub --role author": "let a colleague sign changes"},
    "trust init": {"trust init": "write a policy that trusts the signing key in your Git settings"},
    "try": {
        "try example dist-1 'interface Te1/0/2' 'switchport trunk allowed vlan 30'": (
            "see who loses the network if a trunk keeps only VLAN 30"
        ),
        "try backups dist-1 -f change-42.txt": "try the commands in a file on your own backups",
    },
    "ui": {"ui": "print the address of a web view for your browser"},
    "verify commits": {
        "verify HEAD": "check each commit since the root against the trust policy",
        "verify HEAD --accept-notes": "take the controller's word for the reviews at the forge",
    },
    "up": {
        "up": "start the controller in the background",
        "up --foreground": "run it until Ctrl-C",
    },
    "upgrade": {
        "upgrade cat9k_iosxe.17.15.04.SPA.bin --canary access-1": "upgrade access-1 first, then the others",
        "upgrade": "see where each upgrade stands",
    },
}

_SCHEDULING_EXPLANATION: Final = "--worker-namespace --admission-checks --model-namespaces --output"

# The options that `--help` shows of a command with more than eight, besides those that choose the cluster.
EVERYDAY_OPTIONS: Final[Mapping[str, str]] = {
    "bootstrap": "--branch --path --name --username --password-file --grant --wait --local",
    "check": "--output --against --changed --strict --nac-validate --nodes --cluster -C",
    "cni import": "--talosconfig --talos-context --endpoint --name --values --url --server-kubeconfig --yes",
    "commit": "--enforce --allow-unconfirmed --allow-outage --message --yes --deleted-values --push -C",
    "device login": "--username --password-file --stored-only --enforce --message --yes --push",
    "device replace": "--address --enforce --username --password-file --known-hosts --jump-host --message --yes",
    "explain node": _SCHEDULING_EXPLANATION,
    "explain queue": _SCHEDULING_EXPLANATION,
    "forge connect": "--account --token-file --ca-file --forge-key --allow-squash --provider --base-url --yes",
    "manager": "--health-address --metrics-address --log-level --notifications-file --managed-topology --history",
    "migrate": "-C --into --source --service-account --url --offline --dry-run --force",
    "nac adopt": "--history -C --dry-run --change --since --missing --lists --partial",
    "nac import": "--device --write --force --from-xml --address --username --known-hosts --jump-host",
    "nac resolve": "--write --device --output --drift-policy --checks --show --staged --exit-code",
    "onboard": "--csv --netbox --group --username --password-file --known-hosts --jump-host --yes",
    "plan rollout": "--name --offline --devices --nodes --policy --secrets --leaves --output",
    "plan topology": "--nodes --flavors --queues --workloads --sources --sync --output",
    "selftest": "--username --password-file --known-hosts --jump-host --write --save --cut --record",
    "server install": "--devices --listen --name --history --notifications-file --backup-recipient --dry-run --yes",
    "topology import": "--slurm --csv --level --selector --job-namespace --queue-prefix --dry-run --yes",
    "trust add-rule": "--verb --role --member --path --kind --threshold --distinct-from-author -C",
    "up": "--foreground --forge --devices --history --notifications-file --reset --output",
    "upgrade": "--group --canary --at --checksum --plan-only --approve --continue --cancel",
    "worker cluster": "--identity --credentials-dir --service-probe --health-address --metrics-address --log-level",
    "worker controller": (
        "--controller-namespace --controller-name --controller-uid --controller-type --controller-generation "
        "--controller-descriptor-digest --root --log-level"
    ),
    "worker device": "--plane --template-digest --read-only --history --health-address --metrics-address --log-level",
}
