// Positions of rows: the half of keys.h that needs the order of values.
#include "core/base/must.h"
#include "core/data/keys.h"
#include "core/data/row_position.h"
#include "core/data/value.h"

namespace ringlet {

Bytes make_position(const Table& table, const std::vector<BytesView>& components) {
  Bytes position;
  append_position(table, components, position);
  return position;
}

void append_position(const Table& table, const std::vector<BytesView>& components, Bytes& out) {
  MUST(components.size() <= table.clustering.size());
  for (size_t i = 0; i < components.size(); ++i)
    append_ordered(*table.clustering[i].type, components[i], table.clustering[i].descending, out);
}

bool is_empty_component(BytesView position) { return position.size() == 1; }

static constexpr char kNoMoreComponents = 0;  // components begin with 1 or 2, or their complements (value_ordered.cc)

void end_row_position(const Table& table, size_t components, Bytes& position) {
  MUST(components == table.clustering.size() || table.is_compact);
  if (components < table.clustering.size()) position.push_back(kNoMoreComponents);
}

// The clustering as written is each component's bytes, sized, in order.
Bytes clustering_as_written(const Table& table, const std::vector<BytesView>& components) {
  MUST(components.size() <= table.clustering.size());
  Bytes as_written;
  bool differs = false;
  for (size_t i = 0; i < components.size(); ++i) differs |= !round_trips(*table.clustering[i].type, components[i]);
  if (!differs) return as_written;
  for (const BytesView component : components) ByteWriter{as_written}.sized_bytes(component);
  return as_written;
}

Result<std::vector<Bytes>> split_position(const Table& table, BytesView position, BytesView as_written) {
  std::vector<Bytes> components;
  TRY_STATUS(split_position(table, position, as_written, components));
  return components;
}

Status split_position(const Table& table, BytesView position, BytesView as_written, std::vector<Bytes>& out) {
  out.clear();
  ByteReader in{as_written.empty() ? position : as_written};
  for (const Column& column : table.clustering) {
    if (in.done()) break;
    if (as_written.empty()) {
      if (in.left() == 1 && position.back() == kNoMoreComponents) return {};
      TRY(Bytes component, read_ordered(*column.type, column.descending, in));
      out.push_back(std::move(component));
    } else {
      out.emplace_back(in.sized_bytes());
    }
  }
  if (in.bad() || !in.done())
    return fail(Errc::corrupt, "key: the clustering of " + table.keyspace + "." + table.name + " is malformed");
  return {};
}

}  // namespace ringlet
