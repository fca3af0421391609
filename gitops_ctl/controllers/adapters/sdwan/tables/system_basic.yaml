rows:
  - {key: timezone, to: clock.timezone, type: text, default: UTC}
  - {key: system_description, to: description, type: text, range: [1, 32], default: null}
  - {key: location, to: location, type: text, range: [1, 128], default: null}
  - {key: longitude, to: gpsLocation.longitude, type: number, range: [-180, 180], default: null}
  - {key: latitude, to: gpsLocation.latitude, type: number, range: [-90, 90], default: null}
  - {key: geo_fencing_enable, to: gpsLocation.geoFencing.enable, type: bool, variable: false, default: false}
  - {key: geo_fencing_range, to: gpsLocation.geoFencing.range, type: int, range: [100, 10000], default: 100}
  - {key: geo_fencing_sms_enable, to: gpsLocation.geoFencing.sms.enable, type: bool, variable: false, default: false}
  - key: geo_fencing_sms_mobile_numbers
    to: gpsLocation.geoFencing.sms.mobileNumber
    entries:
      - {key: number, to: number, type: text, range: [7, 20], required: true}
  - {key: device_groups, to: deviceGroups, many: true, type: text, default: null}
  - {key: controller_groups, to: controllerGroupList, many: true, type: int, range: [1, 100], default: null}
  - {key: overlay_id, to: overlayId, type: int, range: [1, 4294967295], default: 1}
  - {key: port_offset, to: portOffset, type: int, range: [0, 19], default: 0}
  - {key: port_hopping, to: portHop, type: bool, default: true}
  - {key: control_session_pps, to: controlSessionPps, type: int, range: [1, 65535], default: 300}
  - {key: track_transport, to: trackTransport, type: bool, default: true}
  - {key: track_interface_tag, to: trackInterfaceTag, type: int, range: [1, 4294967295], default: null}
  - {key: console_baud_rate, to: consoleBaudRate,
     type: ['1200', '2400', '4800', '9600', '19200', '38400', '57600', '115200'], default: '9600'}
  - {key: max_omp_sessions, to: maxOmpSessions, type: int, range: [1, 100], default: null}
  - {key: multitenant, to: multiTenant, type: bool, default: false}
  - {key: track_default_gateway, to: trackDefaultGateway, type: bool, default: true}
  - {key: tracker_dia_stabilize_status, to: trackerDiaStabilizeStatus, type: bool, default: false}
  - {key: admin_tech_on_failure, to: adminTechOnFailure, type: bool, default: true}
  - {key: idle_timeout, to: idleTimeout, type: int, range: [0, 300], default: null}
  - {key: on_demand_tunnel, to: onDemand.onDemandEnable, type: bool, default: false}
  - {key: on_demand_tunnel_idle_timeout, to: onDemand.onDemandIdleTimeout, type: int, range: [1, 65535], default: 10}
  - {key: transport_gateway, to: transportGateway, type: bool, default: false}
  - {key: enhanced_app_aware_routing, to: epfr, type: [disabled, aggressive, moderate, conservative], default: disabled}
  - {key: site_types, to: siteType, many: true, type: [type-1, type-2, type-3, cloud, branch, br, spoke], default: null}
  - {key: affinity_group_number, to: affinityGroupNumber, type: int, range: [1, 63], default: null}
  - {key: affinity_group_preferences, to: affinityGroupPreference, many: true, type: int, range: [1, 63], default: null}
  - {key: affinity_preference_auto, to: affinityPreferenceAuto, type: bool, default: false}
  - key: affinity_per_vrfs
    to: affinityPerVrf
    entries:
      - {key: affinity_group_number, to: affinityGroupNumber, type: int, range: [1, 63], default: null}
      - {key: vrf_range, to: vrfRange, type: text, default: null}
