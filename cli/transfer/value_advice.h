// What to tell the user about a field that was rejected, or that was read in a way that may not be what its writer meant. Pure.
// The advice never changes how a field is read.
#pragma once

#include <bitset>
#include <string>

#include "cli/transfer/foreign_forms.h"
#include "cli/transfer/import_columns.h"

namespace ringlet::cli {

// "; add --decimal-comma", or empty where no flag would help. A suggested format is one that reads `text`.
std::string advice_for(const ForeignForms& forms, const Type& type, const std::string& text);

// Gives each kind of note once.
class ValueNotes {
 public:
  // "column ts: ...", or empty. `text` has been accepted as a value of `type`.
  std::string note_for(const ForeignForms& forms, const TableColumn& column, const Type& type, const std::string& text);

 private:
  enum Kind : uint8_t {
    time_in_1970,
    below_millisecond,
    period_in_integer,
    padded_key,
    far_future,
    ambiguous_zone,
    overflow,
    nested_comma,
    kinds
  };
  std::bitset<kinds> given_;
};

}  // namespace ringlet::cli
