// An entry that cannot be decoded counts as absent.
#include "core/features/dataset/data_set_entries.h"

namespace ringlet {
namespace {

constexpr uint8_t kVersion = 1;
constexpr std::string_view kSourcePrefix = "dataset-source/", kFollowPrefix = "dataset-follow/";

std::string source_name(const TableId& set) { return std::string(kSourcePrefix) + to_string(set); }

void source_fields(Fields& f, StoreAddress& source) {
  f.version(kVersion);
  address_fields(f, source, "data sets from");
}

void follow_fields(Fields& f, DataSetFollow& follow) {
  f.version(kVersion);
  f(follow.keyspace, follow.table);
  address_fields(f, follow.source, "data sets from");
  f(follow.every_seconds, follow.bytes_per_second, follow.latest, follow.is_pending, follow.problem);
  f.require(follow.every_seconds <= kFollowSecondsMax);
}

}  // namespace

EntryKind data_set_source_entries() {
  return {kSourcePrefix,
          [](BytesView value, SecretNames& names) { find_secrets<StoreAddress>(value, source_fields, names); }};
}

EntryKind data_set_follow_entries() {
  return {kFollowPrefix,
          [](BytesView value, SecretNames& names) { find_secrets<DataSetFollow>(value, follow_fields, names); }};
}

std::string DataSetFollow::entry_name() const { return std::string(kFollowPrefix) + keyspace + "." + table; }

Bytes encode_follow(const DataSetFollow& follow) { return encode_record(follow, follow_fields); }

Result<DataSetFollow> decode_follow(BytesView bytes) {
  return decode_record<DataSetFollow>(bytes, follow_fields, "the stored location of a data set");
}

std::vector<DataSetFollow> follows_in(const CatalogEntries& entries) {
  std::vector<DataSetFollow> follows;
  for (const auto& [name, bytes] : entries_under(entries, kFollowPrefix))
    if (auto follow = decode_follow(bytes)) follows.push_back(*std::move(follow));
  return follows;
}

StoreAddress source_of(const CatalogEntries& entries, const TableId& set, const std::string& url) {
  const auto found = entries.find(source_name(set));
  if (found == entries.end()) return {.url = url};
  const auto stored = decode_record<StoreAddress>(found->second, source_fields, "the source of a data set");
  return stored && stored->url == url ? *stored : StoreAddress{.url = url};
}

Status check_source_format(const StoreAddress& source, FormatVersion active) {
  constexpr FormatVersion kBucketHostFormat{3};
  if (!source.endpoint.contains(kBucketPlaceholder)) return {};
  return require_format(active, kBucketHostFormat, "{bucket} in --s3-endpoint");
}

void plan_source(const CatalogEntries& entries, const TableId& set, const StoreAddress& source,
                 std::vector<CatalogChange>& changes) {
  if (source_of(entries, set, source.url) == source) return;
  changes.emplace_back(SetEntry{source_name(set), encode_record(source, source_fields)});
}

CatalogCommand plan_entry_cleanup(const Schema& schema, const CatalogEntries& entries) {
  CatalogCommand command{schema.version, {}};
  for (const auto& [name, bytes] : entries_under(entries, kSourcePrefix))
    if (const auto set = parse_uuid(name); set && !schema.table(*set))
      command.changes.emplace_back(SetEntry{source_name(*set), std::nullopt});
  for (const DataSetFollow& follow : follows_in(entries))
    if (!schema.table(follow.keyspace, follow.table))
      command.changes.emplace_back(SetEntry{follow.entry_name(), std::nullopt});
  return command;
}

}  // namespace ringlet
