// The hash is the upper half of XXH64, in hexadecimal.
#include "core/features/ingest/schema/names.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/xxh64.h"

namespace ringlet::ingest {
namespace {

bool is_plain(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_'; }

std::string plain_name(std::string_view name, size_t chars_max) {
  if (name.size() <= chars_max && std::ranges::all_of(name, is_plain)) return std::string(name);
  Bytes hash;
  ByteWriter(hash).big(static_cast<uint32_t>(xxh64_of(name) >> 32));
  const std::string suffix = "_" + to_hex(hash);
  std::string plain(name.substr(0, chars_max - suffix.size()));
  for (char& c : plain)
    if (!is_plain(c)) c = '_';
  return plain + suffix;
}

}  // namespace

std::string keyspace_name(std::string_view database) { return plain_name(database, kKeyspaceNameCharsMax); }
std::string table_name(std::string_view measurement) { return plain_name(measurement, kTableNameCharsMax); }

std::string bucket_name(std::string_view database, std::string_view policy) {
  return std::string(database) + '/' + std::string(policy);
}

}  // namespace ringlet::ingest
