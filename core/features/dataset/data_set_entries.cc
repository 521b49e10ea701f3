// An entry that cannot be decoded counts as absent.
#include "core/features/dataset/data_set_entries.h"

namespace ringlet {
namespace {

constexpr uint8_t kVersion = 1;
constexpr std::string_view kSourcePrefix = "dataset-source/", kFollowPrefix = "dataset-follow/";

std::string source_name(const TableId& set) { return std::string(kSourcePrefix) + to_string(set); }

}  // namespace

std::string DataSetFollow::entry_name() const { return std::string(kFollowPrefix) + keyspace + "." + table; }

Bytes encode_follow(const DataSetFollow& follow) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  out.sized_bytes(follow.keyspace);
  out.sized_bytes(follow.table);
  encode_store_address(follow.source, out);
  out.unsigned_vint(follow.every_seconds);
  out.unsigned_vint(follow.bytes_per_second);
  out.bytes(follow.latest.bytes());
  out.u8(follow.is_pending ? 1 : 0);
  out.sized_bytes(follow.problem);
  return bytes;
}

Result<DataSetFollow> decode_follow(BytesView bytes) {
  ByteReader in(bytes);
  const uint8_t version = in.u8();
  DataSetFollow follow;
  follow.keyspace = in.sized_bytes();
  follow.table = in.sized_bytes();
  follow.source = decode_store_address(in);
  follow.every_seconds = in.unsigned_vint();
  follow.bytes_per_second = in.unsigned_vint();
  if (const BytesView id = in.bytes(16); !in.bad()) follow.latest = uuid_from_bytes(id);
  follow.is_pending = in.u8() == 1;
  follow.problem = in.sized_bytes();
  if (version != kVersion || in.bad() || !in.done() || follow.every_seconds > kFollowSecondsMax)
    return fail(Errc::corrupt, "the stored location of a data set is malformed");
  return follow;
}

std::vector<DataSetFollow> follows_in(const CatalogEntries& entries) {
  std::vector<DataSetFollow> follows;
  for (const auto& [name, bytes] : entries_under(entries, kFollowPrefix))
    if (auto follow = decode_follow(bytes)) follows.push_back(*std::move(follow));
  return follows;
}

static std::optional<StoreAddress> decode_source(BytesView bytes) {
  ByteReader in(bytes);
  const uint8_t version = in.u8();
  StoreAddress stored = decode_store_address(in);
  if (version != kVersion || in.bad()) return std::nullopt;
  return stored;
}

StoreAddress source_of(const CatalogEntries& entries, const TableId& set, const std::string& url) {
  const auto found = entries.find(source_name(set));
  const auto stored = found == entries.end() ? std::nullopt : decode_source(found->second);
  return stored && stored->url == url ? *stored : StoreAddress{.url = url};
}

Status check_source_format(const StoreAddress& source, FormatVersion active) {
  constexpr FormatVersion kBucketHostFormat{3};
  if (!source.endpoint.contains(kBucketPlaceholder)) return {};
  return require_format(active, kBucketHostFormat, "{bucket} in --s3-endpoint");
}

std::vector<StoreAddress> sources_in(const CatalogEntries& entries) {
  std::vector<StoreAddress> sources;
  for (const auto& [name, bytes] : entries_under(entries, kSourcePrefix))
    if (const auto stored = decode_source(bytes)) sources.push_back(*stored);
  for (const DataSetFollow& follow : follows_in(entries)) sources.push_back(follow.source);
  return sources;
}

void plan_source(const CatalogEntries& entries, const TableId& set, const StoreAddress& source,
                 std::vector<CatalogChange>& changes) {
  if (source_of(entries, set, source.url) == source) return;
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  encode_store_address(source, out);
  changes.emplace_back(SetEntry{source_name(set), std::move(bytes)});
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
