// What Cassandra lacks in statements about the schema and permissions. Options are checked against Cassandra's own list, so a new one of
// Ringlet is rejected without a change here.
#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/cql/expr/type_resolver.h"
#include "core/cql/syntax/lexer.h"
#include "core/data/change_log.h"
#include "core/data/replication_map.h"
#include "core/query/ddl/scylla_options.h"
#include "core/query/strict/strict_parts.h"

namespace ringlet::strict {
namespace {

constexpr std::string_view kCassandraKeyspaceOptions[] = {"replication", "durable_writes"};
constexpr std::string_view kCassandraTableOptions[] = {"additional_write_policy",
                                                       "allow_auto_snapshot",
                                                       "bloom_filter_fp_chance",
                                                       "caching",
                                                       "cdc",
                                                       "comment",
                                                       "compaction",
                                                       "compression",
                                                       "crc_check_chance",
                                                       "default_time_to_live",
                                                       "extensions",
                                                       "gc_grace_seconds",
                                                       "id",
                                                       "incremental_backups",
                                                       "max_index_interval",
                                                       "memtable",
                                                       "memtable_flush_period_in_ms",
                                                       "min_index_interval",
                                                       "read_repair",
                                                       "speculative_retry"};

// Cassandra takes its unreserved keywords as values, and no other word.
Status check_bare_values(std::string_view text) {
  using enum cql::Keyword;
  constexpr cql::Keyword kAddedKeywords[] = {K_BETWEEN, K_BYPASS, K_CACHE, K_TIMEOUT, K_FILL, K_HAVING};
  cql::Lexer lexer(text);
  cql::Lexeme previous;
  for (cql::Lexeme token = lexer.next(); token.kind != cql::TokenKind::end; previous = token, token = lexer.next()) {
    if (previous.kind != cql::TokenKind::equal || token.kind != cql::TokenKind::word) continue;
    if (token.keyword != K_NONE && std::ranges::count(kAddedKeywords, token.keyword) == 0) continue;
    const std::string word = cql::identifier_of(token);
    if (word != "true" && word != "false" && !cql::is_native_type_name(word))
      return rejected("the value " + word + " without quotes");
  }
  return {};
}

// Cassandra needs ASC or DESC after each column of CLUSTERING ORDER BY.
Status check_order_directions(std::string_view text) {
  cql::Lexer lexer(text);
  cql::Lexeme previous;
  bool is_in_order = false;
  for (cql::Lexeme token = lexer.next(); token.kind != cql::TokenKind::end; previous = token, token = lexer.next()) {
    is_in_order |= token.keyword == cql::K_BY;
    if (!is_in_order || (token.kind != cql::TokenKind::comma && token.kind != cql::TokenKind::close_paren)) continue;
    if (previous.keyword != cql::K_ASC && previous.keyword != cql::K_DESC)
      return rejected("CLUSTERING ORDER BY without ASC or DESC");
    is_in_order = token.kind == cql::TokenKind::comma;
  }
  return {};
}

bool is_cassandra_compression_key(const std::string& key, const std::string& compressor) {
  if (key == "compression_level") return compressor.ends_with("ZstdCompressor");
  if (key.starts_with("lz4_")) return compressor.ends_with("LZ4Compressor");
  return key == "class" || key == "enabled" || key == "chunk_length_in_kb" || key == "min_compress_ratio";
}

Status check_option_entries(const std::string& option, const std::vector<cql::PropertyEntry>& entries) {
  if (option == "cdc") return rejected("cdc as a map");
  StatementProperties::Map given;
  for (const auto& [key, value] : entries) given[key] = value.text;
  const std::string named_class = given.contains("class") ? given["class"] : "";
  for (const auto& [key, value] : given) {
    if (option == "compression" ? !is_cassandra_compression_key(key, named_class)
                                : option == "caching" && key == "enabled")
      return rejected(std::string("'").append(key).append("' in this ").append(option));
    if (option == "replication" && value == kFollowingFactor) return rejected("the replication factor 'auto'");
  }
  std::vector<std::string> translations;
  if (option == "compaction") translate_scylla_compaction(given, translations);
  if (option == "compression") translate_scylla_compression(given, translations);
  return translations.empty() ? Status{} : rejected("ScyllaDB's classes and options in " + option);
}

Status check_options(const cql::PropertyMap& properties, std::span<const std::string_view> known,
                     std::string_view text) {
  for (const cql::Property& property : properties) {
    if (std::ranges::count(known, property.name) == 0) return rejected("the option " + property.name);
    if (const auto* entries = std::get_if<std::vector<cql::PropertyEntry>>(&property.value))
      TRY_STATUS(check_option_entries(property.name, *entries));
  }
  return check_bare_values(text);
}

bool holds_user_type(const Type& type) {
  return type.kind == TypeKind::user ||
         std::ranges::any_of(type.parameters, [](const TypeRef& part) { return holds_user_type(*part); });
}

// Cassandra remembers a dropped column's user-defined types as tuples, and finds the types themselves incompatible with those.
Status check_added_columns(const cql::AddColumns& add, const Table& table, const Schema& schema) {
  for (const cql::ColumnDefinition& column : add.columns) {
    if (table.find(column.name) != nullptr || std::ranges::count(table.dropped, column.name, &DroppedColumn::name) == 0)
      continue;
    if (const auto type = cql::resolve_type(column.type, schema, table.keyspace); type && holds_user_type(**type))
      return rejected("adding the dropped column " + column.name + " again with a user-defined type");
  }
  return {};
}

Status check_dropped_columns(const cql::DropColumns& drop, const Table& table) {
  for (const std::string& name : drop.columns)
    if (const Column* column = table.find(name);
        column != nullptr && column->type->kind == TypeKind::user && column->type->is_multi_cell())
      return rejected("dropping " + name + ", whose user-defined type is not frozen");
  return {};
}

Status check_table_change(const cql::AlterTable& alter, std::string_view text, const cql::PlanContext& plan) {
  if (const auto* change = std::get_if<cql::AlterProperties>(&alter.action))
    return check_options(change->properties, kCassandraTableOptions, text);
  const auto table = cql::find_table(plan, alter.name);
  if (!table) return {};
  if (const auto* add = std::get_if<cql::AddColumns>(&alter.action))
    return check_added_columns(*add, **table, plan.schema);
  const auto* drop = std::get_if<cql::DropColumns>(&alter.action);
  return drop != nullptr ? check_dropped_columns(*drop, **table) : Status{};
}

Status check_granted(const cql::Resource& resource, const cql::PlanContext& plan) {
  if (resource.kind != cql::Resource::Kind::table) return {};
  const auto table = cql::find_table(plan, resource.name);
  return table && is_change_log((*table)->id) ? rejected("a permission on a change log") : Status{};
}

}  // namespace

Status check_definition(const cql::Statement& statement, std::string_view text, const cql::PlanContext& plan) {
  if (const auto* create = std::get_if<cql::CreateKeyspace>(&statement))
    return check_options(create->properties, kCassandraKeyspaceOptions, text);
  if (const auto* alter = std::get_if<cql::AlterKeyspace>(&statement))
    return check_options(alter->properties, kCassandraKeyspaceOptions, text);
  if (const auto* create = std::get_if<cql::CreateTable>(&statement)) {
    TRY_STATUS(check_order_directions(text));
    return check_options(create->properties, kCassandraTableOptions, text);
  }
  if (const auto* alter = std::get_if<cql::AlterTable>(&statement)) return check_table_change(*alter, text, plan);
  if (const auto* grant = std::get_if<cql::GrantPermissions>(&statement)) return check_granted(grant->resource, plan);
  if (const auto* revoke = std::get_if<cql::RevokePermissions>(&statement))
    return check_granted(revoke->resource, plan);
  const auto* truncate = std::get_if<cql::Truncate>(&statement);
  return truncate != nullptr && truncate->usings.timeout ? rejected("USING TIMEOUT") : Status{};
}

}  // namespace ringlet::strict
