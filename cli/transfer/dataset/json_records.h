// JsonRecords: cuts a file of JSON into the texts of its objects, in bounded memory. The file has one object a line, one array of objects,
// or objects that span several lines each, as jq prints them. Pure.
#pragma once

#include <optional>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/data/json.h"

namespace ringlet::cli {

class JsonRecords {
 public:
  static constexpr size_t kRecordBytesMax = 16u << 20;

  // nullopt unless the file that begins so is JSON. The text has not been fed yet; it begins in line `line`.
  static std::optional<JsonRecords> of_file(BytesView beginning, uint64_t line);

  void feed(BytesView text);  // empty: the end of the file
  // Valid until feed(); nullopt where more text is needed, or at the end. Errc::invalid: the rest of the file cannot be read.
  Result<std::optional<BytesView>> next();
  uint64_t line() const { return record_line_; }  // where that record, or the problem, begins

 private:
  enum class Layout : uint8_t { lines, array, objects };
  enum class Bracket : uint8_t { due, open, closed };  // of the array
  JsonRecords(Layout layout, uint64_t line) : layout_(layout), line_(line), record_line_(line) {}
  Status skip_between_records();
  size_t end_of_record() const;

  Layout layout_;
  Bracket bracket_ = Bracket::due;
  Bytes text_;
  size_t at_ = 0;
  uint64_t line_, record_line_;
  bool ended_ = false;
};

// One record as an object. NaN, Infinity and -Infinity, which Python and others write, are numbers with those texts.
Result<JsonValue> parse_record(BytesView text);

}  // namespace ringlet::cli
