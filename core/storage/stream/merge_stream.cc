// Merges the heads of its sources by scanning them: sources are few. next() may yield `blocked` after many hidden
// rows, too, so that other work of the shard gets its turn.
#include "core/storage/stream/merge_stream.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/planted.h"
#include "core/data/reconcile.h"
#include "core/env/executor.h"
#include "core/storage/stream/row_list_merge.h"
#include "core/storage/stream/row_run.h"
#include "core/storage/stream/shortcut_stream.h"

namespace ringlet {
namespace {

// Sources that one load() loads: then the reader looks at its deadline, and lets others run.
constexpr size_t kLoadedAtOnce = 16;

// Hidden rows that one next() passes over before others get their turn: a deletion may hide a partition of millions of
// rows, and neither other reads nor the end of a merge wait for all of them.
constexpr size_t kHiddenAtOnce = 512;

// The tokens nearly always decide.
int compare_prefixes(BytesView a, BytesView b) {
  if (a.size() < 8 || b.size() < 8) return a.compare(b);
  const auto first = load_big<uint64_t>(a.data()), second = load_big<uint64_t>(b.data());
  if (first == second) return a.compare(b);
  return first < second ? -1 : 1;
}

struct Source {
  enum class State : uint8_t {
    wanting,  // its head was used: next() is due
    ready,    // `head` is its next fragment
    ended,
  };
  std::unique_ptr<FragmentStream> stream;
  Fragment head;
  Deletion open;  // after the last marker passed, in the direction of reading
  State state = State::wanting;
  bool blocked = false;
  bool is_passed = false;    // by pass_rows(): `head` is out of date
  bool is_aside = false;     // `head` is a large row without its cells
  bool is_recalled = false;  // the next fragment is that row, and goes into the row that is being joined
};

// Two steps: which sources hold the next partition (prefixes are compared once a partition), then the union of their
// fragments by position. Sources are few (memtables and sorted runs) and most partitions are in few of them: both steps
// scan, which needs no order kept between steps.
class MergeStream final : public ShortcutStream {
 public:
  MergeStream(std::vector<std::unique_ptr<FragmentStream>> streams, bool reversed) : reversed_(reversed) {
    sources_.reserve(streams.size());
    for (auto& stream : streams) sources_.push_back(Source{.stream = std::move(stream)});
    inside_.reserve(sources_.size());
    at_least_.reserve(sources_.size());
    rows_.reserve(sources_.size());
  }

  Result<Step> next(Fragment& out) override {
    if (has_yielded_large_) [[unlikely]]
      return free_large_row();
    for (size_t hidden = 0; hidden < kHiddenAtOnce; ++hidden) {
      TRY(const bool ready, advance_sources());
      if (!ready) return Step::blocked;
      if (large_) [[unlikely]]
        return end_large_join(out) ? Step::fragment : free_large_row();
      if (inside_.empty()) return begin_partition(out);
      if (yield_least(out)) return Step::fragment;
    }
    resting_ = true;
    return Step::blocked;
  }

  Task<Status> load(const RequestContext& context) override {
    Executor* const here = Executor::current();
    if (std::exchange(resting_, false) && here != nullptr) co_await here->yield_if_due();
    size_t loaded = 0;
    for (Source& source : sources_) {
      if (!source.blocked) continue;
      if (++loaded > kLoadedAtOnce) break;
      CO_TRY_STATUS(co_await source.stream->load(context));
      CO_TRY_STATUS(advance(source));  // at once: the source may not need what it has loaded any longer than this
    }
    co_return Status{};
  }

  void skip_partition() override {
    if (large_) [[unlikely]]
      free_large_row();
    for (Source* source : inside_) {
      source->is_aside = source->is_recalled = false;
      // A head of another partition was read already: that source is past this one.
      if (source->state == Source::State::ready && source->head.kind == Fragment::Kind::partition) continue;
      if (source->state == Source::State::ended) continue;
      source->stream->skip_partition();
      use(*source);
    }
    inside_.clear();
  }

  void offer_runs() override {
    for (Source& source : sources_)
      if (source.stream) source.stream->offer_runs();
  }

