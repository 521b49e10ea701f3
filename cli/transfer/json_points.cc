// A point becomes JSON again, so that it is read, and written to --errors-file, like any other row.
#include "cli/transfer/json_points.h"

#include <algorithm>
#include <array>

#include "cli/transfer/column_types.h"
#include "cli/transfer/dataset/json_records.h"
#include "cli/transfer/split_time.h"
#include "cli/transfer/value_advice.h"
#include "core/features/ingest/limits.h"

namespace ringlet::cli {
namespace {

constexpr const char* kOneRowAdvice = "; to store it as one row, name the primary key with --key";

// A short array without times, such as the three phases of a meter, is flattened into columns.
Status check_member(const std::string& name, const JsonValue& value, bool is_only_object,
                    std::span<const std::string> skipped) {
  if (value.items.empty() || name.size() > ingest::kNameBytesMax || is_among(name, skipped)) return {};
  const JsonValue& first = value.items.front();
  const bool is_array = value.kind == JsonValue::Kind::array;
  const bool is_long = value.items.size() > ingest::kFlattenedElementsMax, has_several = value.items.size() > 1;
  const auto is_time = [](const std::string& one) { return names_time(column_name_of(one)); };
  if (is_array && !first.names.empty() &&
      (is_long || (is_only_object && has_several) || std::ranges::any_of(first.names, is_time)))
    return fail(Errc::invalid, "the member " + quoted_excerpt(name) +
                                   " is an array of objects; to import each as a row, add --points " +
                                   quoted_excerpt(name) + kOneRowAdvice);
  // pandas writes a column as an object, whose members are the numbers of the rows.
  const bool is_column = is_array ? is_long || is_time(name) || first.kind == JsonValue::Kind::array
                                  : has_several && value.names[0] == "0" && value.names[1] == "1";
  if (is_only_object && has_several && is_column)
    return fail(Errc::invalid, "the file is one object, whose member " + quoted_excerpt(name) +
                                   " has the values of many rows; save it as CSV, or with an object for each row" +
                                   kOneRowAdvice);
  for (size_t i = 0; i < value.names.size(); ++i)
    TRY_STATUS(check_member(name + '_' + value.names[i], value.items[i], is_only_object, skipped));
  return {};
}

// Such as 2026-01-05T08:00, 05.01.2026 or 2026-01. With a short year, it could as well be a version number.
bool is_dated(const std::string& name) {
  const std::string day = name.substr(0, name.find_first_of(" T_"));
  if (day.size() == 7 && day[4] == '-')
    return is_day_text(day + "-01") && (day.starts_with("19") || day.starts_with("20"));
  return is_day_text(day) && is_date_with_full_year(day);
}

bool is_epoch(const std::string& name) {
  const size_t digits = std::min(name.find('.'), name.size());
  return name.starts_with('1') && digits >= 10 && digits % 3 == 1 && name.find_first_not_of("0123456789.") == name.npos;
}

// One long number may be a serial number, and times of day in each of many objects may be a schedule.
Status check_is_not_keyed_by_time(const JsonValue& value, bool is_only_object, std::span<const std::string> skipped) {
  size_t likely = 0;
  for (size_t i = 0; i < value.items.size(); ++i) {
    const std::string name = i < value.names.size() ? value.names[i] : "";
    if (is_among(name, skipped)) continue;
    likely += is_epoch(name) || (is_only_object && is_clock_text(name)) ? 1 : 0;
    if (likely > 1 || is_dated(name))
      return fail(Errc::invalid, "times such as " + quoted_excerpt(name) +
                                     " are the names of members, so each would become a column; save the file as "
                                     "CSV, or with an object for each row that has its time as a value" +
                                     kOneRowAdvice);
    TRY_STATUS(check_is_not_keyed_by_time(value.items[i], is_only_object, skipped));
  }
  return {};
}

std::string text_of_member(const JsonValue& object, const std::string& name) {
  for (size_t i = 0; i < object.names.size(); ++i)
    if (is_among(object.names[i], {&name, 1})) return object.items[i].text;
  return {};
}

bool has_error_status(const JsonValue& object) {
  return std::ranges::any_of(std::array{"status", "statuscode", "status_code", "code"}, [&object](const char* name) {
    const std::string text = text_of_member(object, name);
    return text.size() == 3 && (text[0] == '4' || text[0] == '5') && is_row_number(text);
  });
}

// RFC 9457 allows any further members.
bool is_problem_details(const JsonValue& object) {
  const auto has = [&object](const char* name) { return !text_of_member(object, name).empty(); };
  const std::string type = text_of_member(object, "type");
  const bool has_uri =
      type == "about:blank" || type.starts_with("urn:") || type.starts_with('/') || type.contains("://");
  const bool is_explained = has("detail") || has("instance");
  if (!has("status")) return has_uri && has("title") && is_explained;
  return has_error_status(object) && (has("title") ? has_uri || is_explained : has_uri && is_explained);
}

// Such as {"status": 403, "message": "Access denied"} or {"Note": "Too many calls"}. Any other member may be a reading.
bool is_error_answer(const JsonValue& object) {
  const std::string notices[] = {"note", "notice", "information", "info", "warning", "msg", "description", "title"};
  const std::string others[] = {"status", "statuscode", "status_code", "code", "cod", "success", "ok", "title", "type"};
  const std::string context[] = {"timestamp", "path",  "method",           "url",        "instance",
                                 "exception", "trace", "requestid",        "request_id", "traceid",
                                 "trace_id",  "name",  "documentation_url"};
  const bool has_status = has_error_status(object);
  bool has_problem = false;
  for (size_t i = 0; i < object.names.size(); ++i) {
    const std::string word = column_name_of(object.names[i]);
    const bool is_sentence = std::ranges::count(object.items[i].text, ' ') > 1;
    if (word.starts_with("error") || word == "message" || word == "detail" || word == "reason" ||
        (is_among(word, notices) && (has_status || (is_sentence && word != "title"))))
      has_problem = true;
    else if (!is_among(word, others) && !(has_status && is_among(word, context)))
      return false;
  }
  return has_problem;
}

}  // namespace

Result<PointRows> PointRows::of(BytesView object, const std::string& member) {
  PointRows rows;
  TRY(JsonValue json, parse_record(object));
  rows.json_ = std::make_unique<JsonValue>(std::move(json));
  TRY_STATUS(rows.points_.find(*rows.json_, member, /*is_message=*/false));
  const bool is_empty = rows.points_.has_member() && rows.points_[0].outer == nullptr;
  rows.count_ = is_empty ? 0 : rows.points_.size();
  return rows;
}

Status PointRows::next(Bytes& text) {
  const size_t index = next_++;
  const JsonValue& element = *points_[index].own;
  text = to_text(element);
  if (element.kind != JsonValue::Kind::object)
    return fail(Errc::invalid, "element " + std::to_string(next_) + " of the array is not an object");
  TRY(std::vector<ingest::JsonMember> members, points_.members(index, true, nullptr));
  TRY(const std::vector<ingest::JsonMember> own, ingest::leaves_of(element, nullptr));
  std::ranges::rotate(members, members.end() - std::ssize(own));
  text = "{";
  for (const ingest::JsonMember& member : members)
    text += (text.size() == 1 ? "" : ",") + json_quoted(member.name) + ':' + to_text(*member.value);
  text += '}';
  return {};
}

Status check_is_one_row(BytesView object, bool is_only_object, std::span<const std::string> skipped) {
  TRY(const JsonValue json, parse_record(object));
  const bool is_problem = is_only_object && is_problem_details(json);
  for (size_t i = 0; i < json.names.size() && !is_problem; ++i)
    TRY_STATUS(check_member(json.names[i], json.items[i], is_only_object, skipped));
  if (is_problem || (is_only_object && is_error_answer(json)))
    return fail(Errc::invalid, "the file seems to be a server's error message, " + quoted_excerpt(object) +
                                   "; download the data again" + kOneRowAdvice);
  return check_is_not_keyed_by_time(json, is_only_object, skipped);
}

}  // namespace ringlet::cli
