// The passes over a file from which its table is proposed: a sample, a check of every row, and a count of repeated keys.
//
// Always holds
//   - rows and values are read by the code that later imports them, so keys are compared as the node compares them
//   - memory does not grow with the file
#pragma once

#include <algorithm>
#include <span>

#include "cli/shell/cql_words.h"
#include "cli/transfer/import_source.h"

namespace ringlet::cli {

struct SurveyInput {
  FileOptions options;
  std::optional<BytesView> text;  // read instead of the file, where that cannot be read twice
  bool is_all = true;             // otherwise `text` is only the beginning
  uint64_t errors_max = 0;        // rows that the import may reject
};

struct OddValue {
  uint64_t line = 0;  // 0: there is none
  std::string text;
};

// Whether a column may join the key of a time series.
enum class KeyUse : uint8_t { by_position, if_needed, never };

struct SurveyedColumn {
  std::string name;
  std::vector<std::optional<std::string>> values;  // one for each row of the sample
  TypeKind type = TypeKind::text;
  std::optional<AnnotatedField> declared;  // in annotated CSV, which needs no sample
  bool is_chosen = false;                  // the user has named its type
  KeyUse key_use = KeyUse::by_position;
  bool may_be_absent = false;          // an identifier in JSON, which is then the empty text in a key
  bool is_untyped = false;             // the sample has no value, so the first one after it gives the type
  std::vector<bool> is_repeated_time;  // by row of the sample, if there is a time zone

  // Of all rows, after check_rows().
  uint64_t nulls = 0, misfits = 0;
  OddValue first_value, first_misfit, first_code;
  bool has_long_integer = false, has_nanos = false;

  bool all(const auto& holds) const {
    return std::ranges::all_of(values, [&](const auto& value) { return !value || holds(without_blanks(*value)); });
  }
  bool is_complete() const {
    return std::ranges::all_of(values, [](const auto& value) { return value.has_value(); });
  }
};

struct Survey {
  std::vector<SurveyedColumn> columns;
  std::vector<uint64_t> lines;  // of the sample's rows
  Bytes first_object;           // of JSON
  bool is_annotated = false, has_row_numbers = false;
  uint64_t rows = 0;                            // from here on: after check_rows()
  uint64_t rejected_rows = 0, misfit_rows = 0;  // whatever the types; only with the present types
};

struct KeyPart {
  size_t column = 0;
  bool is_nanos = false;  // the nanoseconds of that column's time
  bool operator==(const KeyPart&) const = default;
};
using KeyParts = std::vector<KeyPart>;

inline constexpr size_t kExactDigits = 15;  // of an integer in a double

bool is_code(std::string_view text);  // such as 007 or +4930, which would lose its first character as a number
bool fits(const std::string& text, TypeKind kind, const FileOptions& options);

Result<Survey> read_sample(const SurveyInput& input);

// Checks every row against the columns' types, and widens bigint to double where needed. Returns how many rows repeat `key`, which
// holds only if the key's types stay as they were. Fails if the import would reject too many rows whatever the types.
Result<uint64_t> check_rows(const SurveyInput& input, Survey& survey, const KeyParts& key);

// How many rows repeat `key`, then `key` with the first of `more`, with the first two, and so on.
Result<std::vector<uint64_t>> count_repeats(const SurveyInput& input, const Survey& survey, const KeyParts& key,
                                            const KeyParts& more);

// How many rows equal an earlier one in `key` and in all other columns.
Result<uint64_t> count_copies(const SurveyInput& input, const Survey& survey, const KeyParts& key);

// The first few different words, such as n/a or ---, that all rows have in the columns whose sample is mostly numbers.
Result<std::vector<std::string>> words_among_numbers(const SurveyInput& input, const Survey& survey);

}  // namespace ringlet::cli
