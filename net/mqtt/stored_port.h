// The MQTT port that an administrator chose while the node ran. Pure.
//
// The setting "mqtt_port" of metadata.db, version 1: u8 version, vint port (0: off). It is written from format version 3 on.
#pragma once

#include "core/base/fields.h"
#include "core/catalog/format_version.h"

namespace ringlet::mqtt {

inline constexpr const char* kStoredPortSetting = "mqtt_port";
inline constexpr FormatVersion kStoredPortFormat{3};

inline void stored_port_fields(Fields& f, uint16_t& port) {
  f.version(1);
  f(port);
}

inline Bytes encode_stored_port(uint16_t port) { return encode_record(port, stored_port_fields); }

inline Result<uint16_t> decode_stored_port(BytesView bytes) {
  return decode_record<uint16_t>(bytes, stored_port_fields, "metadata.db: the MQTT port");
}

}  // namespace ringlet::mqtt
