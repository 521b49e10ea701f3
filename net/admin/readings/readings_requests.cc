// The permission is checked before the table, so that no error describes a table which the caller may not read.
// Long lists become text one element at a time, because their tree would be many times as large.
#include "net/admin/readings/readings_requests.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/json.h"
#include "core/base/utf8.h"
#include "core/data/text_value.h"
#include "core/data/value.h"
#include "core/env/event.h"
#include "core/features/overview/tiles.h"
#include "core/features/rollup/rollup_definition.h"
#include "core/query/authorization.h"
#include "core/query/limited_access.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/query_requests.h"
#include "net/admin/readings/chart_read.h"
#include "net/admin/readings/table_reader.h"
#include "net/http/limits.h"
#include "net/transport/peer_host.h"

namespace ringlet::http {
namespace {

constexpr size_t kListedPartitionsMax = 10'000, kListedWithinMax = 200, kListedGroupsMax = 1000, kListedRowsMax = 2000;
constexpr size_t kReadColumnsMax = 64, kOfferedRollupsMax = 16;
constexpr double kReadingsMillisMax = 8e15;  // a browser's dates end soon after

struct ReadingsShared {
  Semaphore places{kQueriesMax};
  KeptStretches stretches;
};

struct ReadingsCall {
  Node& node;
  const JsonBody& body;
  const ClientState& client;
  KeptStretches& kept;
  TableRef table;
};

std::string compact_text(const JsonBody& json) { return json.dump(-1, ' ', false, JsonBody::error_handler_t::replace); }

void add_element(std::string& list, const JsonBody& element) {
  list += (list.empty() ? "" : ",") + compact_text(element);
}

Result<std::string> with_list(const char* name, const std::string& list, const JsonBody& rest) {
  return "{\"" + std::string(name) + "\":[" + list + "]," + compact_text(rest).substr(1) + '\n';
}

JsonBody reading_text(const Type& type, const std::optional<Bytes>& cell) {
  if (!cell) return nullptr;
  return type.kind < TypeKind::list ? show_text(type.kind, *cell) : to_literal(type, *cell);
}

Result<Bytes> value_of_text(const Column& column, const std::string& text) {
  if (column.type->kind >= TypeKind::list)
    return invalid("readings cannot be selected by " + printable(column.name) + ", which has no simple type");
  return text.empty() ? Bytes() : parse_text(column.type->kind, text);
}

Result<KeyValues> key_in_body(const series::Description& table, const JsonBody& body) {
  const std::vector<std::string> texts = strings_of(body, "key");
  if (texts.size() != table.key.size())
    return invalid(R"("key" needs a value for each of the )" + std::to_string(table.key.size()) +
                   " columns that identify a series of this table");
  KeyValues key;
  for (const std::string& text : texts) {
    TRY(Bytes value, value_of_text(*table.key[key.size()], text));
    key.push_back(std::move(value));
  }
  return key;
}

Result<std::vector<const series::Field*>> fields_in_body(const series::Description& table, const JsonBody& body) {
  std::vector<const series::Field*> fields;
  for (const std::string& name : strings_of(body, "fields")) {
    fields.push_back(table.field(name));
    if (fields.back() == nullptr || fields.back()->numbers.empty())
      return invalid("the table has no field " + shown_name(name) + " with numbers or booleans");
  }
  return fields;
}

Result<const Column*> tag_in_body(const series::Description& table, const JsonBody& body) {
  const std::string name = string_of(body, "group_by");
  const Column* const tag = name.empty() ? nullptr : table.table->find(name);
  if (!name.empty() && (tag == nullptr || tag == table.time))
    return invalid("the table has no tag " + shown_name(name) + " to group by");
  return tag;
}

int64_t millis_in_body(const JsonBody& body, const char* name, double absent) {
  return static_cast<int64_t>(std::clamp(body.value(name, absent), -kReadingsMillisMax, kReadingsMillisMax));
}

series::Window times_in_body(const JsonBody& body) {
  return {millis_in_body(body, "from_ms", -kReadingsMillisMax), millis_in_body(body, "to_ms", kReadingsMillisMax) - 1};
}

Task<Result<std::string>> answer_series(const ReadingsCall& call) {
  TableReader reader(call.node, call.client, call.table, call.kept, false);
  CO_TRY(
      const TableReader::Listing listing,
      co_await reader.list_series(static_cast<size_t>(count_of(call.body, "partitions").value_or(kListedPartitionsMax)),
                                  static_cast<size_t>(count_of(call.body, "within").value_or(kListedWithinMax))));
  std::string list;
  for (const KeyValues& key : listing.keys) {
    JsonBody texts = JsonBody::array();
    for (size_t i = 0; i < key.size(); ++i) texts.push_back(reading_text(*reader.description().key[i]->type, key[i]));
    add_element(list, {{"key", std::move(texts)}});
  }
  co_return with_list("series", list, {{"complete", listing.is_complete}});
}

Task<Result<std::string>> answer_groups(const ReadingsCall& call) {
  TableReader reader(call.node, call.client, call.table, call.kept, false);
  const series::Description& table = reader.description();
  CO_TRY(const Column* const tag, tag_in_body(table, call.body));
  const series::Selection selection{.times = {INT64_MIN, times_in_body(call.body).last}};
  CO_TRY(const SelectedRows rows,
         co_await reader.select(series::groups_statement(table, selection, tag), kListedGroupsMax + 1));
  if (rows.all.size() > kListedGroupsMax)
    co_return invalid('`' + printable(tag->name) +
                      "` has more than 1,000 values: group by another column, or use a query");
  std::string list;
  for (const SelectedRows::Row& row : rows.all) {
    JsonBody key = JsonBody::array();
    for (size_t i = 0; i < table.key.size(); ++i) key.push_back(reading_text(*rows.types[2 + i], row[2 + i]));
    add_element(list, {{"value", tag != nullptr ? reading_text(*tag->type, row.back()) : JsonBody()},
                       {"first_ms", SelectedRows::time_in(row, 0)},
                       {"last_ms", SelectedRows::time_in(row, 1)},
                       {"key", std::move(key)}});
  }
  co_return with_list("groups", list, {{"warnings", reader.warnings()}});
}

Task<Result<std::string>> answer_rows(const ReadingsCall& call) {
  TableReader reader(call.node, call.client, call.table, call.kept, false);
  CO_TRY(const KeyValues key, key_in_body(reader.description(), call.body));
  CO_TRY(const auto fields, fields_in_body(reader.description(), call.body));
  std::vector<std::string> selected;
  for (const series::Field* field : fields) selected.push_back(series::value_term(*field));
  for (const std::string& name : strings_of(call.body, "columns")) {
    const Column* const column = call.table->find(name);
    if (column == nullptr) co_return invalid("the table has no column " + shown_name(name));
    selected.push_back(series::column_term(*column));
  }
  const series::TimeEnd from = is_set(call.body, "oldest") ? series::TimeEnd::oldest : series::TimeEnd::newest;
  const auto count = static_cast<size_t>(count_of(call.body, "count").value_or(1));
  CO_TRY(const SelectedRows rows,
         co_await reader.read_rows(key, times_in_body(call.body), std::move(selected), count, from));
  std::string list;
  for (const SelectedRows::Row& row : rows.all) {
    JsonBody cells = JsonBody::array({SelectedRows::time_in(row)});
    for (size_t i = 1; i < row.size(); ++i) cells.push_back(reading_text(*rows.types[i], row[i]));
    add_element(list, cells);
  }
  co_return with_list("rows", list, {{"warnings", reader.warnings()}});
}

Result<ChartQuestion> chart_in_body(const series::Description& table, const JsonBody& body) {
  ChartQuestion question{.times = times_in_body(body),
                         .aggregate = string_of(body, "aggregate"),
                         .zone = string_of(body, "time_zone"),
                         .window_ms = std::max<int64_t>(0, millis_in_body(body, "window_ms", 0)),
                         .pace_ms = std::max<int64_t>(0, millis_in_body(body, "pace_ms", 0))};
  TRY(question.fields, fields_in_body(table, body));
  TRY(question.group, tag_in_body(table, body));
  if (body.contains("key")) {
    TRY(question.key, key_in_body(table, body));
  }
  if (question.fields.empty() || question.fields.size() > overview::kLinesMax)
    return invalid(R"(a chart has one to eight "fields")");
  if (question.times.last < question.times.first) return invalid(R"("to_ms" must be later than "from_ms")");
  if (question.key && question.group != nullptr) return invalid(R"(give either "key" or "group_by", not both)");
  if (!question.key && (question.aggregate.empty() || question.fields.size() > 1))
    return invalid(R"(a chart without "key" needs an "aggregate", and has one field)");
  for (const std::string& text : strings_of(body, "groups")) {
    if (question.group == nullptr) return invalid(R"("groups" needs the column "group_by")");
    TRY(Bytes value, value_of_text(*question.group, text));
    question.groups.push_back(std::move(value));
  }
  return question;
}

std::string chart_lines_text(const ChartQuestion& question, const ChartLines& lines) {
  std::string text;
  for (const auto& [group, fields] : lines.by_group)
    for (size_t i = 0; i < fields.size(); ++i) {
      std::string points;
      for (const ChartPoint& point : fields[i])
        add_element(points, point.low < point.high ? JsonBody{point.time_ms, point.value, point.low, point.high}
                                                   : JsonBody{point.time_ms, point.value});
      const JsonBody value = question.group != nullptr ? reading_text(*question.group->type, group) : JsonBody();
      text += (text.empty() ? "" : ",") + *with_list("points", points, {{"group", value}, {"field", i}});
    }
  return text;
}

Task<Result<std::string>> answer_chart(const ReadingsCall& call) {
  const Clock& clock = call.node.env().clock;
  TableReader reader(call.node, call.client, call.table, call.kept, true);
  CO_TRY(ChartQuestion question, chart_in_body(reader.description(), call.body));
  if (is_set(call.body, "explain")) {
    CO_TRY(const std::string statements, chart_statements(reader, question, clock));
    co_return dump(JsonBody{{"statements", statements}});
  }
  const SchemaRef schema = call.node.catalog().schema();
  std::deque<TableReader> rollups;
  for (const std::string& name : strings_of(call.body, "rollups"))
    if (const TableRef table = schema->table(call.table->keyspace, name);
        rollups.size() < kOfferedRollupsMax && table && rollup_source(*table) == call.table->name &&
        series::describe(*table).has_readings() &&
        need(*schema, call.client.identity, Permission::select, table_resource(table->keyspace, name)))
      question.rollups.push_back(&rollups.emplace_back(call.node, call.client, table, call.kept, true));
  CO_TRY(const ChartLines lines, co_await read_chart(reader, question, clock));
  std::vector<std::string> warnings = reader.warnings();
  for (const TableReader& rollup : rollups)
    for (std::string& warning : rollup.warnings()) warnings.push_back(std::move(warning));
  co_return with_list("lines", chart_lines_text(question, lines),
                      {{"window_ms", lines.window_ms},
                       {"follows_pace", lines.follows_pace},
                       {"rollup", lines.rollup},
                       {"rest_to_ms", lines.rest_until_ms ? JsonBody(*lines.rest_until_ms) : JsonBody()},
                       {"warnings", warnings}});
}

Result<TableRef> table_in_body(const Schema& schema, const JsonBody& body, const Identity& who) {
  const std::string keyspace = string_of(body, "keyspace"), name = string_of(body, "table");
  TRY_STATUS(limit_of(schema, who.role).is_set()
                 ? authorize_limited_read(schema, who, keyspace, name)
                 : need(schema, who, Permission::select, table_resource(keyspace, name)));
  const TableRef table = schema.table(keyspace, name);
  if (!table) return fail(Errc::not_found, "the table " + printable(keyspace + '.' + name) + " does not exist");
  if (!series::describe(*table).has_readings())
    return invalid(
        "the table has no clustering column of type timestamp or timeuuid, so it has no readings: use a query");
  if (member_of(body, "fields").size() + member_of(body, "columns").size() > kReadColumnsMax)
    return invalid("at most 64 fields and columns can be read at once: ask for fewer");
  return table;
}

using ReadingsHandler = Task<Result<std::string>> (*)(const ReadingsCall&);

Task<Response> answer_readings(ReadingsHandler handler, Node& node, ReadingsShared& shared, const Call& call,
                               const Identity& who) {
  const Result<TableRef> table = table_in_body(*node.catalog().schema(), call.body, who);
  if (!table) co_return refuse(table.error());
  const ClientState client{.identity = who, .address = host_of(call.request.peer)};
  const ReadingsCall checked{node, call.body, client, shared.stretches, *table};
  co_await shared.places.acquire();
  Result<std::string> text = co_await handler(checked);
  shared.places.release();
  if (!text) co_return refuse(co_await with_down_nodes(node, std::move(text).error()));
  co_return answer(std::move(text));
}

RouteSpec readings_spec(std::string_view path, std::string_view help) {
  return RouteSpec("POST", path, Need::login, help)
      .field("keyspace", field::string.required(), "The table's keyspace.")
      .field("table", field::string.required(), "A table of readings, which the caller's role may read.")
      .strict()
      .for_limited_logins()
      .example(R"({"keyspace": "plant", "table": "readings"})");
}

}  // namespace

void add_readings_requests(Routes& routes, Node& node) {
  const auto shared = std::make_shared<ReadingsShared>();
  const auto add = [&](ReadingsHandler handler, const RouteSpec& spec) {
    routes.add_for_caller(spec, [&node, shared, handler](const Call& call, const Identity& who) {
      return answer_readings(handler, node, *shared, call, who);
    });
  };
  constexpr const char* kKeyHelp = "The text of each column that identifies the series.";
  constexpr const char* kToHelp = "The end in milliseconds since 1970, which is excluded.";
  add(answer_series, readings_spec("/api/v1/readings/series", "Lists the series of a table.")
                         .field("partitions", field::integer.between(1, kListedPartitionsMax),
                                "The most partitions to read. Default: 10,000.")
                         .field("within", field::integer.between(1, kListedWithinMax),
                                "The most series to seek inside partitions. Default: 200.")
                         .returns("`series`, each with its `key`, and whether the list is `complete`."));
  add(answer_groups, readings_spec("/api/v1/readings/groups", "Lists the values of a tag, up to 1,000.")
                         .field("group_by", field::string, "The tag's column. Default: all series are one group.")
                         .field("to_ms", field::number, kToHelp)
                         .returns("`groups`, each with `value`, `first_ms`, `last_ms` and the `key` of the series that "
                                  "reported last; and `warnings`."));
  add(answer_rows,
      readings_spec("/api/v1/readings/rows", "Returns the newest rows of a series, from all of its buckets.")
          .field("key", field::string.list(), kKeyHelp)
          .field("fields", field::string.list(), "Fields with numbers or booleans.")
          .field("columns", field::string.list(), "Further columns.")
          .field("from_ms", field::number, "The start.")
          .field("to_ms", field::number, kToHelp)
          .field("count", field::integer.between(1, kListedRowsMax), "The most rows to return. Default: 1.")
          .field("oldest", field::boolean, "Return the oldest rows instead.")
          .example(R"({"keyspace": "plant", "table": "readings", "key": ["boiler-1"], "fields": ["value"]})")
          .returns("`rows`, oldest first, each a list of the time in milliseconds and the text of the fields and "
                   "columns; and `warnings`."));
  add(answer_chart,
      readings_spec("/api/v1/readings/chart", "Returns the lines of a chart, planned like those of tiles and reports.")
          .field("fields", field::string.list().required(), "Up to eight, or one without `key`.")
          .field("from_ms", field::number.required(), "The start.")
          .field("to_ms", field::number.required(), kToHelp)
          .field("key", field::string.list(), "The series. Default: all series, in groups.")
          .field("group_by", field::string, "The column with a line for each value. Default: one line.")
          .field("groups", field::string.list(), "The values to return. Default: all.")
          .field("aggregate", field::string.one_of(overview::kAggregates),
                 "As for a tile. Default: single readings if there are fewer than 1,000, or else means with their "
                 "extremes.")
          .field("window_ms", field::number, "The length of a window, unless that makes too many. Default: automatic.")
          .field("pace_ms", field::number, "The least length of an aggregate's automatic window.")
          .field("time_zone", field::string, "The zone of an aggregate's windows. Default: `UTC`.")
          .field("rollups", field::string.list(),
                 "The tables of roll-ups that are up to date, and may supply the means.")
          .field("explain", field::boolean, "Return only `statements`, the CQL for these values.")
          .example(R"({"keyspace": "plant", "table": "readings", "key": ["boiler-1"], "fields": ["value"], )"
                   R"("from_ms": 1767225600000, "to_ms": 1767312000000})")
          .returns(
              "`lines`, each with `group`, the index of its `field`, and `points` as in `GET /api/v1/overview`; "
              "`window_ms`, which is 0 for single readings; `follows_pace`; the `rollup` that was read; and "
              "`warnings`. If `rest_to_ms` is not null, older means remain: ask again with it as `to_ms`, and with "
              "the same window and roll-up."));
}

}  // namespace ringlet::http
