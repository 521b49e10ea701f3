// UrlVerdict: what an HTTP response means for the lines that were posted. Pure.
//
// Always holds
//   - only a 2xx status accepts a line. After any other, some of the lines may be stored, and all may be sent again
//   - of a response, users see only the status, because its body may repeat a secret or come from a server that they may not read
#pragma once

#include <cstdint>

#include "core/features/uplink/records.h"
#include "core/features/uplink/url/poster.h"

namespace ringlet {

struct UrlVerdict {
  enum class Kind : uint8_t {
    accepted,
    wait,        // no line is at fault
    too_large,   // the body
    bad_points,  // InfluxDB has understood the request, and will never take some of its lines
    invalid,     // a line, or the request itself
    failed,      // because of a line, or of the target's state
  };
  Kind kind = Kind::accepted;
  Error error = {};
  Duration retry_after = {};
  uint64_t dropped = 0;  // at least so many lines were not stored
  bool has_type_conflict = false;
  bool has_invalid_number = false;  // as InfluxDB 1 calls an unsigned one
  bool objects_to_empty_body = false;
  bool may_apply_later = false;  // the target, or a server behind it, may still be working on the request
};

UrlVerdict judge_response(const UrlResponse& response, UplinkFormat format);

}  // namespace ringlet
