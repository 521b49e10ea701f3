// Which column a file's fields go to: headers as people and programs write them.
#include "cli/transfer/import_columns.h"

#include <doctest/doctest.h>

#include "cli/client/text_input.h"

namespace ringlet::cli {
namespace {

const std::vector<TableColumn> kColumns = {{"id", ColumnRole::partition_key, false},
                                           {"sensor_id", ColumnRole::regular, false},
                                           {"Value", ColumnRole::regular, false},
                                           {"value", ColumnRole::regular, false}};

CsvRecord record_of(const std::string& line) { return *first_record({}, line + "\n", true); }

// "0 1 -": columns by number, '-' for a field of nobody that must be empty, '~' for one that is passed over.
std::string shown(const Result<std::vector<FileField>>& fields) {
  if (!fields) return fields.error().detail;
  std::string text;
  for (const FileField& field : *fields)
    text += (text.empty() ? "" : " ") + (field.column          ? std::to_string(*field.column)
                                         : field.may_hold_text ? "~"
                                                               : "-");
  return text;
}
std::string by_header(const std::string& line) { return shown(fields_of_header(record_of(line), kColumns)); }

TEST_SUITE("import_columns") {
  TEST_CASE("names are found as they are, then without regard to case, blanks and dashes") {
    CHECK_EQ(by_header("id,Value,value"), "0 2 3");
    CHECK_EQ(by_header("ID, Sensor ID"), "0 1");
    CHECK_EQ(by_header("Id,sensor-id"), "0 1");
  }
  TEST_CASE("a name that fits two columns, or a column that is named twice, is refused") {
    CHECK(by_header("id,VALUE").starts_with("'VALUE' is not a column of the table (id, sensor_id, Value, value)"));
    CHECK_EQ(by_header("id,ID"), "two fields map to column id");
  }
  TEST_CASE("a first field without a name is a row number, a later one a spreadsheet's empty column") {
    CHECK_EQ(by_header(",id,sensor_id"), "~ 0 1");
    CHECK_EQ(by_header("id,sensor_id,"), "0 1 -");
  }
  TEST_CASE("columns are named for a file without a header, and fields passed over") {
    CHECK_EQ(shown(fields_of_list("id,,value", kColumns)), "0 ~ 3");
    CHECK_EQ(shown(fields_of_list("id", kColumns)), "0");
    CHECK(shown(fields_of_list("id,nope", kColumns)).starts_with("'nope' is not a column of the table"));
    const auto fields = fields_of_list("id,,value", kColumns).value();
    CHECK(is_header_of(record_of("ID,whatever,value"), fields, kColumns));
    CHECK_FALSE(is_header_of(record_of("1,2,3"), fields, kColumns));
  }
  TEST_CASE("the delimiter is the one that makes most sense of the first row") {
    const auto found = [](const std::string& text, size_t expected) {
      return delimiter_of({}, text, kColumns, expected);
    };
    CHECK_EQ(found("id,value\n1,2\n", 0), ',');
    CHECK_EQ(found("id;value\r\n1;2,5\r\n", 0), ';');
    CHECK_EQ(found("\"id\"\t\"value\"\n", 0), '\t');
    CHECK_EQ(found("id|value\n", 0), '|');
    CHECK_EQ(found("id\n1\n", 0), ',');
    CHECK_EQ(found("sep=;\nid;value\n", 0), ';');
    CHECK_EQ(found("1;2,5;x\n", 3), ';');
    CHECK_EQ(found("1,2;3,x\n", 3), ',');
  }
  TEST_CASE("a blank after each delimiter of the first row is the file's way to write") {
    CHECK(has_blanks_after(',', "id, name, v\n1,2"));
    CHECK_FALSE(has_blanks_after(',', "id, name,v\n1, 2"));
    CHECK_FALSE(has_blanks_after(',', "id\n1, 2"));
    CHECK_FALSE(has_blanks_after(',', "id, name,"));
  }
  TEST_CASE("texts in other encodings become UTF-8, however the bytes are cut") {
    const auto converted = [](Encoding encoding, BytesView in) {
      for (size_t piece = 1; piece <= in.size(); ++piece) {
        Bytes out, raw;
        for (size_t at = 0; at < in.size(); at += piece) {
          raw += in.substr(at, piece);
          raw.erase(0, append_as_utf8(encoding, raw, out));
        }
        CHECK(raw.empty());
        if (piece == in.size()) return out;
        Bytes whole;
        append_as_utf8(encoding, in, whole);
        CHECK_EQ(out, whole);
      }
      return Bytes();
    };
    using namespace std::string_literals;
    CHECK_EQ(converted(Encoding::utf16_little, "a\0\xE9\0\x3D\xD8\x00\xDE"s), "a\u00E9\U0001F600");
    CHECK_EQ(converted(Encoding::utf16_big, "\0a\0\xE9\xD8\x3D\xDE\x00"s), "a\u00E9\U0001F600");
    CHECK_EQ(converted(Encoding::windows_1252, "\x80 caf\xE9"), "\u20AC caf\u00E9");
  }
}

}  // namespace
}  // namespace ringlet::cli
