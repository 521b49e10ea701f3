// The live cells of a site's table k.t with their timestamps and expiry, for comparing the two ends of an uplink.
#pragma once

#include <map>
#include <string>

#include "core/query/live_rows.h"
#include "tests/sim/site.h"

namespace ringlet::sim::live_cells {

struct Live {
  int64_t at = 0, expires = 0;
  Bytes value;
};
using Content = std::map<Bytes, Live>;  // by partition, row, column and path

inline void add_row(const Bytes& place, BytesView row, Seconds now, Content& content) {
  RowReader reader(row);
  const auto outlives = [now](Seconds expires) { return expires.raw > now.raw + 5; };
  const Liveness& live = reader.liveness();
  if (!live.none() && outlives(live.expires)) content[place + "lives"] = {live.at.raw, live.expires.raw, ""};
  for (CellView cell; reader.next(cell);)
    if (cell.live_at(now) && outlives(cell.local))
      content[place + std::to_string(cell.column.raw) + "/" + Bytes(cell.path)] = {cell.at.raw, cell.local.raw,
                                                                                   Bytes(cell.value)};
}

inline Task<Content> content_of(Site& site) {
  Executor& caller = *Executor::current();
  co_await site.world.shards.front()->hop();
  const TableRef table = site.node.node().catalog().schema()->table("k", "t");
  const RequestContext context{site.world.clock};
  const ReadRange everything;
  const auto read =
      co_await site.node.node().coordinator(ShardId{0}).read(*table, everything, 1, Consistency::one, 3, context);
  require_ok(read ? Status{} : fail(read.error()));
  const Seconds now = site.node.now();
  LiveRows rows((*read)->stream(), now, false);
  Content content;
  for (LiveItem item;;) {
    const auto step = rows.next(item);
    require_ok(step ? Status{} : fail(step.error()));
    if (*step == Step::end) break;
    if (*step == Step::blocked) {
      require_ok(co_await (*read)->stream().load(context));
    } else if (item.kind == LiveItem::Kind::row || item.kind == LiveItem::Kind::static_row) {
      const bool is_static = item.kind == LiveItem::Kind::static_row;
      add_row(Bytes(item.prefix) + (is_static ? "static" : Bytes(item.position)), item.row, now, content);
    }
  }
  co_await (*read)->close();
  co_await caller.hop();
  co_return content;
}

// Where they differ; "": nowhere.
inline std::string difference(const Content& here, const Content& there) {
  for (const auto& [place, live] : here) {
    const auto found = there.find(place);
    if (found == there.end()) return "missing there: " + to_hex(place) + " written at " + std::to_string(live.at);
    const Live& other = found->second;
    if (live.at != other.at || live.value != other.value || std::abs(live.expires - other.expires) > 2)
      return "different: " + to_hex(place) + " " + std::to_string(live.at) + " " + std::to_string(other.at);
  }
  for (const auto& [place, live] : there)
    if (!here.contains(place)) return "only there: " + to_hex(place) + " written at " + std::to_string(live.at);
  return "";
}

}  // namespace ringlet::sim::live_cells
