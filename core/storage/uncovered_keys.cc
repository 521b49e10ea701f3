// Each file and memtable is read by itself, so another corrupt file does not hide the keys of the intact ones.
#include "core/storage/uncovered_keys.h"

#include <map>

#include "core/data/keys.h"
#include "core/data/value.h"

namespace ringlet {
namespace {

constexpr size_t kKeysNamedMax = 1000, kKeysTextBytesMax = 48U << 10, kLiteralBytesMax = 200;

struct Uncovered {
  struct Rows {
    Bytes first, last;  // positions; empty: any row of the partition
  };
  std::map<Bytes, Rows> partitions;  // by prefix
  bool has_more = false;
};

Bytes prefix_of(const Bytes& key) { return key.substr(0, partition_prefix_bytes(key)); }

// Returns whether the rest of the fragment's partition is of interest.
bool note_fragment(const Fragment& fragment, const SalvageGap& gap, Uncovered& found) {
  const bool is_row = fragment.kind == Fragment::Kind::row;
  if (!is_row && fragment.kind != Fragment::Kind::static_row) return true;
  Bytes key(fragment.prefix);
  key += static_cast<char>(is_row ? KeyTag::rows : KeyTag::static_row);
  if (is_row) key.append(fragment.position).push_back('\x01');
  if (key <= gap.after) return true;
  if (!gap.before.empty() && key >= gap.before) return false;
  const bool is_partial = is_row && (gap.after.starts_with(fragment.prefix) || gap.before.starts_with(fragment.prefix));
  const Bytes position(is_partial ? fragment.position : BytesView());
  Uncovered::Rows& rows = found.partitions.try_emplace(Bytes(fragment.prefix), position, position).first->second;
  rows.first = std::min(rows.first, position);
  rows.last = std::max(rows.last, position);
  return is_partial;
}

// A memtable's stream is never blocked, so this does not suspend while it reads one.
Task<Status> collect(FragmentStream& stream, const SalvageGap& gap, const Clock& clock, Uncovered& found) {
  const RequestContext context{clock};
  for (Fragment fragment;;) {
    CO_TRY(const Step step, stream.next(fragment));
    if (step == Step::end) co_return Status{};
    if (step == Step::blocked) {
      CO_TRY_STATUS(co_await stream.load(context));
      continue;
    }
    if (found.partitions.size() >= kKeysNamedMax && !found.partitions.contains(Bytes(fragment.prefix))) {
      found.has_more = true;
      co_return Status{};
    }
    if (!note_fragment(fragment, gap, found)) stream.skip_partition();
  }
}

template <class Components>
std::string key_literal(const std::vector<Column>& columns, const Components& components) {
  std::string text;
  for (size_t i = 0; i < std::min(columns.size(), components.size()); ++i) {
    const bool is_long = components[i].size() > kLiteralBytesMax;
    text += (i == 0 ? "" : ", ") + (is_long ? "..." : to_literal(*columns[i].type, components[i]));
  }
  return columns.size() > 1 ? "(" + text + ")" : text;
}

std::string partition_text(const Table& table, BytesView prefix, const Uncovered::Rows& rows) {
  const auto partition = read_partition_prefix(prefix);
  if (!partition) return "...";
  std::string text = key_literal(table.partition_key, split_partition_key(table, partition->partition_key));
  if (!table.has_clustering() || rows.first.empty()) return text;
  const auto first = split_position(table, rows.first, {}), last = split_position(table, rows.last, {});
  if (!first || !last) return text;
  return text + " [rows " + key_literal(table.clustering, *first) + " to " + key_literal(table.clustering, *last) + "]";
}

std::string keys_text(const Table& table, const Uncovered& found) {
  std::string text;
  bool has_more = found.has_more;
  for (const auto& [prefix, rows] : found.partitions) {
    has_more = has_more || text.size() > kKeysTextBytesMax;
    if (text.size() <= kKeysTextBytesMax) text += (text.empty() ? "" : ", ") + partition_text(table, prefix, rows);
  }
  if (text.empty()) return {};
  return "; the partition keys where deleted rows may be back: " + text +
         (has_more ? ", and others at those tokens" : "");
}

}  // namespace

Task<UncoveredKeys> find_uncovered_keys(ShardStore& shard, StoreRef store, std::vector<SalvageGap> gaps) {
  if (shard.repaired && shard.repaired->contains(store->table->id)) co_return UncoveredKeys{};
  Uncovered found;
  for (const SalvageGap& gap : gaps) {
    const ReadRange range{.first_prefix = prefix_of(gap.after),
                          .last_prefix = gap.before.empty() ? Bytes() : prefix_of(gap.before) + '\xFF'};
    // Memtables and files are taken together, so that a flush cannot move rows from the one to the other in between.
    std::vector<std::shared_ptr<Memtable>> memtables = store->frozen;
    memtables.push_back(store->active);
    const auto files = store->files;
    for (const auto& memtable : memtables)
      if (const auto rows = memtable->stream(range, Sequence{UINT64_MAX}))
        if (!co_await collect(*rows, gap, shard.env.clock, found)) found.has_more = true;
    for (const auto& file : *files) {
      const auto rows = file->stream(range);
      if (!co_await collect(*rows, gap, shard.env.clock, found)) found.has_more = true;
    }
  }
  if (found.partitions.empty() && !found.has_more) co_return UncoveredKeys{};
  co_return UncoveredKeys{uncovered_tokens(gaps), keys_text(*store->table, found)};
}

}  // namespace ringlet
