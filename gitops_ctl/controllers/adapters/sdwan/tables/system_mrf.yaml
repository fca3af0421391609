rows:
  - {key: secondary_region_id, to: secondaryRegion, type: int, range: [1, 63], default: null}
  - {key: role, to: role, type: [edge-router, border-router], default: null}
  - {key: migration_to_mrf, to: enableMrfMigration, type: [enabled, enabled-from-bgp-core], variable: false,
     default: null}
  - {key: migration_bgp_community, to: migrationBgpCommunity, type: int, range: [1, 4294967295], variable: false,
     default: null}
  - {to: enableManagementRegion, default: false}
  - {to: managementRegion.vrfId, default: null}
  - {to: managementRegion.gatewayPreference, default: null}
  - {to: managementRegion.managementGateway, default: false}
