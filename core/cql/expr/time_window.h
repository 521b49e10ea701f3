// The windows of floor(time, duration [, start or zone]): the times that it maps to one result.
#pragma once

#include "core/cql/expr/functions.h"
#include "core/data/text_value.h"
#include "core/series/windows.h"

namespace ringlet::cql {

struct Floor {
  // From the arguments after the time. `last_kind` is the type of the last one.
  static Floor of(BytesView duration, TypeKind last_kind, BytesView last);

  Result<series::Window> at(int64_t ms) const;  // fails where floor() does
  // nullopt for invalid durations, and for what only Cassandra's floor() has: months from a start, or together with other units.
  std::optional<series::WindowRule> rule() const;

  CalendarDuration duration;
  int64_t start = 0;
  std::string zone = {};
};

int64_t milliseconds_of(TypeKind kind, BytesView bytes);  // of a timestamp, a timeuuid or a date that is not empty
inline bool is_instant(const Type& type) { return type.kind == TypeKind::timestamp || type.kind == TypeKind::timeuuid; }

}  // namespace ringlet::cql
