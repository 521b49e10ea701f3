// Any bytes as what the catalog keeps: a command, a schema, a snapshot with its roles. The first byte says which.
//
// What decodes is written and read again, and must be the same then; a command is applied to an empty schema.
#include <cstdint>

#include "core/base/must.h"
#include "core/catalog/catalog_command.h"

using namespace ringlet;

namespace {

template <class Encode>
Bytes encoded(Encode encode) {
  Bytes bytes;
  ByteWriter out(bytes);
  encode(out);
  return bytes;
}

void look_at_command(BytesView bytes) {
  const auto command = decode_command(bytes);
  if (!command) return;
  const Bytes again = encoded([&](ByteWriter& out) { encode_command(*command, out); });
  const auto second = decode_command(again);
  MUST(second.has_value());
  MUST(encoded([&](ByteWriter& out) { encode_command(*second, out); }) == again);
  (void)apply(CatalogState{}, *command);
}

void look_at_snapshot(BytesView bytes) {
  const auto state = decode_catalog_snapshot(bytes);
  if (!state) return;
  const Bytes again = encoded([&](ByteWriter& out) { encode_catalog_snapshot(*state, out); });
  const auto second = decode_catalog_snapshot(again);
  MUST(second.has_value());
  MUST(encoded([&](ByteWriter& out) { encode_catalog_snapshot(*second, out); }) == again);
  const AccessRef access = state->schema->access;
  if (!access) return;
  for (const auto& [resource, granted] : access->grants) {
    (void)shown(resource);
    for (const auto& [role, permissions] : granted) (void)access->may(role, Permission::select, resource);
  }
}

void look_at_access(BytesView bytes) {
  const auto access = decode_access(bytes);
  if (!access) return;
  const Bytes again = encoded([&](ByteWriter& out) { encode_access(**access, out); });
  MUST(decode_access(again).has_value());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const BytesView bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0] % 4) {
    case 0:
      look_at_command(bytes);
      break;
    case 1:
      look_at_snapshot(bytes);
      break;
    case 2:
      look_at_access(bytes);
      break;
    default:
      (void)decode_schema(bytes);
  }
  return 0;
}
