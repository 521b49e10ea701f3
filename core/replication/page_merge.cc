// Every page is brought into one form first: its own deletions applied, cut off at the common end, closed there. Pages that are the
// same bytes then need no second look, and that is nearly all of them.
#include "core/replication/page_merge.h"

#include <algorithm>
#include <map>

#include "core/base/planted.h"
#include "core/data/keys.h"
#include "core/data/reconcile.h"
#include "core/storage/stream/merge_stream.h"

namespace ringlet {
namespace {

using End = std::optional<ReadPosition>;

bool is_before(const ReadPosition& a, const ReadPosition& b, bool reversed) {
  if (a.prefix != b.prefix) return a.prefix < b.prefix;
  if (!a.row || !b.row) return a.row.has_value() && !b.row;
  return reversed ? *a.row > *b.row : *a.row < *b.row;
}

End first_end(std::span<const ReplicaPage> pages, bool reversed) {
  End first;
  for (const ReplicaPage& page : pages)
    if (page.end && (!first || is_before(*page.end, *first, reversed))) first = page.end;
  return first;
}

bool is_behind(const Fragment& fragment, const ReadPosition& end, bool reversed) {
  if (fragment.prefix != end.prefix) return fragment.prefix > end.prefix;
  if (!end.row || (fragment.kind != Fragment::Kind::row && fragment.kind != Fragment::Kind::marker)) return false;
  if (!reversed) return fragment.position > *end.row;
  return fragment.position < *end.row || (fragment.kind == Fragment::Kind::marker && fragment.position == *end.row);
}

// The deletion that is open where a page ends is closed there, and opened again by the next page.
void close_at(const ReadPosition& end, const Deletion& open, bool reversed, FragmentPage& out) {
  const Bytes position = reversed ? *end.row : *end.row + kPositionEnd;
  Fragment closing{.kind = Fragment::Kind::marker, .position = position};
  (reversed ? closing.after : closing.before) = open;
  out.add(closing);
}

FragmentPage up_to(const End& end, std::unique_ptr<FragmentStream> stream, bool reversed) {
  FragmentPage out;
  Deletion open;
  Bytes prefix;
  for (Fragment fragment;;) {
    const auto step = stream->next(fragment);
    MUST(step.has_value());                // pages were checked when they came
    if (*step == Step::blocked) continue;  // a merge that would let others have their turn; pages never wait
    if (*step == Step::end || (end && is_behind(fragment, *end, reversed))) break;
    if (fragment.kind == Fragment::Kind::partition) {
      open = {};
      prefix = fragment.prefix;
    }
    if (fragment.kind == Fragment::Kind::marker) open = reversed ? fragment.before : fragment.after;
    out.add(fragment);
  }
  if (PLANTED(open_deletion_lost_at_page_end)) return out;
  if (end && end->row && !open.none() && prefix == end->prefix) close_at(*end, open, reversed, out);
  return out;
}

// --- what a replica lacks --------------------------------------------------------------------------------------------

struct Pieces {  // views of a page
  Deletion deletion;
  BytesView static_row;
  std::map<BytesView, BytesView> rows;
  std::vector<RangeWrite> ranges;
};

// Between two markers that follow each other holds what the lower one says is `after` it.
std::vector<RangeWrite> ranges_between(std::vector<std::pair<Bytes, Deletion>> markers, bool reversed) {
  if (reversed) std::ranges::reverse(markers);
  std::vector<RangeWrite> ranges;
  for (size_t i = 0; i + 1 < markers.size(); ++i)
    if (!markers[i].second.none()) ranges.push_back({markers[i].first, markers[i + 1].first, markers[i].second});
  return ranges;
}

std::map<Bytes, Pieces> pieces_of(const FragmentPage& page, bool reversed) {
  std::map<Bytes, Pieces> all;
  std::vector<std::pair<Bytes, Deletion>> markers;
  Pieces* partition = nullptr;
  const auto end_partition = [&] {
    if (partition != nullptr) partition->ranges = ranges_between(std::exchange(markers, {}), reversed);
  };
  PageReader reader(page);
  for (Fragment fragment; !reader.at_end();) {
    reader.next(fragment);
    switch (fragment.kind) {
      case Fragment::Kind::partition:
        end_partition();
        partition = &all[Bytes(fragment.prefix)];
        partition->deletion = fragment.deletion;
        break;
      case Fragment::Kind::static_row:
        partition->static_row = fragment.row;
        break;
      case Fragment::Kind::row:
        partition->rows.emplace(fragment.position, fragment.row);
        break;
      case Fragment::Kind::marker:
        markers.emplace_back(fragment.position, fragment.after);
        break;
    }
  }
  end_partition();
  return all;
}

bool same(const RangeWrite& a, const RangeWrite& b) {
  return a.start == b.start && a.end == b.end && a.deletion == b.deletion;
}

Bytes without_first_column(BytesView row) {
  CellView first;
  RowReader(row).next(first);
  const HiddenColumn hidden{first.column, Timestamp{INT64_MAX}};
  Bytes rest;
  return hide_columns(row, {&hidden, 1}, rest) ? rest : Bytes(row);
}

// A merge writes the shortest encoding of a row, and a longer one of the same row needs no repair. A large row is not worth another copy.
bool is_same_row(BytesView merged, BytesView own) {
  if (own.size() <= merged.size() || own.size() >= kLargeRowBytes) return merged == own;
  const BytesView twice[] = {own, own};
  Bytes shortest;
  merge_rows(twice, shortest);
  return merged == shortest;
}

// Rows go whole: half of what one write wrote must never be all that a replica has.
Mutation difference(const Pieces& wanted, const Pieces& there) {
  Mutation mutation;
  if (newer(there.deletion, wanted.deletion) != there.deletion) mutation.partition_deletion = wanted.deletion;
  if (!is_same_row(wanted.static_row, there.static_row)) mutation.static_row = wanted.static_row;
  for (const RangeWrite& range : wanted.ranges)
    if (std::ranges::none_of(there.ranges, [&](const RangeWrite& r) { return same(r, range); }))
      mutation.ranges.push_back(range);
  for (const auto& [position, row] : wanted.rows) {
    const auto found = there.rows.find(position);
    if (found != there.rows.end() && is_same_row(row, found->second)) continue;
    mutation.rows.push_back({Bytes(position), PLANTED(half_a_row_repaired) ? without_first_column(row) : Bytes(row)});
  }
  return mutation;
}

std::vector<Mutation> missing(const std::map<Bytes, Pieces>& wanted, const FragmentPage& page, const TableId& table,
                              bool reversed) {
  const std::map<Bytes, Pieces> there = pieces_of(page, reversed);
  const Pieces nothing;
  std::vector<Mutation> mutations;
  for (const auto& [prefix, pieces] : wanted) {
    const auto found = there.find(prefix);
    Mutation mutation = difference(pieces, found == there.end() ? nothing : found->second);
    if (mutation.empty()) continue;
    auto key = read_partition_prefix(prefix);
    MUST(key.has_value());
    mutation.table = table;
    mutation.token = key->token;
    mutation.partition_key = std::move(key->partition_key);
    mutations.push_back(std::move(mutation));
  }
  return mutations;
}

std::unique_ptr<FragmentStream> applied(const ReplicaPage& page, bool reversed) {
  return apply_own_deletions(std::make_unique<PageStream>(page.fragments), reversed);
}

}  // namespace

std::vector<Mutation> writes_of(const FragmentPage& merged, const TableId& table) {
  return missing(pieces_of(merged, false), FragmentPage(), table, false);
}

bool may_hide_rows(const FragmentPage& page) {
  PageReader reader(page);
  for (Fragment fragment; !reader.at_end();) {
    reader.next(fragment);
    if (fragment.kind == Fragment::Kind::marker) return true;
    if (fragment.kind == Fragment::Kind::partition ? !fragment.deletion.none() : fragment.row.empty()) return true;
  }
  return false;
}

MergedPage merge_pages(std::vector<ReplicaPage> pages, const TableId& table, bool reversed) {
  MergedPage merged;
  merged.page.end = first_end(pages, reversed);
  merged.lacking.resize(pages.size());
  if (pages.size() == 1) {
    ReplicaPage& only = pages.front();
    merged.page.fragments = only.end || may_hide_rows(only.fragments)
                                ? up_to(only.end, applied(only, reversed), reversed)
                                : std::move(only.fragments);
    return merged;
  }
  std::vector<std::unique_ptr<FragmentStream>> streams;
  for (const ReplicaPage& page : pages) streams.push_back(std::make_unique<PageStream>(page.fragments));
  merged.page.fragments = up_to(merged.page.end, merge_streams(std::move(streams), reversed), reversed);
  std::optional<std::map<Bytes, Pieces>> wanted;
  for (size_t i = 0; i < pages.size(); ++i) {
    const FragmentPage own = up_to(merged.page.end, applied(pages[i], reversed), reversed);
    (void)std::exchange(pages[i], {});
    if (own == merged.page.fragments) continue;
    if (!wanted) wanted = pieces_of(merged.page.fragments, reversed);
    merged.lacking[i] = missing(*wanted, own, table, reversed);
  }
  return merged;
}

}  // namespace ringlet
