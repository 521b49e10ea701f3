// The encoding of horizons, and which rows are below one.
#include "core/data/horizons.h"

#include "core/base/checksum.h"
#include "core/data/timestamps.h"

namespace ringlet {

void encode_horizons(const HorizonMap& horizons, ByteWriter& out) {
  out.unsigned_vint(horizons.size());
  for (const auto& [table, horizon] : horizons) {
    out.bytes(table.bytes());
    out.signed_vint(horizon.raw);
  }
}

Result<HorizonMap> decode_horizons(ByteReader& in) {
  HorizonMap horizons;
  for (uint64_t left = in.unsigned_vint(); left > 0 && !in.bad(); --left) {
    const BytesView id = in.bytes(sizeof(TableId));
    const Timestamp horizon{in.signed_vint()};
    if (in.bad()) break;
    const TableId table = uuid_from_bytes(id);
    if (horizon == kNoTimestamp || (!horizons.empty() && table <= horizons.rbegin()->first))
      return fail(Errc::corrupt, "a list of retention horizons is malformed");
    horizons.emplace_hint(horizons.end(), table, horizon);
  }
  if (in.bad()) return fail(Errc::corrupt, "a list of retention horizons is truncated");
  return horizons;
}

Horizons::Horizons(HorizonMap by_table) : by_table_(std::move(by_table)) {
  ByteWriter out(encoded_);
  encode_horizons(by_table_, out);
  if (!by_table_.empty()) digest_ = hash64(encoded_) | 1;
}

bool is_below_horizon(BytesView row, Timestamp horizon) {
  return RowReader(row).liveness().at < horizon && newest_timestamp_of_row(row) < horizon;
}

static bool has_values(BytesView row) {
  RowReader reader(row);
  for (CellView cell; reader.next(cell);)
    if (cell.kind != CellKind::tombstone) return true;
  return !reader.liveness().none();
}

void remove_values_below(Mutation& mutation, Timestamp horizon) {
  if (horizon == kNoTimestamp) return;
  const auto is_gone = [horizon](BytesView row) { return is_below_horizon(row, horizon) && has_values(row); };
  std::erase_if(mutation.rows, [&](const RowWrite& write) { return is_gone(write.row); });
  if (mutation.rows.empty() && !mutation.static_row.empty() && is_gone(mutation.static_row))
    mutation.static_row.clear();
}

}  // namespace ringlet
