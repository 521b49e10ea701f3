// A position is the values' ordered forms; 0xFF behind them stands after all that begins so.
#include "core/formats/cassandra/bound.h"

#include "core/data/keys.h"
#include "core/data/mutation.h"
#include "core/data/value.h"

namespace ringlet::cassandra {

Result<Bound> bound_at(const Table& table, BytesView position) {
  Bound bound;
  ByteReader in(position);
  for (const Column& column : table.clustering) {
    if (in.done() || in.rest() == kPositionEnd) break;
    TRY(Bytes value, read_ordered(*column.type, column.descending, in));
    bound.values.push_back(std::move(value));
  }
  bound.after = in.rest() == kPositionEnd;
  if (in.bad() || (!in.done() && !bound.after)) return fail(Errc::corrupt, "a range bound is malformed");
  return bound;
}

Bytes position_of(const Table& table, const Bound& bound) {
  const std::vector<BytesView> values(bound.values.begin(), bound.values.end());
  return make_position(table, values) + (bound.after ? kPositionEnd : "");
}

}  // namespace ringlet::cassandra