  // The run comes from the source of the last row, and ends before the head of every other source.
  bool take_run(const RunRequest& request, RowRun& run) override {
    if (at_least_.size() != 1 || has_yielded_large_) return false;
    RunRequest narrowed = request;
    narrowed.covered = std::max({request.covered, partition_deletion_.at, open_.at});
    for (const Source* source : inside_) {
      if (source == at_least_.front()) continue;
      const BytesView head = source->head.position;
      if (!narrowed.limit || (reversed_ ? head > *narrowed.limit : head < *narrowed.limit)) narrowed.limit = head;
    }
    return at_least_.front()->stream->take_run(narrowed, run);
  }

  // Every source stands at the beginning of a partition. One that lists nothing ends the list at its token, if that is known.
  Result<RowList> list_rows(PartitionRows kind) override {
    if (!listing_) {
      listing_ = std::make_unique<Listing>();
      for (const Source& source : sources_)
        listing_->streams.push_back(source.stream ? ShortcutStream::of(*source.stream) : nullptr);
    }
    listing_->lists.clear();
    listing_->listed.clear();
    uint64_t end = UINT64_MAX;
    // The sources that were read last come first: their lists often end before the others begin.
    for (const Source::State state : {Source::State::wanting, Source::State::ready})
      for (size_t i = 0; i < sources_.size(); ++i) {
        if (sources_[i].state != state) continue;
        TRY(end, add_list(i, kind, end));
      }
    return listing_->merge.merge(listing_->lists, end);
  }

  void pass_rows(size_t count) override {
    const std::span<const size_t> shares = listing_->merge.shares(count);
    for (size_t list = 0; list < shares.size(); ++list) {
      if (shares[list] == 0) continue;
      const size_t i = listing_->listed[list];
      listing_->streams[i]->pass_rows(shares[list]);
      sources_[i].is_passed = true;
      use(sources_[i]);
    }
    inside_.clear();
  }

 private:
  // Returns the token at which the merged list must end, which is at most `end`.
  Result<uint64_t> add_list(size_t i, PartitionRows kind, uint64_t end) {
    const Source& source = sources_[i];
    const bool has_token = !source.is_passed && source.head.prefix.size() >= sizeof end;
    const uint64_t first = has_token ? load_big<uint64_t>(source.head.prefix.data()) : 0;
    if (first >= end) return end;
    if (listing_->streams[i] == nullptr || listing_->lists.size() == RowListMerge::kListsMax ||
        !(source.is_passed || source.head.deletion.none()))
      return first;
    TRY(const RowList rows, listing_->streams[i]->list_rows(kind));
    if (rows.empty()) return first;
    listing_->lists.push_back(rows);
    listing_->listed.push_back(i);
    return std::min(end - 1, rows.back().token) + 1;
  }

  // Fills the heads that were used. False: some source is blocked.
  Result<bool> advance_sources() {
    if (!wanting_) return true;
    bool ready = true;
    for (Source& source : sources_) {
      if (source.state != Source::State::wanting) continue;
      if (!source.blocked) TRY_STATUS(advance(source));
      ready &= !source.blocked;
    }
    if (!ready) return false;
    wanting_ = false;
    std::erase_if(inside_, [](const Source* source) {
      return source->state == Source::State::ended || source->head.kind == Fragment::Kind::partition;
    });
    return true;
  }

  Status advance(Source& source) {
    source.is_passed = false;
    TRY(const Step step, source.stream->next(source.head));
    if (step == Step::fragment && (source.head.pins_large_row || source.is_recalled)) [[unlikely]]
      return take_large(source);
    if (step == Step::fragment) source.state = Source::State::ready;
    if (step == Step::end) end(source);
    source.blocked = step == Step::blocked;
    return {};
  }

  // --- large rows ---

  // Either the row's turn has come and the source moves on, or only its position is needed for now.
  Status take_large(Source& source) {
    source.blocked = false;
    if (std::exchange(source.is_recalled, false)) {
      MUST(large_ && source.head.kind == large_->kind && source.head.position == large_->position);
      add_version(source.head.row);
      return advance(source);
    }
    source.state = Source::State::ready;
    source.is_aside = source.stream->set_aside() && source.head.kind != Fragment::Kind::partition;
    if (source.is_aside) source.head.row = {};
    return {};
  }

