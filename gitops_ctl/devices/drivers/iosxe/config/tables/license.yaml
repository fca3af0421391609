$at: license
boot_level: boot/level/{.:network-advantage|network-essentials|ax|appx|security|appxk9|securityk9|adventerprise|ipbase|ipbasek9|ipservices|ipservicesk9|lanbase|lanbasek9}
boot_level_network_advantage_addon: boot/level/network-advantage/addon
boot_level_network_essentials_addon: boot/level/network-essentials/addon
smart_transport_type: smart/transport-type
smart_url_cslu: smart/url/cslu
+smart_enable: smart/enable
accept_eula: [accept/agreement, accept/end, accept/user]
udi_pid: udi/pid
udi_sn: udi/sn
# Module 0.1.0 only
accept_agreement: accept/agreement
accept_end: accept/end
accept_user: accept/user
feature_name: feature/name
feature_port_bulk: feature/port/bulk
feature_port_onegig: feature/port/onegig
feature_port_b_6xonegig: feature/port/b-6xonegig
feature_port_tengig: feature/port/tengig
