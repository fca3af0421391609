$at: spanning-tree
mode: mode
logging: logging
loopguard_default: loopguard/default
portfast_default: portfast/default
portfast_bpduguard_default: portfast/bpduguard/default
extend_system_id: {$to: extend/system-id, $permanent: always}
+portfast_bpdufilter_default: portfast/bpdufilter/default
+backbonefast: backbonefast
+uplinkfast: uplinkfast
+etherchannel_guard_misconfig: etherchannel/guard/misconfig
+pathcost_method: {$first: ["pathcost/method/long-short/{.:long|short}", "pathcost/method/{.:long|short}"]}
+mst_name: mst/configuration/name
+mst_revision: mst/configuration/revision
+mst_priorities:
  $list: mst/instance-range[id={instances}]
  priority: {$first: [priority-root/priority, priority]}
mst_instances:
  $list: mst/configuration/instance[id={id}]
  vlans: {$first: [{$items: vlan-ids}, {$items: vlan}], $convert: vlan_ids, $default: 1-4093}
# These entries are compared per VLAN and sent as ranges; see mapping/spanning_tree.py. Only the priority is ours.
vlans:
  - $list: vlan[id={id}]
    $when: "!vlans"
    $permanent: always
    priority: priority
  - $list: .
    $when: vlans
    $shared: true
    vlans:
      - {$items: "vlan[id={.}]", $convert: vlan_ids, $permanent: always}
      - {$items: "vlan[id={.}]/priority", $convert: vlan_ids, $value: "{priority}"}
disabled:
  vlans:
    $unsupported: >-
      the YANG model cannot show that the protocol is off for a VLAN, so the change could be neither checked nor
      rolled back; the command is `no spanning-tree vlan`
