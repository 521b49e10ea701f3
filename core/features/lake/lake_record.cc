// Members that are not there are empty; what lacks its numbers, or is no JSON object, is refused with its path.
#include "core/features/lake/lake_record.h"

#include <algorithm>
#include <charconv>

#include "core/base/checksum.h"
#include "core/data/json_object.h"
#include "core/data/time_text.h"

namespace ringlet {
namespace {

const JsonValue* member(const JsonValue& object, std::string_view name) {
  const auto found = std::ranges::find(object.names, name);
  return found == object.names.end() ? nullptr : &object.items[static_cast<size_t>(found - object.names.begin())];
}

std::string text_in(const JsonValue& object, std::string_view name) {
  const JsonValue* value = member(object, name);
  return value == nullptr ? "" : value->text;
}

uint64_t number_in(const JsonValue& object, std::string_view name) {
  const std::string text = text_in(object, name);
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

std::unexpected<Error> no_record(const std::string& path) {
  return fail(Errc::corrupt, path + " is not a valid export record: delete the folder that contains it");
}

Result<JsonValue> parse_object(std::string_view text, const std::string& path) {
  auto parsed = parse_json(text);
  if (!parsed || parsed->kind != JsonValue::Kind::object) return no_record(path);
  return parsed;
}

std::string hex(uint64_t number) {
  Bytes bytes;
  ByteWriter(bytes).big(number);
  return to_hex(bytes);
}

}  // namespace

LakeRecord record_of(const Table& table, const std::vector<LakeSnapshot>& snapshots) {
  LakeRecord record;
  record.table = table.keyspace + "." + table.name;
  record.table_id = to_string(table.id);
  for (const LakeSnapshot& snapshot : snapshots)
    record.snapshots.push_back(
        {snapshot.folder, hex(snapshot.id), timestamp_text(snapshot.manifest.taken_at.raw / 1000)});
  std::ranges::sort(record.snapshots, {}, &LakeRecord::Snapshot::id);
  Bytes layout;
  ByteWriter out(layout);
  for (const Column* column : table.star()) {
    record.columns.emplace_back(column->name, to_cql(*column->type));
    encode_type(*column->type, out);
    out.signed_vint(table.dropped_at(column->id).raw);
  }
  record.layout = hex(hash64(layout));
  return record;
}

std::string encode_record(const LakeRecord& record) {
  JsonObject lines(JsonObject::kLines);
  lines.number("version", 1);
  lines.text("table", record.table);
  lines.text("table_id", record.table_id);
  lines.text("format", record.format);
  lines.text("codec", record.codec);
  lines.number("full", record.full);
  lines.number("export", record.number);
  lines.text("why_full", record.why_full);
  std::string snapshots;
  JsonObject columns(JsonObject::kSpaced);
  for (const auto& [folder, id, taken_at] : record.snapshots)
    snapshots +=
        (snapshots.empty() ? "" : ", ") +
        JsonObject(JsonObject::kSpaced).text("folder", folder).text("id", id).text("taken_at", taken_at).done();
  for (const auto& [name, type] : record.columns) columns.text(name, type);
  lines.raw("snapshots", "[" + snapshots + "]");
  lines.raw("columns", columns.done());
  lines.text("layout", record.layout);
  lines.number("tasks", record.tasks);
  lines.number("rows", record.counts.rows);
  lines.number("deleted_rows", record.counts.deleted);
  if (!record.plan.empty()) lines.text("plan", record.plan);
  return lines.done();
}

Result<LakeRecord> decode_record(std::string_view text, const std::string& path) {
  TRY(const JsonValue value, parse_object(text, path));
  if (const uint64_t version = number_in(value, "version"); version != 1)
    return fail(Errc::invalid, path + ": format version " + std::to_string(version) + ", this program reads version 1");
  LakeRecord record{.table = text_in(value, "table"),
                    .table_id = text_in(value, "table_id"),
                    .format = text_in(value, "format"),
                    .codec = text_in(value, "codec"),
                    .full = number_in(value, "full"),
                    .number = number_in(value, "export"),
                    .why_full = text_in(value, "why_full"),
                    .layout = text_in(value, "layout"),
                    .tasks = number_in(value, "tasks"),
                    .counts = {number_in(value, "rows"), number_in(value, "deleted_rows")},
                    .plan = text_in(value, "plan")};
  if (const JsonValue* snapshots = member(value, "snapshots"))
    for (const JsonValue& one : snapshots->items)
      record.snapshots.push_back({text_in(one, "folder"), text_in(one, "id"), text_in(one, "taken_at")});
  if (const JsonValue* columns = member(value, "columns"))
    for (size_t i = 0; i < std::min(columns->names.size(), columns->items.size()); ++i)
      record.columns.emplace_back(columns->names[i], columns->items[i].text);
  if (record.full == 0 || record.number == 0) return no_record(path);
  return record;
}

std::string encode_counts(const LakeCounts& counts) {
  JsonObject lines(JsonObject::kLines);
  lines.number("rows", counts.rows);
  lines.number("deleted_rows", counts.deleted);
  return lines.done();
}

Result<LakeCounts> decode_counts(std::string_view text, const std::string& path) {
  TRY(const JsonValue value, parse_object(text, path));
  return LakeCounts{number_in(value, "rows"), number_in(value, "deleted_rows")};
}

std::string why_full_after(const LakeRecord& last, const LakeRecord& now) {
  if (last.table_id != now.table_id) return "the table was recreated or truncated since the last export";
  if (last.format != now.format) return "the last export is in another format";
  if (last.columns != now.columns || last.layout != now.layout)
    return "the table's columns have changed since the last export";
  return "";
}

Status check_follows(const LakeRecord& last, const LakeRecord& now) {
  const auto newest = [](const LakeRecord& record) {
    std::string at;  // such texts sort as their times do
    for (const LakeRecord::Snapshot& snapshot : record.snapshots) at = std::max(at, snapshot.taken_at);
    return at;
  };
  if (now.snapshots.size() < last.snapshots.size())
    return fail(Errc::invalid, now.table + " was last exported from " + std::to_string(last.snapshots.size()) +
                                   " folders: the rows of an omitted node would be missing. Specify one folder per "
                                   "node, or use --full if the ring now has fewer nodes");
  if (newest(now) < newest(last))
    return fail(Errc::invalid, now.table + " was last exported from a newer snapshot, of " + newest(last) +
                                   ": use --full to go back to this one");
  return {};
}

}  // namespace ringlet
