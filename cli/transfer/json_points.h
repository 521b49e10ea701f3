// The rows that are inside a JSON object, as in {"channel": {...}, "feeds": [{...}, {...}]}. They are the points of an MQTT rule with
// --points: each element of the array, with the members around it. Pure.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "core/base/bytes.h"
#include "core/features/ingest/mqtt/json_members.h"

namespace ringlet::cli {

class PointRows {
 public:
  // An object without the array `member` is one row, and an empty array has none.
  static Result<PointRows> of(BytesView object, const std::string& member);

  bool has_next() const { return next_ < count_; }
  // Makes `text` a flat object, or the element that is rejected. The element's own members come first, so that its time is preferred to one around it. REQUIRES: has_next().
  Status next(Bytes& text);

 private:
  std::unique_ptr<JsonValue> json_;  // points_ points into it
  ingest::JsonPoints points_;
  size_t next_ = 0, count_ = 0;
};

// Fails with advice if the first object of a file holds many rows, which it would become one of. Members in `skipped` do not count.
Status check_is_one_row(BytesView object, bool is_only_object, std::span<const std::string> skipped);

}  // namespace ringlet::cli