  void begin_large_join() {
    const Fragment& first = at_least_.front()->head;
    large_ = std::make_unique<LargeJoin>(first.kind, Bytes(first.prefix), Bytes(first.position));
    merged_.clear();
    for (Source* source : at_least_) {
      source->is_recalled = std::exchange(source->is_aside, false);
      if (!source->is_recalled) add_version(source->head.row);
    }
  }

  void add_version(BytesView row) {
    if (!merged_.empty() && supersedes(merged_, row)) return;
    if (merged_.empty() || supersedes(row, merged_)) {
      if (row.size() > merged_.capacity()) Bytes().swap(merged_);  // before the larger buffer is allocated
      merged_ = row;
      return;
    }
    const Bytes earlier = std::exchange(merged_, {});
    const BytesView both[] = {earlier, row};
    merge_rows(both, merged_);
  }

  bool end_large_join(Fragment& out) {
    out = {.kind = large_->kind, .prefix = large_->prefix, .position = large_->position, .row = merged_};
    has_yielded_large_ = true;
    return apply_deletions(out);
  }

  Step free_large_row() {
    large_.reset();
    Bytes().swap(merged_);
    Bytes().swap(kept_);
    has_yielded_large_ = false;
    return Step::blocked;
  }

  // --- partitions and positions ---

  // Frees a source at its end: most files hold nothing of a partition, and need no memory while the others are read.
  static void end(Source& source) {
    source.state = Source::State::ended;
    source.stream.reset();
  }

  void use(Source& source) {
    source.state = Source::State::wanting;
    wanting_ = true;
  }

  Result<Step> begin_partition(Fragment& out) {
    const Source* first = nullptr;
    for (const Source& source : sources_) {
      if (source.state == Source::State::ended) continue;
      MUST(source.head.kind == Fragment::Kind::partition);
      if (first == nullptr || compare_prefixes(source.head.prefix, first->head.prefix) < 0) first = &source;
    }
    if (first == nullptr) return Step::end;
    out = first->head;
    for (Source& source : sources_) {
      if (source.state == Source::State::ended || compare_prefixes(source.head.prefix, out.prefix) != 0) continue;
      out.deletion = newer(out.deletion, source.head.deletion);
      source.open = {};
      inside_.push_back(&source);
    }
    for (Source* source : inside_) use(*source);
    partition_deletion_ = out.deletion;
    open_ = {};
    if (!out.deletion.none()) skip_hidden();
    return Step::fragment;
  }

  void skip_hidden() {
    std::erase_if(inside_, [this](Source* source) {
      if (!partition_deletion_.covers(source->stream->newest_timestamp())) return false;
      source->stream->skip_partition();
      return true;
    });
  }

  // Below zero: `a` comes before `b` in the direction of reading. Going forward a marker stands before the row at its
  // position, going backwards after it.
  int compare(const Fragment& a, const Fragment& b) const {
    if (a.kind == Fragment::Kind::static_row || b.kind == Fragment::Kind::static_row) {
      return (a.kind == Fragment::Kind::static_row ? 0 : 1) - (b.kind == Fragment::Kind::static_row ? 0 : 1);
    }
    int order = a.position.compare(b.position);
    if (order == 0) order = (a.kind == Fragment::Kind::row ? 1 : 0) - (b.kind == Fragment::Kind::row ? 1 : 0);
    return reversed_ ? -order : order;
  }

  // Puts the least heads together. False when nothing came of it.
  bool yield_least(Fragment& out) {
    at_least_.clear();
    for (Source* source : inside_) {
      const int order = at_least_.empty() ? 0 : compare(source->head, at_least_.front()->head);
      if (order > 0) continue;
      if (order < 0) at_least_.clear();
      at_least_.push_back(source);
    }
    if (std::ranges::any_of(at_least_, [](const Source* source) { return source->head.is_offer; }))
      return pass_offer(out);
    const bool yields = at_least_.front()->head.kind == Fragment::Kind::marker ? join_markers(out) : join_rows(out);
    for (Source* source : at_least_) use(*source);
    return yields;
  }

