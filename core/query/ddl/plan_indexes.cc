// CREATE INDEX and DROP INDEX. An index is a part of its table's definition: both statements change the table.
#include <algorithm>

#include "core/base/ascii.h"
#include "core/base/limits.h"
#include "core/cql/expr/nearness.h"
#include "core/data/identifier.h"
#include "core/query/ddl/compact_storage.h"
#include "core/query/ddl/schema_plan.h"
#include "core/query/ddl/statement_properties.h"

namespace ringlet {
namespace {

using Part = IndexedPart;

constexpr const char* kLegacy = "legacy_local_table";
constexpr const char* kSaiClass = "org.apache.cassandra.index.sai.StorageAttachedIndex";
constexpr const char* kSasiClass = "org.apache.cassandra.index.sasi.SASIIndex";
constexpr const char* kBlooming = "BloomingIndex";
constexpr const char* kDelimiterAnalyzer = "org.apache.cassandra.index.sasi.analyzer.DelimiterAnalyzer";
constexpr const char* kPlainAnalyzer = "org.apache.cassandra.index.sasi.analyzer.NonTokenizingAnalyzer";

std::unexpected<Error> config(std::string detail) { return fail(Errc::config, std::move(detail)); }

bool is_word_character(char c) {
  return (c >= '0' && c <= '9') || (to_lower(c) >= 'a' && to_lower(c) <= 'z') || c == '_';
}
bool is_word(const std::string& name) { return std::ranges::all_of(name, is_word_character); }

// --- which class ------------------------------------------------------------------------------------------------------

Result<IndexKind> kind_of(const cql::CreateIndex& create) {
  const std::string name = create.using_class.value_or(kLegacy);
  if (name == kLegacy && !create.custom) return IndexKind::legacy;
  if (name == kSaiClass || equal_ignoring_case(name, "sai") || equal_ignoring_case(name, "StorageAttachedIndex"))
    return IndexKind::sai;
  if (name == kSasiClass) return IndexKind::sasi;
  if (name == kBlooming || name.ends_with("." + std::string(kBlooming))) return IndexKind::blooming;
  return config("Unable to find custom indexer class '" + name + "'");
}

// --- which part of which column ----------------------------------------------------------------------------------------

// As far as Cassandra looks: not into sets, keys of maps and vectors.
bool holds_duration(const Type& type) {
  if (type.kind == TypeKind::set || type.kind == TypeKind::vector) return false;
  if (type.kind == TypeKind::map) return holds_duration(*type.parameters.back());
  return type.kind == TypeKind::duration ||
         std::ranges::any_of(type.parameters, [](const TypeRef& part) { return holds_duration(*part); });
}

Status check_duration(const Type& type) {
  if (!holds_duration(type)) return {};
  if (type.kind == TypeKind::duration) return invalid("Secondary indexes are not supported on duration columns");
  const char* what = type.is_collection() ? "collections" : type.kind == TypeKind::user ? "UDTs" : "tuples";
  return invalid(std::string("Secondary indexes are not supported on ") + what + " containing durations");
}

Result<Part> part_of(const cql::IndexTarget& target, const Type& type) {
  using Written = cql::IndexTarget::Kind;
  const std::string& name = target.column;
  if (target.kind == Written::full) {
    if (type.is_collection() && type.frozen) return Part::full;
    return invalid("full() indexes can only be created on frozen collections");
  }
  const char* function = target.kind == Written::keys ? "keys" : target.kind == Written::entries ? "entries" : "values";
  if (type.is_collection() && type.frozen)
    return invalid(std::string("Cannot create ") + function + "() index on frozen column " + name +
                   ". Frozen collections are immutable and must be fully indexed by using the 'full(" + name +
                   ")' modifier");
  if (type.kind == TypeKind::user && type.is_multi_cell())
    return invalid("Cannot create index on non-frozen UDT column " + name);
  if (!type.is_collection()) {
    if (target.kind == Written::column) return Part::value;
    return invalid(std::string("Cannot create ") + function + "() index on " + name +
                   ". Non-collection columns only support simple indexes");
  }
  const bool of_keys = target.kind == Written::keys || target.kind == Written::entries;
  if (of_keys && type.kind != TypeKind::map)
    return invalid(std::string("Cannot create index on ") + function + " of column " + name + " with non-map type");
  if (!of_keys) return Part::values;
  return target.kind == Written::keys ? Part::keys : Part::entries;
}

bool is_key(const Column& column) {
  return column.kind == ColumnKind::partition_key || column.kind == ColumnKind::clustering;
}

Status check_column(const Table& table, const Column& column, IndexKind kind) {
  if (table.is_counter) return invalid("Secondary indexes on counter tables aren't supported");
  if (column.kind == ColumnKind::partition_key && table.partition_key.size() == 1)
    return invalid("Cannot create secondary index on the only partition key column " + column.name);
  TRY_STATUS(check_compact_index(table, column));
  const Type& type = *column.type;
  TRY_STATUS(check_duration(type));
  if (kind == IndexKind::sasi && type.is_multi_cell()) return config("complex columns are not yet supported by SASI");
  const bool is_filter = type.kind == TypeKind::blob && !is_key(column);
  if (kind == IndexKind::blooming && !is_filter)
    return invalid("A BloomingIndex requires a blob column that is not part of the primary key");
  if (kind != IndexKind::sai) return {};
  if (!is_word(column.name))
    return invalid("Column '" + column.name + "' contains non-alphanumeric-underscore characters");
  return {};
}

// Of an index of entries, and of a frozen collection's, that is the collection's type.
const Type& indexed_type(const Type& whole, Part part) {
  return part == Part::keys ? *whole.parameters.front() : part == Part::values ? *whole.parameters.back() : whole;
}

Status check_sai_type(const Type& whole, Part part) {
  const Type& type = indexed_type(whole, part);
  const auto is_blob = [](const TypeRef& half) { return half->kind == TypeKind::blob; };
  if (type.kind == TypeKind::blob || (part == Part::entries && std::ranges::any_of(type.parameters, is_blob)))
    return invalid("Unsupported type: blob");
  if (type.kind == TypeKind::vector && type.parameters[0]->kind != TypeKind::float_)
    return invalid("SAI ANN indexes are only allowed on vector columns with float elements");
  return {};
}

// --- options ----------------------------------------------------------------------------------------------------------

using Options = std::map<std::string, std::string>;

Status check_boolean(const Options& options, const std::string& name) {
  const auto found = options.find(name);
  if (found == options.end() || equal_ignoring_case(found->second, "true") ||
      equal_ignoring_case(found->second, "false"))
    return {};
  return invalid("Illegal value for boolean option '" + name + "': " + found->second);
}

constexpr const char* kOfText[] = {"case_sensitive", "normalize", "ascii"};
constexpr const char* kOfVectors[] = {"similarity_function", "optimize_for", "maximum_node_connections",
                                      "construction_beam_width"};

// "null" is what Cassandra calls an index that is being made.
Status check_vector_options(const Options& options, const Type& vector) {
  const auto written = [&options](const char* name, const char* otherwise) {
    const auto found = options.find(name);
    return lower_case(found == options.end() ? otherwise : found->second);
  };
  for (const auto& [name, what] : {std::pair("maximum_node_connections", "Maximum node connections"),
                                   std::pair("construction_beam_width", "Construction beam width")})
    if (options.contains(name))
      return invalid(std::string(what) + " cannot be set without enabling SAI_VECTOR_ALLOW_CUSTOM_PARAMETERS");
  const std::string function = written("similarity_function", "cosine"), goal = written("optimize_for", "latency");
  if (!cql::measure_named(function))
    return invalid("Similarity function " + upper_case(function) +
                   " was not recognized for index null. Valid values are: EUCLIDEAN, DOT_PRODUCT, COSINE");
  if (goal != "latency" && goal != "recall")
    return invalid("optimize_for '" + upper_case(goal) +
                   "' was not recognized for index null. Valid values are: LATENCY, RECALL");
  if (function == "cosine" && vector.dimension == 1)
    return invalid("Cosine similarity is not supported for single-dimension vectors");
  return {};
}

Status check_sai_options(const Options& options, const Column& column, Part part) {
  const Type& indexed = indexed_type(*column.type, part);
  const bool is_vector = indexed.kind == TypeKind::vector;
  std::string strangers;
  for (const auto& [name, value] : options) {
    if (has(kOfVectors, name) && !is_vector)
      return invalid("CQL type " + to_cql(*column.type) + " cannot have vector options");
    if (!has(kOfText, name) && !has(kOfVectors, name)) strangers += (strangers.empty() ? "" : ", ") + name;
  }
  if (!strangers.empty())
    return config("Properties specified [" + strangers + "] are not understood by StorageAttachedIndex");
  const bool of_text = std::ranges::any_of(options, [](const auto& option) { return has(kOfText, option.first); });
  if (is_vector && !of_text) return check_vector_options(options, indexed);
  if (options.empty()) return {};
  if (is_key(column))
    return invalid("Analysis options are not supported on primary key columns, but found " + options.begin()->first);
  if (indexed.kind != TypeKind::text && indexed.kind != TypeKind::ascii)
    return invalid("CQL type " + to_cql(indexed) + " cannot be analyzed.");
  for (const char* name : kOfText) TRY_STATUS(check_boolean(options, name));
  return {};
}

Status check_sasi_options(const Options& options) {
  TRY_STATUS(check_boolean(options, "case_sensitive"));
  const auto analyzer = options.find("analyzer_class");
  if (analyzer == options.end() || analyzer->second == kPlainAnalyzer || analyzer->second == kDelimiterAnalyzer)
    return {};
  return config("this version has no analyzer " + analyzer->second + ": use DelimiterAnalyzer or none");
}

// How clients build their filters: written down for them, and for nobody else.
Status check_blooming_options(const Options& options) {
  for (const auto& [name, value] : options) {
    if (name != "numberOfBits" && name != "numberOfItems" && name != "numberOfFunctions")
      return config("Properties specified [" + name + "] are not understood by BloomingIndex");
    if (value.empty() || value.find_first_not_of("0123456789") != value.npos)
      return invalid("Illegal value for option '" + name + "': " + value);
  }
  return {};
}

Result<Options> options_of(const cql::CreateIndex& create, IndexKind kind, const Column& column, Part part) {
  TRY(StatementProperties properties, StatementProperties::of(create.properties));
  TRY(const auto written, properties.map("options"));
  TRY_STATUS(properties.nothing_left());
  if (written && kind == IndexKind::legacy) return invalid("Cannot specify options for a non-CUSTOM index");
  const Options options = written.value_or(Options{});
  for (const char* name : {"target", "class_name"})
    if (options.contains(name)) return invalid("Cannot specify " + std::string(name) + " as a CUSTOM option");
  if (kind == IndexKind::sai) TRY_STATUS(check_sai_options(options, column, part));
  if (kind == IndexKind::sasi) TRY_STATUS(check_sasi_options(options));
  if (kind == IndexKind::blooming) TRY_STATUS(check_blooming_options(options));
  return options;
}

// --- names ------------------------------------------------------------------------------------------------------------

struct NamedIndex {
  TableRef table;
  const TableIndex* index = nullptr;
};
NamedIndex find_index(const Keyspace& keyspace, const std::string& name) {
  for (const auto& [table_name, table] : keyspace.tables)
    if (const auto found = std::ranges::find(table->indexes, name, &TableIndex::name); found != table->indexes.end())
      return {table, &*found};
  return {};
}

std::string free_name(const Keyspace& keyspace, const std::string& table, const std::string& column) {
  std::string base = table + "_" + column;
  std::erase_if(base, [](char c) { return !is_word_character(c); });
  base += "_idx";
  std::string name = base;
  for (int number = 1; find_index(keyspace, name).index != nullptr; ++number)
    name = base + "_" + std::to_string(number);
  return name;
}

bool same_but_for_the_name(const TableIndex& a, const TableIndex& b) {
  return a.column == b.column && a.part == b.part && a.kind == b.kind && a.class_name == b.class_name &&
         a.options == b.options;
}

Result<const cql::IndexTarget*> only_target(const cql::CreateIndex& create, IndexKind kind) {
  if (create.targets.size() == 1) return &create.targets[0];
  const bool none = create.targets.empty();
  if (!create.custom && kind == IndexKind::legacy)
    return invalid(none ? "Only CUSTOM indexes can be created without specifying a target column"
                        : "Only CUSTOM indexes support multiple columns");
  if (none) return invalid("Failed to retrieve target column for: ");
  std::string names;
  for (const cql::IndexTarget& target : create.targets) names += (names.empty() ? "" : ", ") + target.column;
  return invalid("A storage-attached index cannot be created over multiple columns: " + names);
}

// The index as it will be, but for its name where none is written.
Result<TableIndex> shape_index(const cql::CreateIndex& create, const Table& table) {
  TableIndex index;
  TRY(index.kind, kind_of(create));
  TRY(const cql::IndexTarget* target, only_target(create, index.kind));
  const Column* column = table.find(target->column);
  if (!column)
    return invalid("Undefined column name " + target->column + " in table " + table.keyspace + "." + table.name);
  index.column = column->name;
  TRY_STATUS(check_column(table, *column, index.kind));
  TRY(index.part, part_of(*target, *column->type));
  if (index.kind == IndexKind::sai) TRY_STATUS(check_sai_type(*column->type, index.part));
  if (index.kind == IndexKind::blooming) index.part = Part::bits;
  if (index.kind != IndexKind::legacy) index.class_name = *create.using_class;
  TRY(index.options, options_of(create, index.kind, *column, index.part));
  return index;
}

}  // namespace

SchemaPlan plan_create_index(const cql::CreateIndex& create, const Schema& schema, const SchemaPlanning& planning) {
  TRY(const std::string keyspace_name, target_keyspace(create.table, planning));
  TRY(const KeyspaceRef keyspace, existing_keyspace(schema, keyspace_name));
  const TableRef before = schema.table(keyspace_name, create.table.name);
  if (!before) return invalid("Table '" + create.table.name + "' doesn't exist");
  if (create.name && create.name->keyspace)
    return fail(Errc::syntax, "the name of a new index must not include a keyspace");
  if (create.name && !is_word(create.name->name)) return config("Illegal index name " + create.name->name);
  if (create.name && find_index(*keyspace, create.name->name).index != nullptr) {
    if (create.if_not_exists) return std::nullopt;
    return invalid("Index '" + create.name->name + "' already exists");
  }
  TRY(TableIndex index, shape_index(create, *before));
  index.name = create.name ? create.name->name : free_name(*keyspace, before->name, index.column);
  for (const TableIndex& known : before->indexes) {
    if (same_but_for_the_name(known, index)) {
      if (create.if_not_exists) return std::nullopt;
      return invalid("Index " + index.name + " is a duplicate of existing index " + known.name);
    }
    if (index.kind == IndexKind::sai && known.kind == IndexKind::sai && known.column == index.column &&
        known.part == index.part)
      return invalid("Cannot create more than one storage-attached index on the same column: " + index.column);
  }
  if (before->indexes.size() >= kIndexesMax)
    return invalid("a table may have at most " + std::to_string(kIndexesMax) + " indexes: drop one first");
  auto table = std::make_shared<Table>(*before);
  table->indexes.insert(std::ranges::lower_bound(table->indexes, index.name, {}, &TableIndex::name), std::move(index));
  return schema_plan(schema, PutTable{table}, "UPDATED", "TABLE", keyspace_name, table->name);
}

SchemaPlan plan_drop_index(const cql::DropIndex& drop, const Schema& schema, const SchemaPlanning& planning) {
  TRY(const std::string keyspace_name, target_keyspace(drop.name, planning));
  const KeyspaceRef keyspace = schema.keyspace(keyspace_name);
  const NamedIndex found = keyspace ? find_index(*keyspace, drop.name.name) : NamedIndex{};
  if (!found.index) {
    if (drop.if_exists) return std::nullopt;
    return invalid("Index '" + keyspace_name + "." + drop.name.name + "' doesn't exist'");  // Cassandra's own odd quote
  }
  auto table = std::make_shared<Table>(*found.table);
  std::erase_if(table->indexes, [&](const TableIndex& index) { return index.name == drop.name.name; });
  return schema_plan(schema, PutTable{table}, "UPDATED", "TABLE", keyspace_name, table->name);
}

}  // namespace ringlet
