// From a point's value to the bytes of a column's type. Pure.
//
// Always holds, also for the elements of a collection
//   - only text and blobs are ever empty, and no number is NaN or infinite
//   - a number is never rounded to an integer or to zero, and never wraps around
//   - an integer in a double reads back as it was sent. Numbers with a point or an exponent, and all numbers in a float, round to the
//     type's precision. So does a line's field without a suffix, which batch.cc stores without a conversion
#pragma once

#include "core/base/result.h"
#include "core/data/schema.h"
#include "core/features/ingest/point.h"

namespace ringlet::ingest {

TypeKind natural_type(const Value& value);  // of a column that is created for this value

// The same for a rule that flattens: a bare value and the JSON members "ON" and "OFF" get a double, which can be charted. Devices use the
// other words for states as one choice among many, so those get text.
TypeKind natural_type_with_states(const Value& value);

// The type of a sibling column for this value, or nullopt if it is neither a number nor a boolean. A JSON string or a bare value is a
// number only in its plain form, so "007" and "12e45" stay text. `with_states`: "ON" and "OFF" count too.
std::optional<TypeKind> reading_type(const Value& value, bool with_states);

std::optional<bool> state_of(const Value& value);  // of a JSON member or bare value such as ON or closed
bool takes(TypeKind column, const Value& value);   // false: convert() fails for every value of this kind
inline bool is_text(TypeKind kind) { return kind == TypeKind::text || kind == TypeKind::ascii; }

// True for the JSON member "" in a column that is not text. Devices send it when they have no reading, so it counts as null.
bool is_missing_value(const Value& value, const Type& type);

// "1.5e3" becomes "1500". Any other text, and a number whose exponent is beyond that of a double, is returned as it is.
std::string without_exponent(std::string_view text);

// What convert() gives a double column, for a JSON member or bare value like -21.5 with at most 15 characters. Otherwise nullopt.
std::optional<double> short_decimal(const Value& value);

// A number fits any numeric column that can hold it. Outside the key, a JSON member or a bare value that names one of two states, such as
// ON or closed, fits a boolean or a numeric column. Errc::invalid.
Result<Bytes> convert(const Value& value, const Column& column);

}  // namespace ringlet::ingest
