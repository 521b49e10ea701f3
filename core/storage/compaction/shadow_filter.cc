// Reads the file and the witnesses in step, and filters each row of the file against what the witnesses know at its position.
#include "core/storage/compaction/shadow_filter.h"

#include <algorithm>
#include <utility>

#include "core/base/must.h"
#include "core/data/reconcile.h"

namespace ringlet {
namespace {

constexpr size_t kFragmentsBetweenYields = 512;

Deletion newest_of(const Deletion& a, const Deletion& b) { return b.at > a.at ? b : a; }

// A tombstone would not do: among writes with one timestamp, an expired cell wins over those without a TTL and loses to those that
// expire later.
CellView stripped(CellView expired) {
  expired.ttl = 0;
  expired.value = {};
  MUST(expired.is_stripped());
  return expired;
}

bool should_strip(const CellView& cell, const ShadowRule& rule) {
  return rule.strip_expired_at && cell.kind == CellKind::expiring && !cell.live_at(*rule.strip_expired_at) &&
         !cell.value.empty();
}

// Finds the witnesses' cells for the ascending cells of another version of the row.
class NewerCells {
 public:
  explicit NewerCells(BytesView row) {
    if (row.empty()) return;
    reader_.emplace(row);
    has_cell_ = reader_->next(cell_);
  }
  Deletion deletion() const { return reader_ ? reader_->deletion() : Deletion{}; }
  bool overwrites(const Liveness& liveness) const { return reader_ && reader_->liveness().at > liveness.at; }
  bool overwrites(const CellView& cell) {
    if (!reader_) return false;
    if (cell.has_path && cell.at <= reader_->complex_deletion(cell.column).at) return true;
    while (has_cell_ && std::pair(cell_.column, cell_.path) < std::pair(cell.column, cell.path))
      has_cell_ = reader_->next(cell_);
    return has_cell_ && cell_.column == cell.column && cell_.has_path == cell.has_path && cell_.path == cell.path &&
           cell_.at > cell.at;
  }

 private:
  std::optional<RowReader> reader_;
  CellView cell_;
  bool has_cell_ = false;
};

class ShadowFilter final : public FragmentStream {
 public:
  ShadowFilter(std::unique_ptr<FragmentStream> source, std::unique_ptr<FragmentStream> witnesses,
               const ShadowRule& rule, uint64_t& bytes_seen)
      : source_(std::move(source)), witnesses_(std::move(witnesses)), rule_(rule), bytes_seen_(bytes_seen) {}

  Result<Step> next(Fragment& out) override {
    for (size_t steps = 0; steps < kFragmentsBetweenYields; ++steps) {
      if (!has_own_) {
        TRY(const Step step, source_->next(own_));
        if (step != Step::fragment) return step;
        has_own_ = true;
        bytes_seen_ += fragment_cost(own_);
        if (own_.kind == Fragment::Kind::partition) begin_partition();
      }
      if (!has_witness_ && !witnesses_ended_) {
        TRY(const Step step, witnesses_->next(witness_));
        if (step == Step::blocked) return step;
        witnesses_ended_ = step == Step::end;
        has_witness_ = !witnesses_ended_;
      }
      if (has_witness_ && pass_witness()) continue;
      has_own_ = false;
      if (filter_own(out)) return Step::fragment;
    }
    return Step::blocked;
  }
  Task<Status> load(const RequestContext&) override { co_return Status{}; }
  void skip_partition() override {
    if (has_own_ && own_.kind == Fragment::Kind::partition) return;  // the source is at the next partition already
    has_own_ = false;
    source_->skip_partition();
  }

 private:
  void begin_partition() {
    prefix_ = own_.prefix;
    in_partition_ = false;
    partition_deletion_ = range_deletion_ = {};
  }

  // Consumes the witnesses' fragment unless it is the same row as the file's fragment, or comes after it.
  bool pass_witness() {
    if (witness_.kind == Fragment::Kind::partition) {
      if (witness_.prefix > BytesView(prefix_)) return false;
      in_partition_ = witness_.prefix == BytesView(prefix_);
      if (in_partition_)
        partition_deletion_ = witness_.deletion;
      else
        witnesses_->skip_partition();
    } else if (!in_partition_) {
      witnesses_->skip_partition();
    } else if (own_.kind == Fragment::Kind::partition || own_.kind == Fragment::Kind::static_row ||
               (witness_.kind == Fragment::Kind::row && witness_.position >= own_.position)) {
      return false;
    } else if (witness_.kind == Fragment::Kind::marker) {
      if (witness_.position > own_.position) return false;
      range_deletion_ = witness_.after;
    }
    has_witness_ = false;
    return true;
  }

  // Returns false if nothing is left of the file's fragment.
  bool filter_own(Fragment& out) {
    out = own_;
    if (own_.kind == Fragment::Kind::partition || own_.kind == Fragment::Kind::marker) return true;
    const bool is_static = own_.kind == Fragment::Kind::static_row;
    const bool is_same_row = has_witness_ && in_partition_ && witness_.kind == own_.kind &&
                             (is_static || witness_.position == own_.position);
    const Deletion covering = is_static ? partition_deletion_ : newest_of(partition_deletion_, range_deletion_);
    row_.clear();
    remove_shadowed(own_.row, is_same_row ? witness_.row : BytesView{}, covering, rule_, row_);
    out.row = row_;
    return !row_.empty();
  }

  const std::unique_ptr<FragmentStream> source_, witnesses_;
  const ShadowRule rule_;
  uint64_t& bytes_seen_;
  Fragment own_, witness_;  // the fragments that were read and not consumed yet
  bool has_own_ = false, has_witness_ = false, witnesses_ended_ = false;
  Bytes prefix_;               // of the file's current partition
  bool in_partition_ = false;  // the witnesses are in that partition too
  Deletion partition_deletion_, range_deletion_;
  Bytes row_;
};

}  // namespace

void remove_shadowed(BytesView row, BytesView newer, Deletion covering, const ShadowRule& rule, Bytes& out) {
  NewerCells witness(newer);
  covering = newest_of(covering, witness.deletion());
  Bytes undeleted;
  if (!covering.none()) {
    apply_deletion(row, covering, undeleted);
    row = undeleted;
  }
  if (row.empty()) return;
  RowReader reader(row);
  RowBuilder builder(out);
  if (!witness.overwrites(reader.liveness())) builder.liveness(reader.liveness());
  builder.deletion(reader.deletion());
  builder.clustering_as_written(reader.clustering_as_written());
  for (const ComplexDeletion& each : reader.complex_deletions()) builder.complex_deletion(each.column, each.deletion);
  for (CellView cell; reader.next(cell);)
    if (rule.is_counter || !witness.overwrites(cell)) builder.cell(should_strip(cell, rule) ? stripped(cell) : cell);
  MUST(!reader.bad());
  builder.finish();
}

std::unique_ptr<FragmentStream> without_shadowed(std::unique_ptr<FragmentStream> source,
                                                 std::unique_ptr<FragmentStream> witnesses, const ShadowRule& rule,
                                                 uint64_t& bytes_seen) {
  return std::make_unique<ShadowFilter>(std::move(source), std::move(witnesses), rule, bytes_seen);
}

}  // namespace ringlet
