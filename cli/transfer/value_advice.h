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

bool may_mean_null(std::string_view text);      // such as n/a
std::string shell_word(std::string_view text);  // a flag's value, in quotes

bool is_date_with_full_year(const std::string& text);  // under a format that advice_for() would suggest

// Whether the value of a first field without a name may be the number that pandas and R give each row.
bool is_row_number(std::string_view text);

// Gives each kind of note once.
class ValueNotes {
 public:
  // "column ts: ...", or empty. `text` has been accepted as a value of `type`.
  std::string note_for(const ForeignForms& forms, const TableColumn& column, const Type& type, const std::string& text);
  std::string note_for_index(const std::string& text);  // the value of a first field without a name
  void set_exact_time(std::string column) { exact_time_ = std::move(column); }  // its nanoseconds are stored too

 private:
  enum Kind : uint8_t {
    time_in_1970,
    below_millisecond,
    period_in_integer,
    padded_key,
    far_future,
    ambiguous_zone,
    overflow,
    not_a_number,
    nested_comma,
    unnamed_index,
    kinds
  };
  std::bitset<kinds> given_;
  std::string exact_time_;
};

}  // namespace ringlet::cli
