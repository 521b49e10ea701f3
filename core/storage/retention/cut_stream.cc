// What may turn out to be needed is held back until the first row that needs it: the partition, its static row and one range marker.
#include "core/storage/retention/cut_stream.h"

#include <array>
#include <optional>
#include <tuple>

#include "core/base/must.h"
#include "core/data/horizons.h"
#include "core/data/reconcile.h"
#include "core/data/timestamps.h"
#include "core/storage/stream/row_run.h"

namespace ringlet {
namespace {

constexpr uint32_t kFragmentsPerTurn = 2048;  // that a cut passes over before it lets its caller yield

// Appends the parts of `row` that `newer`, another version of the same row, does not override.
void append_not_overridden(BytesView row, BytesView newer, Bytes& out) {
  RowReader own(row), other(newer);
  const Deletion deletion = other.deletion();
  RowBuilder builder(out);
  const Liveness& liveness = own.liveness();
  if (!deletion.covers(liveness.at) && winner(other.liveness(), liveness) != other.liveness())
    builder.liveness(liveness);
  if (own.deletion().at > deletion.at) builder.deletion(own.deletion());
  builder.clustering_as_written(own.clustering_as_written());
  for (const ComplexDeletion& complex : own.complex_deletions())
    if (complex.deletion.at > std::max(deletion.at, other.complex_deletion(complex.column).at))
      builder.complex_deletion(complex.column, complex.deletion);
  const auto key = [](const CellView& cell) { return std::tuple(cell.column, cell.has_path, cell.path); };
  CellView rival;
  bool has_rival = other.next(rival);
  for (CellView cell; own.next(cell);) {
    while (has_rival && key(rival) < key(cell)) has_rival = other.next(rival);
    const bool is_overwritten = has_rival && key(rival) == key(cell) && first_wins(rival, cell);
    if (!is_overwritten && !deletion.covers(cell.at) && !other.complex_deletion(cell.column).covers(cell.at))
      builder.cell(cell);
  }
  builder.finish();
}

// A cursor over the rows that the rest of the table keeps. It only moves forward.
class Witnesses {
 public:
  Witnesses(std::unique_ptr<FragmentStream> stream, Timestamp horizon)
      : stream_(std::move(stream)), horizon_(horizon) {}

  // Moves to the partition's first row at or after `position`. Without one, its static row will do. Returns false if the turn ran out first.
  Result<bool> seek(BytesView prefix, std::optional<BytesView> position, uint32_t& turn) {
    while (!is_at_end_) {
      if (has_current_) {
        const auto order = BytesView(prefix_) <=> prefix;
        if (order > 0) break;
        if (order == 0 && is_kept_row_ &&
            (!position || (current_.kind == Fragment::Kind::row && current_.position >= *position)))
          break;
        if (order < 0) stream_->skip_partition();
      }
      has_current_ = false;
      if (turn == 0) return false;
      --turn;
      TRY(const Step step, stream_->next(current_));
      is_at_end_ = step == Step::end;
      if (step != Step::fragment) continue;
      has_current_ = true;
      if (current_.kind == Fragment::Kind::partition) prefix_ = current_.prefix;
      const bool is_row = current_.kind == Fragment::Kind::row || current_.kind == Fragment::Kind::static_row;
      is_kept_row_ = is_row && !is_below_horizon(current_.row, horizon_);
    }
    is_found_ = !is_at_end_ && BytesView(prefix_) == prefix;
    return true;
  }
  const Fragment* found() const { return is_found_ ? &current_ : nullptr; }  // by the last seek()

 private:
  const std::unique_ptr<FragmentStream> stream_;
  const Timestamp horizon_;
  Fragment current_;
  Bytes prefix_;
  bool has_current_ = false, is_kept_row_ = false, is_at_end_ = false, is_found_ = false;
};

bool covers_partition(const std::vector<Slice>& slices) {
  return slices.size() == 1 && slices[0].start.empty() && slices[0].end == kPositionEnd;
}

class CutStream final : public FragmentStream {
 public:
  CutStream(std::unique_ptr<FragmentStream> source, const CutRule& rule, const ReadRange* range,
            std::unique_ptr<Witnesses> witnesses, uint64_t* rows_removed)
      : source_(std::move(source)),
        rule_(rule),
        range_(range),
        witnesses_(std::move(witnesses)),
        rows_removed_(rows_removed) {}

