rows:
  - {key: gps_enable, to: enable, type: bool, default: false}
  - {key: gps_mode, to: mode, type: [ms-based, standalone], default: ms-based}
  - {key: nmea_enable, to: nmea, type: bool, default: false}
  - {key: nmea_source_address, to: sourceAddress, type: ipv4, default: null}
  - {key: nmea_destination_address, to: destinationAddress, type: ipv4, default: null}
  - {key: nmea_destination_port, to: destinationPort, type: int, range: [1, 65535], default: null}
