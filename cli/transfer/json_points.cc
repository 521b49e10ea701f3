// A point becomes JSON again, so that it is read, and written to --errors-file, like any other row.
#include "cli/transfer/json_points.h"

#include <algorithm>

#include "cli/transfer/column_types.h"
#include "cli/transfer/dataset/json_records.h"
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
  for (size_t i = 0; i < json.names.size(); ++i)
    TRY_STATUS(check_member(json.names[i], json.items[i], is_only_object, skipped));
  return {};
}

}  // namespace ringlet::cli
