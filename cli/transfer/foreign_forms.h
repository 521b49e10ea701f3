// How a file writes dates, numbers and truth, where it is not as CQL writes them: 31.12.2026 10:00, 1.234,5 and yes. Pure.
#pragma once

#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/data/type.h"

namespace ringlet::cli {

struct ForeignForms {
  // As strptime() has it: "%d.%m.%Y %H:%M", "%s" for seconds since 1970, and %f for a fraction of a second; in UTC without %z or %Z.
  // "%s%f" is a count of seconds, milliseconds, microseconds or nanoseconds: 10, 13, 16 or 19 digits.
  // Several with | between them: the first that fits.
  std::string dates;                          // empty: as CQL
  bool decimal_comma = false;                 // and points, blanks or apostrophes between thousands
  char thousands = '\0';                      // the mark between thousands, where it is known; it may be there or not
  std::string yes, no;                        // the words for true and false; empty: as CQL
  int float_digits = -1, double_digits = -1;  // significant ones, when written; -1: as many as it takes

  std::string as_text() const;  // equal where texts are read alike
};

bool is_number(TypeKind kind);

// The nanoseconds within the millisecond of a time, which a timestamp does not store.
int32_t nanos_of(const ForeignForms& forms, std::string_view time);

// What the clock showed, as if in UTC. nullopt if the text is no time, states its zone, or counts from 1970.
std::optional<int64_t> local_time_ms(const ForeignForms& forms, const std::string& text);

// The other way: a value's text as CQL writes it, as the file has it. `bytes`: the value itself.
std::string as_file_writes(const ForeignForms& forms, const Type& type, BytesView bytes, std::string text);

// The text of one field as CQL writes it; fields of other types come back as they are.
Result<std::string> as_cql_writes(const ForeignForms& forms, const Type& type, std::string text);

}  // namespace ringlet::cli
