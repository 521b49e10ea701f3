// UrlVerdict: what an HTTP response means for the lines that were posted. Pure.
//
// Always holds
//   - only a 2xx status accepts a line, and only with a body and a path that confirm the write, unless the owner accepts any
//   - after any other response, some of the lines may be stored, and all may be sent again
//   - of a response, a verdict names only the status, because the body may repeat rows that not every role may read
#pragma once

#include <cstdint>

#include "core/features/uplink/records.h"
#include "core/features/uplink/url/poster.h"

namespace ringlet {

enum class UrlServer : uint8_t { unknown, victoria_metrics, questdb };

struct UrlVerdict {
  enum class Kind : uint8_t {
    accepted,
    wait,        // no line is at fault. With Errc::protocol, a 2xx response has confirmed nothing
    too_large,   // the body
    bad_points,  // the database has understood the request, and will never take some of its lines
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
  UrlServer server = UrlServer::unknown;
};

UrlVerdict judge_response(const UrlResponse& response, const UplinkSettings& uplink);
std::string refusal_excerpt(const UrlResponse& response,
                            const UplinkSettings& uplink);  // empty if the body says nothing
bool has_known_write_path(std::string_view url);            // for line protocol

}  // namespace ringlet
