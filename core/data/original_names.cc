// A record that cannot be read counts as none, so the next write replaces it.
#include "core/data/original_names.h"

#include "core/base/fields.h"
#include "core/data/identifier.h"

namespace ringlet {
namespace {

struct NamesRecord {
  std::string keyspace, table;
  OriginalNames names;
};

void names_record_fields(Fields& f, NamesRecord& record) {
  f.version(1);
  f(record.keyspace, record.table, record.names.database, record.names.measurement);
}

}  // namespace

OriginalNames original_names(const Table& table) {
  const auto found = table.options.extensions.find(kOriginalNamesExtension);
  if (found == table.options.extensions.end()) return {};
  auto record = decode_record<NamesRecord>(found->second, names_record_fields, "original names");
  if (!record) return {};
  if (record->keyspace != table.keyspace) record->names.database.clear();
  if (record->table != table.name) record->names.measurement.clear();
  return std::move(record->names);
}

std::string original_name(const Keyspace& keyspace) {
  if (!keyspace.options.database.empty()) return keyspace.options.database;
  for (const auto& entry : keyspace.tables)
    if (OriginalNames names = original_names(*entry.second); !names.database.empty()) return std::move(names.database);
  return {};
}

TableRef with_original_names(const Table& table, const OriginalNames& names) {
  OriginalNames known = original_names(table);
  const bool learns_database = known.database.empty() && !names.database.empty();
  const bool learns_measurement = known.measurement.empty() && !names.measurement.empty();
  if (!learns_database && !learns_measurement) return nullptr;
  if (learns_database) known.database = names.database;
  if (learns_measurement) known.measurement = names.measurement;
  auto named = std::make_shared<Table>(table);
  named->options.extensions[kOriginalNamesExtension] =
      encode_record(NamesRecord{table.keyspace, table.name, std::move(known)}, names_record_fields);
  return named;
}

std::string original_name_hint(const Schema& schema, std::string_view keyspace, std::string_view table) {
  if (keyspace.empty()) return {};
  KeyspaceRef meant = schema.keyspace(keyspace);
  for (const auto& entry : schema.keyspaces)
    if (!meant && original_name(*entry.second) == keyspace) meant = entry.second;
  if (!meant) return {};
  const std::string hint = "; its name in CQL is " + quote_if_needed(meant->name);
  for (const auto& [name, candidate] : meant->tables)
    if (!table.empty() && (name == table || original_names(*candidate).measurement == table))
      return hint + "." + quote_if_needed(name);
  return meant->name == keyspace ? "" : hint;
}

}  // namespace ringlet
