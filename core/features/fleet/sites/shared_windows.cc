// The block's statements are not authorized yet, so only valid values in the site's own partitions are looked at.
#include "core/features/fleet/sites/shared_windows.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "core/catalog/catalog.h"
#include "core/catalog/sites/site_access.h"
#include "core/data/identifier.h"
#include "core/data/value.h"
#include "core/features/fleet/sites/site_list.h"
#include "core/features/rollup/rollup_numbers.h"
#include "core/features/rollup/rollup_tally.h"
#include "core/node/node.h"
#include "core/node/own_tables.h"
#include "core/query/prepared.h"
#include "core/series/description.h"
#include "core/storage/shard/shard.h"

namespace ringlet::fleet {
namespace {

constexpr int64_t kLongestWindowMicros = int64_t{86400} * 1'000'000,
                  kClocksApartMicros = kSiteAheadSecondsMax * 1'000'000;

std::optional<Tally> tally_of_part(const WindowPart& part) {
  const auto cell = part.cells.find(series::kTallyColumn);
  if (cell == part.cells.end()) return std::nullopt;
  auto tally = decode_tally(cell->second);
  if (!tally || tally->rows.span == 0) return std::nullopt;
  return *std::move(tally);
}

Counted counted_together(const Counted& earlier, Counted later) {
  if (earlier.count == 0 || later.count == 0) return later.count == 0 ? earlier : later;
  later.count += earlier.count;
  later.weight += earlier.weight;
  later.digest ^= earlier.digest;
  later.span = later.newest - static_cast<uint64_t>(earlier.oldest()) + 1;
  return later;
}

Bytes sum_of_cells(const TypedValue& a, const TypedValue& b) {
  if (!a.exact() || !b.exact()) return TypedValue::of(a.approximate() + b.approximate()).as(*a.type).value_or("");
  const Result<Decimal> sum = add(*a.exact(), *b.exact());
  return sum ? TypedValue::of(*sum).as(*a.type).value_or("") : "";
}

// One block of a site whose box was replaced. On shard 0.
class WindowMerge {
 public:
  WindowMerge(Node& node, const Call& call, TableRef table, Timestamp joined)
      : node_(node),
        client_{.identity = call.client.identity},
        context_{.clock = node.env().clock, .deadline = call.context.deadline},
        table_(std::move(table)),
        joined_(joined) {}

  Task<Status> run(WriteBlock& block) {
    for (auto& batch : block.batches)
      for (WriteBlock::Statement& statement : batch) {
        CO_TRY_STATUS(context_.check());
        if (!markers_.contains(statement.id)) co_await learn_markers(statement.id);
        const std::vector<const Column*>& columns = markers_[statement.id];
        if (columns.size() != statement.values.size()) continue;
        WindowPart sent;
        for (size_t i = 0; i < columns.size(); ++i)
          if (const BoundValue& value = statement.values[i]; columns[i] != nullptr &&
                                                             value.kind == BoundValue::Kind::bytes &&
                                                             validate(*columns[i]->type, value.bytes))
            sent.cells[columns[i]->name] = value.bytes;
        CO_TRY(std::optional<WindowPart> whole, co_await with_earlier_part(sent));
        for (size_t i = 0; whole && i < columns.size(); ++i) {
          if (columns[i] == nullptr || whole->cells[columns[i]->name] == sent.cells[columns[i]->name]) continue;
          const Bytes& cell = block.numbers.emplace_back(whole->cells[columns[i]->name]);
          statement.values[i] = {cell.empty() ? BoundValue::Kind::null : BoundValue::Kind::bytes, cell};
        }
      }
    co_return Status{};
  }

 private:
  // A statement that the node has forgotten, or that the site may not run, fails later in the usual way.
  Task<void> learn_markers(BytesView id) {
    std::vector<const Column*>& columns = markers_[id];
    const PreparedTexts::Text* const known = node_.prepared_texts().find(Bytes(id));
    if (known == nullptr) co_return;
    const std::string text = known->text;
    const auto result = co_await node_.processor(ShardId{0}).prepare(text, std::nullopt, client_, context_);
    if (const auto* const prepared = result ? std::get_if<PreparedResult>(&result->body) : nullptr)
      for (const ResultColumn& marker : prepared->binds)
        columns.push_back(
            marker.keyspace == table_->keyspace && marker.table == table_->name ? table_->find(marker.name) : nullptr);
  }

  // Returns no cells for a key that is incomplete or another site's.
  Task<Result<WindowPart>> read_window(const WindowPart& sent, Bytes& name) {
    std::string selected, where;
    std::vector<Bytes> key;
    for (const Column* column : table_->star()) {
      if (column->kind > ColumnKind::clustering) continue;
      if (!sent.cells.contains(column->name)) co_return WindowPart{};
      where += (where.empty() ? " WHERE " : " AND ") + quote_if_needed(column->name) + " = ?";
      ByteWriter(name).sized_bytes(key.emplace_back(sent.cells.at(column->name)));
    }
    if (key.front() != client_.identity.site->name) co_return WindowPart{};
    for (const Column& column : table_->regulars)
      selected += (selected.empty() ? "SELECT " : ", ") + quote_if_needed(column.name);
    selected += " FROM " + quote_if_needed(table_->keyspace) + "." + quote_if_needed(table_->name) + where;
    CO_TRY(const std::vector<Bytes> cells, co_await run_as_node(node_, std::move(selected), std::move(key)));
    WindowPart stored;
    for (size_t i = 0; i < std::min(cells.size(), table_->regulars.size()); ++i)
      if (!cells[i].empty()) stored.cells[table_->regulars[i].name] = cells[i];
    co_return stored;
  }

