// What the columns of users' tables are taken to mean.
#include "core/series/description.h"

#include <doctest/doctest.h>

#include "core/series/series_option.h"
#include "core/series/tags.h"

namespace ringlet::series {
namespace {

using Listed = std::vector<std::pair<std::string, TypeKind>>;

Table table_with(const Listed& partition_key, const Listed& clustering, const Listed& regulars = {}) {
  Table table;
  const auto add = [&table](const Listed& listed, ColumnKind kind, std::vector<Column>& columns) {
    for (const auto& [name, type] : listed)
      columns.push_back(
          {ColumnId{table.next_column_id.raw++}, name, native_type(type), kind, static_cast<uint16_t>(columns.size())});
  };
  add(partition_key, ColumnKind::partition_key, table.partition_key);
  add(clustering, ColumnKind::clustering, table.clustering);
  add(regulars, ColumnKind::regular, table.regulars);
  return table;
}

std::string joined_names(const Columns& columns) {
  std::string text;
  for (const Column* column : columns) text += (text.empty() ? "" : " ") + column->name;
  return text;
}

TEST_SUITE("description of readings") {
  TEST_CASE("the option decides what a column's name and type leave open, but never merges sites") {
    using enum TypeKind;
    Table table =
        table_with({{"site", text}, {"id", int_}, {"day", date}, {"yyyymm", int_}}, {{"at", timestamp}, {"seq", int_}});
    CHECK_EQ(joined_names(describe(table).key), "site id yyyymm");
    CHECK_EQ(joined_names(describe(table).undecided), "seq");
    set_series_option(table.options, *parse_series_option({{"key", "ID"}}));
    CHECK_EQ(joined_names(describe(table).key), "site id");
    CHECK_EQ(joined_names(describe(table).buckets), "day yyyymm");
    CHECK_EQ(joined_names(describe(table).ties), "seq");
  }

  TEST_CASE("siblings are one field, and a column that only has such a name is not") {
    using enum TypeKind;
    const Table table = table_with({{"series", text}}, {{"time", timestamp}, {"nanos", int_}},
                                   {{"a::float", double_},
                                    {"v", text},
                                    {"v::bigint", bigint},
                                    {"v::boolean", boolean},
                                    {"v::float", double_},
                                    {"w", double_},
                                    {"w::float", double_}});
    const Description description = describe(table);
    CHECK(description.is_standard);
    CHECK_EQ(joined_names(description.field("v")->numbers), "v::float v::bigint v::boolean");
    CHECK_EQ(joined_names(description.field("v::float")->others), "v");
    CHECK_EQ(joined_names(description.field("w")->numbers), "w");
    CHECK(description.field("a") == nullptr);
  }

  TEST_CASE("a tag set gives its tags back, and any other key stays whole") {
    CHECK(parse_tag_set("-").empty());
    CHECK(parse_tag_set(R"(a\ b=x\,y\=z,path=C:\\tmp)") == TagList{{"a b", "x,y=z"}, {"path", R"(C:\\tmp)"}});
    for (const char* key : {"boiler", "x,a=1", "a=1,x", ""}) CHECK(parse_tag_set(key) == TagList{{"series", key}});
  }

  TEST_CASE("the option keeps its bytes and its names") {
    const SeriesOption option{"at", std::vector<std::string>{"a", "B\","}};
    CHECK_EQ(to_hex(encode_series_option(option)), "01026174010201610342222c");
    CHECK(*decode_series_option(encode_series_option(option)) == option);
    CHECK(*parse_series_option(series_option_map(option)) == option);
  }

  TEST_CASE("the option describes all meters or that of one field, and follows the table's fields") {
    const SeriesOption option = *parse_series_option({{"meter", "lifetime"}, {"max_rate.\"kWh\"", "36/h"}});
    CHECK_EQ(to_hex(encode_series_option(option)), "0200000002000100036b5768000433362f68");
    CHECK(*decode_series_option(encode_series_option(option)) == option);
    CHECK(*parse_series_option(series_option_map(option)) == option);
    CHECK(meter_facts(option, "kWh").kind == MeterKind::lifetime);
    CHECK_EQ(meter_facts(option, "kWh").max_rate * 3'600'000, doctest::Approx(36));
    CHECK_EQ(meter_facts(option, "m3").max_rate, 0);
    for (const char* rate : {"", "5", "/h", "0/h", "-1/h", "nan/h", "5/y", "5 kW/h"})
      CHECK_FALSE(parse_series_option({{"max_rate", rate}}));
    for (const char* entry : {"meter.", "meter.a,b", "meters"}) CHECK_FALSE(parse_series_option({{entry, "net"}}));
    CHECK_FALSE(parse_series_option({{"meter", ""}}));

    Table table = table_with({{"id", TypeKind::int_}}, {{"at", TypeKind::timestamp}}, {{"m3", TypeKind::double_}});
    set_series_option(table.options, option);
    CHECK_FALSE(check_series_option(table));
    forget_missing_meters(table);
    CHECK(check_series_option(table));
    CHECK_EQ(series_option_map(series_option(table.options)).size(), 1);
  }
}

}  // namespace
}  // namespace ringlet::series