  Result<Step> next(Fragment& out) override {
    for (uint32_t turn = kFragmentsPerTurn; taken_ == queued_;) {
      taken_ = queued_ = 0;
      if (!has_current_) {
        TRY(const Step step, source_->next(current_));
        if (step != Step::fragment) return step;
        if (current_.kind == Fragment::Kind::partition) prefix_ = current_.prefix;
        if (current_.is_offer && (!is_announced_ || holds_static_ || holds_marker_))
          continue;  // only a row releases them
        if (current_.is_offer) {
          out = current_;
          return step;
        }
        has_current_ = true;
      }
      if (witnesses_) {
        const bool has_position = current_.kind == Fragment::Kind::row || current_.kind == Fragment::Kind::marker;
        TRY(const bool is_there,
            witnesses_->seek(prefix_, has_position ? std::optional<BytesView>(current_.position) : std::nullopt, turn));
        if (!is_there || turn == 0) return Step::blocked;
        --turn;
      }
      has_current_ = false;
      take(witnesses_ ? witnesses_->found() : nullptr);
    }
    out = queue_[taken_++];
    return Step::fragment;
  }
  Task<Status> load(const RequestContext& context) override { return source_->load(context); }
  void skip_partition() override {
    taken_ = queued_ = 0;
    source_->skip_partition();
  }
  Timestamp newest_timestamp() const override { return source_->newest_timestamp(); }
  void offer_runs() override { source_->offer_runs(); }
  // Rows at or above the horizon pass unchanged, and the row before them has released what was held back.
  bool take_run(const RunRequest& request, RowRun& run) override {
    if (rule_.kept.last != Timestamp{INT64_MAX} || taken_ != queued_) return false;
    RunRequest narrowed = request;
    if (const Fragment* witness = rule_.removes_duplicates ? witnesses_->found() : nullptr)
      narrowed.limit = std::min(request.limit.value_or(witness->position), witness->position);
    narrowed.covered = std::max(request.covered, rule_.kept.first);
    return source_->take_run(narrowed, run);
  }

 private:
  bool keeps_all() const { return rows_removed_ != nullptr && *rows_removed_ >= rule_.rows_removed_max; }
  bool keeps(Timestamp at) const { return rule_.kept.contains(at) || keeps_all(); }
  bool keeps(BytesView row) const {
    if (rule_.kept.last == Timestamp{INT64_MAX}) return !is_below_horizon(row, rule_.kept.first) || keeps_all();
    return keeps(newest_timestamp_of_row(row));
  }
  bool is_reversed() const { return range_ != nullptr && range_->reversed; }
  bool sees_all_rows() const {
    if (range_ == nullptr) return true;
    const bool is_resumed = range_->slices_of_first && prefix_ == range_->first_prefix;
    return covers_partition(is_resumed ? *range_->slices_of_first : range_->slices);
  }

  // `witness`: the first row that the rest of the table keeps at or after the current fragment, in the same partition.
  void take(const Fragment* witness) {
    switch (current_.kind) {
      case Fragment::Kind::partition:
        return take_partition(witness != nullptr);
      case Fragment::Kind::static_row:
        return take_static_row();
      case Fragment::Kind::marker:
        return take_marker(witness);
      case Fragment::Kind::row:
        return take_row(witness);
    }
  }

  void take_partition(bool has_witness) {
    deletion_ = current_.deletion;
    is_announced_ = holds_static_ = holds_marker_ = false;
    open_ = {};
    may_have_rows_ = has_witness || !sees_all_rows();
    if (!deletion_.none() && (may_have_rows_ || keeps(deletion_.at))) announce();
    if (deletion_.none() && !sees_all_rows()) announce();
  }

  void take_static_row() {
    if (may_have_rows_ || keeps(current_.row)) return pass(current_);
    static_row_ = current_.row;
    holds_static_ = true;
  }

