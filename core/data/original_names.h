// OriginalNames: the database and the measurement that a table stands for, where CQL could not hold their names. Pure.
//
// They are in the table's extensions, from format version 3 on. Version 1 (core/base/fields.h): the version, the table's keyspace and
// name, the database and the measurement.
//
// Always holds
//   - a copy of the table under another name, such as a restored one, does not inherit the original name
#pragma once

#include <string>
#include <string_view>

#include "core/data/schema.h"

namespace ringlet {

inline constexpr const char* kOriginalNamesExtension = "ringlet.names";

struct OriginalNames {
  std::string database, measurement;  // empty: unchanged or unknown
};

OriginalNames original_names(const Table& table);
std::string original_name(const Keyspace& keyspace);  // as it or one of its tables knows it
// Null if the table learns nothing. A name that it has is never replaced.
TableRef with_original_names(const Table& table, const OriginalNames& names);

// The end of an error about a missing keyspace or table: its name in CQL if it was asked for by an original name, and otherwise "".
std::string original_name_hint(const Schema& schema, std::string_view keyspace, std::string_view table = {});

}  // namespace ringlet
