// A page ends after the table that takes it beyond kSchemaPageBytes. Every login may read the schema, as in system_schema.
#include "net/admin/schema_requests.h"

#include <string>
#include <utility>

#include "core/data/json_object.h"
#include "core/query/limited_access.h"
#include "core/query/system/system_schema_rows.h"
#include "core/query/system/system_tables.h"
#include "core/query/write_admission.h"
#include "core/series/description.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

constexpr size_t kSchemaPageBytes = 256U << 10;

constexpr FieldType kOneName = field::string.required(), kNameOrNull = kOneName.or_null(), kNameList = kOneName.list();

constexpr Field kSchemaColumnMembers[] = {
    {"name", kOneName}, {"type", kOneName}, {"kind", kOneName}, {"order", kOneName}};
constexpr Shape kSchemaColumnShape{"SchemaColumn", kSchemaColumnMembers};

constexpr Field kSeriesTagMembers[] = {{"name", kOneName}, {"column", kOneName}};
constexpr Shape kSeriesTagShape{"SeriesTag", kSeriesTagMembers};

constexpr Field kSeriesFieldMembers[] = {
    {"name", kOneName}, {"column", kOneName}, {"numbers", kNameList}, {"others", kNameList}};
constexpr Shape kSeriesFieldShape{"SeriesField", kSeriesFieldMembers};

constexpr Field kSeriesDescriptionMembers[] = {{"has_readings", field::boolean.required()},
                                               {"is_rollup", field::boolean.required()},
                                               {"time", kNameOrNull},
                                               {"nanos", kNameOrNull},
                                               {"ticks", kNameOrNull},
                                               {"tag_set", kNameOrNull},
                                               {"site", kNameOrNull},
                                               {"key", kNameList},
                                               {"buckets", kNameList},
                                               {"ties", kNameList},
                                               {"undecided", kNameList},
                                               {"tags", field::object(kSeriesTagShape).list().required()},
                                               {"fields", field::object(kSeriesFieldShape).list().required()}};
constexpr Shape kSeriesDescriptionShape{"SeriesDescription", kSeriesDescriptionMembers};

constexpr Field kSchemaTableMembers[] = {{"keyspace", kOneName},
                                         {"table", kOneName},
                                         {"may_modify", field::boolean.required()},
                                         {"columns", field::object(kSchemaColumnShape).list().required()},
                                         {"series", field::object(kSeriesDescriptionShape).required()}};
constexpr Shape kSchemaTableShape{"SchemaTable", kSchemaTableMembers};

constexpr Field kSchemaPageMembers[] = {{"tables", field::object(kSchemaTableShape).list().required()},
                                        {"next", kNameOrNull}};
constexpr Shape kSchemaPageShape{"SchemaPage", kSchemaPageMembers};

template <class Item, class Print>
std::string json_array_of(const std::vector<Item>& items, Print print) {
  std::string text;
  for (const Item& item : items) text += (text.empty() ? "" : ",") + print(item);
  return '[' + text + ']';
}

std::string column_name_json(const Column* column) { return column == nullptr ? "null" : json_quoted(column->name); }
std::string column_names_json(const series::Columns& columns) { return json_array_of(columns, column_name_json); }

std::string schema_column_json(const Column* column) {
  const char* order = column->descending ? "desc" : "asc";
  return JsonObject()
      .text("name", column->name)
      .text("type", to_cql(*column->type))
      .text("kind", kind_name(column->kind))
      .text("order", column->kind == ColumnKind::clustering ? order : "none")
      .done();
}

std::string series_tag_json(const series::Tag& tag) {
  return JsonObject().text("name", tag.name).text("column", tag.column->name).done();
}

std::string series_field_json(const series::Field& one) {
  return JsonObject()
      .text("name", one.name)
      .text("column", one.column->name)
      .raw("numbers", column_names_json(one.numbers))
      .raw("others", column_names_json(one.others))
      .done();
}

std::string description_json(const series::Description& description) {
  return JsonObject()
      .raw("has_readings", description.has_readings() ? "true" : "false")
      .raw("is_rollup", description.is_rollup ? "true" : "false")
      .raw("time", column_name_json(description.time))
      .raw("nanos", column_name_json(description.nanos))
      .raw("ticks", column_name_json(description.ticks))
      .raw("tag_set", column_name_json(description.tag_set))
      .raw("site", column_name_json(description.site))
      .raw("key", column_names_json(description.key))
      .raw("buckets", column_names_json(description.buckets))
      .raw("ties", column_names_json(description.ties))
      .raw("undecided", column_names_json(description.undecided))
      .raw("tags", json_array_of(description.tags, series_tag_json))
      .raw("fields", json_array_of(description.fields, series_field_json))
      .done();
}

std::string schema_table_json(const Table& table, bool may_modify) {
  return JsonObject()
      .text("keyspace", table.keyspace)
      .text("table", table.name)
      .raw("may_modify", may_modify ? "true" : "false")
      .raw("columns", json_array_of(table.star(), schema_column_json))
      .raw("series", description_json(series::describe(table)))
      .done();
}

Task<Response> show_schema(Node& node, const Call& call, const Identity& who) {
  const SchemaRef all = node.catalog().schema();
  const SchemaRef schema = is_limited(*all, who.role) ? schema_for_limited(*all, who.role) : with_system_keyspaces(all);
  const std::string wanted_keyspace = string_of(call.query, "keyspace"), from = string_of(call.query, "from"),
                    wanted_tables = ',' + string_of(call.query, "tables") + ',';
  std::string tables, next;
  for (const auto& [keyspace_name, keyspace] : schema->keyspaces) {
    if (!wanted_keyspace.empty() && keyspace_name != wanted_keyspace) continue;
    for (const auto& [name, table] : keyspace->tables) {
      const std::string full_name = keyspace_name + '.' + name;  // the dot sorts before every character of a name
      if (full_name < from || (wanted_tables != ",," && !wanted_tables.contains(',' + name + ','))) continue;
      if (tables.size() < kSchemaPageBytes)
        tables +=
            (tables.empty() ? "\n" : ",\n") +
            schema_table_json(*table, !is_system_keyspace(keyspace_name) && check_may_write(*schema, who, *table));
      else if (next.empty())
        next = full_name;
    }
  }
  co_return Response{.body = JsonObject(JsonObject::kLines)
                                 .raw("tables", '[' + tables + ']')
                                 .raw("next", next.empty() ? "null" : json_quoted(next))
                                 .done()};
}

}  // namespace

void add_schema_requests(Routes& routes, Node& node) {
  routes.add_for_caller(
      RouteSpec("GET", "/api/v1/schema", Need::login,
                "Lists tables with their columns and the [description of their "
                "readings](languages.md#series-tags-and-fields).")
          .parameter("keyspace", field::string, "Only the tables of this keyspace.")
          .parameter("tables", field::string, "Only the tables with these names, separated by commas.")
          .parameter("from", field::string, "`next` of the previous page.")
          .responds(field::object(kSchemaPageShape))
          .for_limited_logins()
          .returns("`tables`, and `next`, which is null on the last page. A table has `columns`, `may_modify` for the "
                   "caller's role, and `series`, which names the columns of the `time`, the `key`, the `buckets`, the "
                   "`tags` and the `fields`. In each row, a field has the first value among its `numbers`."),
      [&node](const Call& call, const Identity& who) { return show_schema(node, call, who); });
}

}  // namespace ringlet::http