  // A row that several sources have must be merged, so they are asked for it.
  bool pass_offer(Fragment& out) {
    out = at_least_.front()->head;
    for (Source* source : at_least_)
      if (source->head.is_offer) use(*source);
    return at_least_.size() == 1;
  }

  bool join_markers(Fragment& out) {
    for (Source* source : at_least_) source->open = reversed_ ? source->head.before : source->head.after;
    Deletion now_open;
    for (const Source* source : inside_) now_open = newer(now_open, source->open);
    if (partition_deletion_.covers(now_open.at)) now_open = {};
    const Deletion was_open = std::exchange(open_, now_open);
    if (was_open == now_open) return false;
    out = at_least_.front()->head;
    out.before = reversed_ ? now_open : was_open;
    out.after = reversed_ ? was_open : now_open;
    return true;
  }

  bool join_rows(Fragment& out) {
    if (std::ranges::any_of(at_least_, &Source::is_aside)) [[unlikely]] {
      begin_large_join();
      return false;
    }
    out = at_least_.front()->head;
    if (at_least_.size() > 1) {
      rows_.clear();
      for (const Source* source : at_least_) rows_.push_back(source->head.row);
      merged_.clear();
      merge_rows(rows_, merged_);
      out.row = merged_;
    }
    if (!apply_deletions(out)) return false;
    has_yielded_large_ = out.row.size() >= kLargeRowBytes;
    return true;
  }

  // False: nothing is left of the row.
  bool apply_deletions(Fragment& out) {
    const bool only_partition = out.kind == Fragment::Kind::static_row || PLANTED(merge_without_range_deletions);
    const Deletion& covering = only_partition ? partition_deletion_ : newer(partition_deletion_, open_);
    if (!covering.none()) {
      kept_.clear();
      apply_deletion(out.row, covering, kept_);
      out.row = kept_;
    }
    return !out.row.empty();
  }

  struct LargeJoin {  // the sources move on while the row is joined, so it needs its own key
    Fragment::Kind kind;
    Bytes prefix, position;
  };

  struct Listing {
    std::vector<ShortcutStream*> streams;  // of sources_; null: it lists nothing
    std::vector<RowList> lists;
    std::vector<size_t> listed;  // the source of each list
    RowListMerge merge;
  };

  const bool reversed_;
  std::vector<Source> sources_;
  std::unique_ptr<Listing> listing_;
  std::vector<Source*> inside_;    // sources with more of the current partition
  std::vector<Source*> at_least_;  // sources whose heads come next
  std::vector<BytesView> rows_;
  bool wanting_ = true;
  bool resting_ = false;  // until load(): so much was hidden that others go first
  Deletion partition_deletion_, open_;
  Bytes merged_, kept_;
  std::unique_ptr<LargeJoin> large_;
  bool has_yielded_large_ = false;
};

class EmptyStream final : public FragmentStream {
 public:
  Result<Step> next(Fragment&) override { return Step::end; }
  Task<Status> load(const RequestContext&) override { co_return Status{}; }
  void skip_partition() override {}
};

}  // namespace

std::unique_ptr<FragmentStream> merge_all(std::vector<std::unique_ptr<FragmentStream>>& sources, bool reversed) {
  if (sources.empty()) return std::make_unique<EmptyStream>();
  if (sources.size() == 1) return std::move(sources.front());
  return std::make_unique<MergeStream>(
      std::vector(std::move_iterator(sources.begin()), std::move_iterator(sources.end())), reversed);
}

std::unique_ptr<FragmentStream> merge_streams(std::vector<std::unique_ptr<FragmentStream>> sources, bool reversed) {
  return merge_all(sources, reversed);
}

std::unique_ptr<FragmentStream> apply_own_deletions(std::unique_ptr<FragmentStream> source, bool reversed) {
  std::vector<std::unique_ptr<FragmentStream>> one;
  one.push_back(std::move(source));
  return std::make_unique<MergeStream>(std::move(one), reversed);
}

}  // namespace ringlet
