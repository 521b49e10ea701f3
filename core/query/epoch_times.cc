// A statement is parsed a second time only if its text has a run of digits that could be such a number.
#include "core/query/epoch_times.h"

#include <charconv>

#include "core/cql/syntax/parser.h"
#include "core/data/json.h"
#include "core/data/time_text.h"

namespace ringlet {
namespace {

// As seconds or microseconds, these are the years 1973 to 2286.
constexpr int64_t kSecondsMin = 100'000'000, kSecondsMax = 10'000'000'000, kMicrosecondsMin = kSecondsMin * 1'000'000;
constexpr size_t kDigitsMin = 9;

bool has_long_number(std::string_view text) {
  size_t digits = 0;
  for (const char c : text) {
    digits = c >= '0' && c <= '9' ? digits + 1 : 0;
    if (digits == kDigitsMin) return true;
  }
  return false;
}

class LiteralSearch {
 public:
  LiteralSearch(const std::string& keyspace, const Schema& schema) : keyspace_(keyspace), schema_(schema) {}
  const std::optional<std::string>& warning() const { return warning_; }

  void operator()(const cql::Select& select) { check(select.table, select.where); }
  void operator()(const cql::Delete& removal) { check(removal.table, removal.where); }
  void operator()(const cql::Update& update) {
    check(update.table, update.where);
    for (const cql::Assignment& assignment : update.assignments)
      check(update.table, assignment.target.column, assignment.value);
  }
  void operator()(const cql::Insert& insert) {
    for (size_t i = 0; i < std::min(insert.columns.size(), insert.values.size()); ++i)
      check(insert.table, insert.columns[i], insert.values[i]);
    const auto* text = insert.json ? std::get_if<cql::Literal>(&insert.json->node) : nullptr;
    if (text == nullptr || json_memory(text->text) > 0) return;
    const JsonValue row = parse_json(text->text).value_or(JsonValue{});
    for (size_t i = 0; i < row.names.size(); ++i)
      check(insert.table, name_of_json_key(row.names[i]), row.items[i].text);
  }
  void operator()(const cql::Batch& batch) {
    for (const auto& statement : batch.statements) std::visit(*this, statement);
  }
  void operator()(const auto&) {}

 private:
  void check(const cql::TableName& table, const std::vector<cql::Relation>& where) {
    for (const cql::Relation& relation : where)
      if (const auto* of_column = std::get_if<cql::ColumnRelation>(&relation.node))
        for (const cql::Term& term : of_column->operand.terms) check(table, of_column->target.column, term);
  }
  void check(const cql::TableName& table, const std::string& column, const cql::Term& term) {
    if (const auto* literal = std::get_if<cql::Literal>(&term.node)) check(table, column, literal->text);
  }
  void check(const cql::TableName& name, const std::string& column_name, const std::string& text) {
    int64_t ms = 0;
    const char* const end = text.data() + text.size();
    if (warning_ || std::from_chars(text.data(), end, ms).ptr != end) return;
    const TableRef table = schema_.table(name.keyspace.value_or(keyspace_), name.name);
    const Column* const column = table ? table->find(column_name) : nullptr;
    if (column != nullptr && column->type->kind == TypeKind::timestamp) warning_ = epoch_unit_warning(column_name, ms);
  }

  const std::string& keyspace_;
  const Schema& schema_;
  std::optional<std::string> warning_;
};

}  // namespace

std::optional<std::string> epoch_unit_warning(std::string_view name, int64_t ms) {
  const bool is_seconds = ms >= kSecondsMin && ms < kSecondsMax;
  if (!is_seconds && ms < kMicrosecondsMin) return std::nullopt;
  const std::string fact = std::string(name) + ": " + std::to_string(ms) + " is read as milliseconds since 1970, ";
  if (!is_seconds) return fact + "which is after the year 5000. Convert microseconds or nanoseconds to milliseconds.";
  return fact + "which is " + timestamp_text(ms) + ". If it counts seconds, multiply it by 1000 to get " +
         timestamp_text(ms * 1000) + ".";
}

std::optional<std::string> epoch_unit_warning(std::string_view statement, const std::string& keyspace,
                                              const Schema& schema) {
  if (!has_long_number(statement)) return std::nullopt;
  const auto parsed = cql::parse_statement(statement);
  if (!parsed) return std::nullopt;
  LiteralSearch search(keyspace, schema);
  std::visit(search, parsed->statement);
  return search.warning();
}

}  // namespace ringlet
