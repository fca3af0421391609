$unsupported: telemetry subscriptions live in Cisco-IOS-XE-mdt-cfg, outside the native model; use a `cli` template