  Task<Result<std::optional<WindowPart>>> with_earlier_part(const WindowPart& sent) {
    const std::optional<Tally> tally = tally_of_part(sent);
    if (!tally || tally->rows.oldest() > joined_.raw + kLongestWindowMicros + kClocksApartMicros)
      co_return std::nullopt;
    std::vector<Bytes> row{Bytes(table_->id.bytes()) + std::to_string(joined_.raw)};
    CO_TRY(const WindowPart stored, co_await read_window(sent, row.front()));
    const std::optional<Tally> before = tally_of_part(stored);
    if (!before || before->rows.oldest() >= tally->rows.oldest()) co_return std::nullopt;
    if (!node_.catalog().schema()->table(kFleetKeyspace, "windows"))
      CO_TRY_STATUS(co_await run_as_node(
          node_, "CREATE TABLE IF NOT EXISTS ringlet_fleet.windows (name blob PRIMARY KEY, record blob)"));
    CO_TRY(const auto kept,
           co_await run_as_node(node_, "SELECT record FROM ringlet_fleet.windows WHERE name = ?", row));
    if (!kept.empty())
      co_return add_window_parts(*table_, from_bytes<WindowPart>(kept.front()).value_or(WindowPart{}), sent);
    std::optional<WindowPart> whole = add_window_parts(*table_, stored, sent);
    if (!whole || before->rows.oldest() > joined_.raw) co_return std::nullopt;
    row.push_back(to_bytes(stored));
    CO_TRY_STATUS(co_await replace_own_row(node_, record_row("ringlet_fleet.windows"), row));
    co_return whole;
  }

  Node& node_;
  ClientState client_;
  const RequestContext context_;
  const TableRef table_;
  const Timestamp joined_;
  std::map<BytesView, std::vector<const Column*>> markers_;  // by statement; null for a marker that is no column
};

}  // namespace

void fields_of(Fields& f, WindowPart& part) {
  f.version(1);
  f(part.cells);
}

std::optional<WindowPart> add_window_parts(const Table& table, const WindowPart& earlier, WindowPart later) {
  const std::optional<Tally> first = tally_of_part(earlier), second = tally_of_part(later);
  // Equal digests are the same samples, written again.
  if (!first || !second || static_cast<int64_t>(first->rows.newest) >= second->rows.oldest() ||
      first->rows.digest == second->rows.digest)
    return std::nullopt;
  for (auto& [name, cell] : later.cells) {
    const Column* const column = table.find(name);
    const auto old = earlier.cells.find(name);
    if (column == nullptr || old == earlier.cells.end() || cell.empty() || !validate(*column->type, old->second))
      continue;
    const TypedValue a{column->type.get(), old->second}, b{column->type.get(), cell};
    const size_t end = std::min(name.rfind('_'), name.size());
    const std::string field = name.substr(0, end), aggregate = name.substr(end, 4);
    if ((aggregate == "_min" && a.is_below(b)) || (aggregate == "_max" && b.is_below(a))) cell = a.bytes;
    if (!series::holds_numbers(*column->type)) continue;
    if (aggregate == "_sum" || name == series::kSamplesColumn) cell = sum_of_cells(a, b);
    const auto of_a = static_cast<double>(first->of(field).weight),
               of_b = static_cast<double>(second->of(field).weight);
    if (aggregate == "_avg" && of_a + of_b > 0)
      cell = TypedValue::of((a.approximate() * of_a + b.approximate() * of_b) / (of_a + of_b)).as(*a.type).value_or("");
  }
  Tally both{counted_together(first->rows, second->rows), {}};
  for (const Tally* tally : {&*first, &*second})
    for (const auto& column : tally->columns)
      both.columns[column.first] = counted_together(first->of(column.first), second->of(column.first));
  later.cells[series::kTallyColumn] = encode_tally(both);
  return later;
}

Task<Status> merge_shared_windows(Node& node, const Call& call, WriteBlock& block) {
  const SchemaRef schema = node.shards()[call.shard].schema;
  const auto& login = call.client.identity.site;
  const TableRef table = login && block.table ? schema->table(block.table->first, block.table->second) : nullptr;
  if (!table || table->find(series::kTallyColumn) == nullptr ||
      !authorize_site(*schema, *login, {.action = SiteRequest::Action::write_table, .table = table.get()}))
    co_return Status{};
  const SiteTimes times = times_of(*site_of(*schema, *login));
  if (times.replaced.raw == 0) co_return Status{};
  WindowMerge merge(node, call, table, times.replaced);
  Executor& caller = *Executor::current();
  co_await node.env().shards.front()->hop();
  const Status merged = co_await merge.run(block);
  co_await caller.hop();
  if (!merged)
    co_return fail(Errc::overloaded,
                   "the hub cannot read the windows of the site's previous box: " + merged.error().detail);
  co_return Status{};
}

}  // namespace ringlet::fleet