  bool is_duplicate(const Fragment* witness) {
    if (witness == nullptr || witness->position != current_.position) return false;
    old_cells_.clear();
    if (witness->row != current_.row) append_not_overridden(current_.row, witness->row, old_cells_);
    return old_cells_.empty();
  }

  void take_row(const Fragment* witness) {
    if (rule_.removes_duplicates && rows_removed_ != nullptr && is_duplicate(witness)) {
      ++*rows_removed_;
      return;
    }
    if (keeps(current_.row)) {
      release_marker(true);
      return pass(current_);
    }
    if (witness == nullptr || witness->position != current_.position) {
      if (rows_removed_ != nullptr) ++*rows_removed_;
      return;
    }
    release_marker(true);
    old_cells_.clear();
    append_not_overridden(current_.row, witness->row, old_cells_);
    current_.row = old_cells_;
    if (!old_cells_.empty()) pass(current_);
  }

  void take_marker(const Fragment* witness) {
    release_marker(first_witnessed_ && BytesView(*first_witnessed_) < current_.position);
    const Deletion opened = is_reversed() ? current_.before : current_.after;
    if (opened.none() || keeps(opened.at)) return pass_marker(current_.position, opened);
    holds_marker_ = true;
    held_deletion_ = opened;
    held_position_ = current_.position;
    first_witnessed_.reset();
    if (witness != nullptr) first_witnessed_.emplace(witness->position);
  }

  // A held marker that opens nothing may still have to close the range before it.
  void release_marker(bool covers_a_row) {
    if (!std::exchange(holds_marker_, false)) return;
    released_position_.swap(held_position_);
    pass_marker(released_position_, covers_a_row ? held_deletion_ : Deletion{});
  }

  void pass_marker(BytesView position, const Deletion& opened) {
    if (opened == open_) return;
    Fragment marker{.kind = Fragment::Kind::marker, .prefix = prefix_, .position = position};
    (is_reversed() ? marker.after : marker.before) = std::exchange(open_, opened);
    (is_reversed() ? marker.before : marker.after) = opened;
    pass(marker);
  }

  void announce() {
    if (!std::exchange(is_announced_, true))
      enqueue({.kind = Fragment::Kind::partition, .prefix = prefix_, .deletion = deletion_});
  }

  void pass(const Fragment& fragment) {
    announce();
    if (std::exchange(holds_static_, false))
      enqueue({.kind = Fragment::Kind::static_row, .prefix = prefix_, .row = static_row_});
    enqueue(fragment);
  }

  void enqueue(const Fragment& fragment) {
    MUST(queued_ < queue_.size());
    queue_[queued_++] = fragment;
  }

  const std::unique_ptr<FragmentStream> source_;
  const CutRule rule_;
  const ReadRange* const range_;                // null in a cut
  const std::unique_ptr<Witnesses> witnesses_;  // null in a read
  uint64_t* const rows_removed_;                // null in a read
  Fragment current_;
  bool has_current_ = false;
  std::array<Fragment, 4> queue_;  // its views stay valid because the source is not called until it is empty
  size_t queued_ = 0, taken_ = 0;

  // Of the current partition.
  Bytes prefix_, static_row_, old_cells_;
  Deletion deletion_;
  bool is_announced_ = false, may_have_rows_ = false, holds_static_ = false;
  Deletion open_;  // the range tombstone that is open in the output
  bool holds_marker_ = false;
  Deletion held_deletion_;
  Bytes held_position_, released_position_;
  std::optional<Bytes> first_witnessed_;  // position, at or after the held marker
};

}  // namespace

std::unique_ptr<FragmentStream> above_horizon(std::unique_ptr<FragmentStream> source, Timestamp horizon,
                                              const ReadRange& range) {
  return std::make_unique<CutStream>(std::move(source), CutRule{.kept = {.first = horizon}}, &range, nullptr, nullptr);
}

std::unique_ptr<FragmentStream> cut_stream(std::unique_ptr<FragmentStream> source,
                                           std::unique_ptr<FragmentStream> witnesses, const CutRule& rule,
                                           uint64_t& rows_removed) {
  return std::make_unique<CutStream>(std::move(source), rule, nullptr,
                                     std::make_unique<Witnesses>(std::move(witnesses), rule.horizon), &rows_removed);
}

}  // namespace ringlet
