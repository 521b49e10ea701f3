// Arithmetic first, then the choice between each column's new and stored aggregates.
#include "core/features/rollup/rollup_window.h"

#include <algorithm>
#include <cmath>

#include "core/base/must.h"
#include "core/data/value.h"
#include "core/features/rollup/rollup_expiry.h"

namespace ringlet {
namespace {

// A tally that cannot be read counts as none.
std::optional<Tally> tally_in(const std::optional<Bytes>& cell) {
  auto tally = decode_tally(cell.value_or(Bytes()));
  return tally ? std::optional(*std::move(tally)) : std::nullopt;
}

template <class T>
std::optional<T> if_ok(Result<T> result) {
  return result ? std::optional(*std::move(result)) : std::nullopt;
}

bool has_unexcused_loss(const Recount& recount, const DeletedItems& deleted, Timestamp horizon, Excuse excuse) {
  if (excuse == Excuse::none) return recount.has_lost(horizon);
  if (excuse == Excuse::everything || (excuse == Excuse::deletions && !recount.may_have_been_removed(horizon)))
    return false;
  return recount.has_lost_more_than(deleted, horizon);
}

}  // namespace

void RollupWindow::FloatingSum::add(double value) {
  const double next = value - error, total = sum + next;
  error = (total - sum) - next;
  sum = total;
  plain += value;
}
double RollupWindow::FloatingSum::total() const { return std::isnan(sum) ? plain : sum; }

RollupWindow::RollupWindow(const Rollup& rollup, Cells stored, std::optional<Seconds> time, SingleDeletions deletions)
    : rollup_(rollup),
      stored_(std::move(stored)),
      tally_(rollup.has_tally && !stored_.empty() ? tally_in(stored_.end()[-2]) : std::nullopt),
      deletions_(std::move(deletions)),
      rows_(counted_before(nullptr), time) {
  for (const Rollup::Input& input : rollup.inputs)
    columns_.push_back({.recount = Recount(counted_before(&input), time)});
}

bool RollupWindow::has_stored_aggregate(const Rollup::Input& input) const {
  const auto is_set = [this](const Rollup::Output& output) { return stored_[output.cell].has_value(); };
  return !stored_.empty() && std::ranges::any_of(input.outputs, is_set);
}

// A tally leaves out the columns that every row has, but those have aggregates.
bool RollupWindow::is_new_column(const Rollup::Input& input) const {
  return tally_ && !tally_->columns.contains(input.name) && !has_stored_aggregate(input);
}

Counted RollupWindow::counted_before(const Rollup::Input* input) const {
  if (input != nullptr && is_new_column(*input)) return {};
  if (tally_) return input != nullptr ? tally_->of(input->name) : tally_->rows;
  return {.newest = stored_.empty() ? 0 : static_cast<uint64_t>(number_in(stored_.back()))};
}

void RollupWindow::add(const Cells& row) {
  Recount::Item whole{.key_hash = row_hash(std::span(row).subspan(1, rollup_.key_cells))};
  if (rollup_.source_samples) whole.weight = static_cast<uint64_t>(number_in(row[*rollup_.source_samples]));
  const std::optional<Tally> weights = rollup_.source_tally ? tally_in(row[*rollup_.source_tally]) : std::nullopt;
  uint64_t absent = 0;
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Rollup::Input& input = rollup_.inputs[i];
    const Rollup::Read* read = rollup_.value_of(input, row);
    if (read == nullptr) {
      absent |= column_bit(input);
      continue;
    }
    const std::optional<Bytes>& ttl = row[read->cell + 2];
    Recount::Item item{.key_hash = whole.key_hash, .written = number_in(row[read->cell + 1])};
    if (ttl) item.ttl = ByteReader(*ttl).big<int32_t>();
    if (read->mean_of) item.weight = std::max<uint64_t>(1, weights ? weights->of(*read->mean_of).weight : whole.weight);
    columns_[i].recount.add(item);
    add_value(columns_[i], {read->column->type.get(), *row[read->cell]}, item.weight);
    whole.ttl = whole.written ? std::max(whole.ttl, item.ttl) : item.ttl;
    whole.written = std::max(whole.written, item.written);
  }
  rows_.add(whole);
  deletions_.note_values(whole.key_hash, ~absent);
  if (!stored_.empty() && whole.written > number_in(stored_.back())) ++newer_rows_;
}

void RollupWindow::add_value(Values& values, const TypedValue& value, uint64_t weight) const {
  if (!values.last || !rollup_.newest_first) values.last = value;
  if (!series::holds_numbers(*value.type)) return;
  if (!values.min || value.is_below(*values.min)) values.min = value;
  if (!values.max || values.max->is_below(value)) values.max = value;
  const double number = value.approximate();
  values.sum.add(number);
  values.weighted.add(number * static_cast<double>(weight));
  const std::optional<Decimal> term = value.exact();
  values.has_floats |= !term;
  if (values.exact) values.exact = term ? if_ok(ringlet::add(*values.exact, *term)) : std::nullopt;
}

// Null if there are no values, or if the result does not fit its column.
std::optional<Bytes> RollupWindow::aggregate(const Values& values, const Rollup::Output& output) {
  const Counted& counted = values.recount.counted();
  const Type& type = *output.type;
  if (counted.count == 0) return std::nullopt;
  if (output.aggregate == Aggregate::min) return values.min->as(type);
  if (output.aggregate == Aggregate::max) return values.max->as(type);
  if (output.aggregate == Aggregate::last) return values.last->as(type);
  if (output.aggregate == Aggregate::avg) {
    const Decimal count{BigInteger(static_cast<int64_t>(counted.count)), 0};
    const auto mean = values.exact ? if_ok(divide(*values.exact, count)) : std::nullopt;
    return TypedValue::of(mean ? mean->to_double() : values.weighted.total() / static_cast<double>(counted.weight))
        .bytes;
  }
  if (!values.exact && !values.has_floats && type.kind != TypeKind::double_) return std::nullopt;
  const auto sum = (values.exact ? TypedValue::of(*values.exact) : TypedValue::of(values.sum.total())).as(type);
  return sum && validate(type, *sum) ? sum : std::nullopt;
}

// Without a tally. The result only counts if the source has at least as many rows as the stored row has samples.
bool RollupWindow::seems_lost(const Rollup::Input& input, const Values& values) const {
  const uint64_t count = values.recount.counted().count, rows = rows_.counted().count;
  if (count == rows) return false;
  if (count == 0) return true;
  const bool has_late_rows = rows - newer_rows_ > static_cast<uint64_t>(number_in(stored_.front()));
  if (!values.recount.has_newer() && !has_late_rows) return true;
  return std::ranges::any_of(input.outputs, [&](const Rollup::Output& output) {
    const std::optional<Bytes>& old = stored_[output.cell];
    if (!old || old->empty() || !values.min || !values.max) return false;
    const TypedValue before{output.type.get(), *old};
    return (output.aggregate == Aggregate::min && before.is_below(*values.min)) ||
           (output.aggregate == Aggregate::max && values.max->is_below(before));
  });
}

bool RollupWindow::may_have_expired(Timestamp horizon) const {
  const auto is_reached = [horizon](const Values& values) { return values.recount.may_have_been_removed(horizon); };
  return !tally_ || tally_->rows.span == 0 || rows_.may_have_been_removed(horizon) ||
         std::ranges::any_of(columns_, is_reached);
}

std::vector<bool> RollupWindow::lost_fields(bool lost_rows, Timestamp horizon, Excuse excuse) const {
  std::vector<bool> lost(rollup_.reads.size());
  for (size_t i = 0; excuse != Excuse::everything && i < columns_.size(); ++i) {
    const Rollup::Input& input = rollup_.inputs[i];
    if (!lost_rows && !has_stored_aggregate(input)) continue;
    const DeletedItems deleted = deletions_.of_column(column_bit(input), counted_before(&input));
    if (tally_ ? has_unexcused_loss(columns_[i].recount, deleted, horizon, excuse) : seems_lost(input, columns_[i]))
      lost[input.reads.front()] = true;
  }
  return lost;
}

// Says which aggregate no column of its field can hold, if there is one.
std::string RollupWindow::unfit_aggregate(const Cells& row, const std::vector<bool>& lost) const {
  std::vector<AggregateSet> held(rollup_.reads.size());
  for (const Rollup::Input& input : rollup_.inputs)
    for (const Rollup::Output& output : input.outputs)
      if (row[output.cell]) held[input.reads.front()].set(static_cast<size_t>(output.aggregate));
  const bool awaits_columns = rollup_.takes_all_columns && !rollup_.coverage.missing.empty();
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Rollup::Input& input = rollup_.inputs[i];
    if (lost[input.reads.front()] || columns_[i].recount.counted().count == 0) continue;
    for (const Rollup::Output& output : input.outputs) {
      if (held[input.reads.front()].test(static_cast<size_t>(output.aggregate))) continue;
      if (input.reads.size() == 1) return "the sum of " + input.name + " has too many digits, and is null";
      if (!awaits_columns)
        return input.name +
               " has values of another type, so an aggregate does not fit its column and is null. Run `ringlet rollup "
               "add` again to add columns for that type";
    }
  }
  return "";
}

RollupWindow::Outcome RollupWindow::finish(bool may_be_cut, Timestamp horizon, Excuse excuse) const {
  constexpr const char* kNotAdded = "late values were not added to a window whose earlier values are gone";
  const Counted& rows = rows_.counted();
  const bool is_stored = !stored_.empty();
  // An old row does not record when its values expire, so only the horizon speaks against a deletion.
  if (excuse == Excuse::deletions && (!tally_ || tally_->rows.span == 0))
    excuse = may_be_cut || rows.count == 0 ? Excuse::single_deletions : Excuse::everything;
  // A row can go with its last cell. That explains missing rows only if values are missing too, and each was deleted singly.
  const auto misses_values = [horizon](const Values& values) { return values.recount.has_lost(horizon); };
  const bool cells_explain_rows = !rows_.may_have_been_removed(horizon) &&
                                  std::ranges::any_of(columns_, misses_values) &&
                                  std::ranges::count(lost_fields(false, horizon, excuse), true) == 0;
  const bool lost_rows =
      tally_ && has_unexcused_loss(rows_, deletions_.of_rows(tally_->rows, !cells_explain_rows), horizon, excuse);
  const std::vector<bool> lost = lost_fields(lost_rows, horizon, excuse);
  Outcome outcome{.has_lost = lost_rows || std::ranges::count(lost, true) > 0};
  // The window of a single row that has expired keeps its sample, and loses only the deleted values.
  const bool is_singly = excuse == Excuse::single_deletions;
  const bool corrects_lost_row = is_singly && lost_rows && tally_->rows.count == 1 && deletions_.size() != 0;
  if (rows.count == 0 && !corrects_lost_row) {
    // Deleting all of several readings leaves their window. The rows of a source that is a roll-up have passed this test already.
    const bool is_corrected =
        is_singly && tally_ && !outcome.has_lost && (tally_->rows.count == 1 || rollup_.source_samples);
    const bool is_emptied = is_stored && (is_corrected || excuse == Excuse::everything);
    return {.is_emptied = is_emptied, .has_lost = is_stored && !is_emptied};
  }
  const bool lacks_samples = static_cast<int64_t>(rows.count) < stored_samples();
  if (is_stored && !tally_ && excuse != Excuse::everything && (may_be_cut || lacks_samples))
    return {.omission = rows_.has_newer() ? kNotAdded : "", .has_lost = lacks_samples, .is_late = rows_.has_newer()};

  outcome.is_late = lost_rows && rows_.has_newer();
  Tally tally{.rows = lost_rows ? tally_->rows : rows, .columns = {}};
  // The entries of other columns stay: the source may get such a column back, or another node may know it already.
  if (tally_) tally.columns = tally_->columns;
  bool has_tally = rollup_.has_tally;
  Cells row(1);
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Rollup::Input& input = rollup_.inputs[i];
    const Values& values = columns_[i];
    const auto is_set = [this](const Rollup::Output& output) { return stored_[output.cell].has_value(); };
    const bool keeps = lost[input.reads.front()];
    bool differs = false;
    for (const Rollup::Output& output : input.outputs) {
      MUST(output.cell == row.size());
      std::optional<Bytes> fresh = aggregate(values, output);
      // An aggregate that was added to the roll-up later has no stored value, and without a tally nothing says that it must stay null.
      const bool is_kept = keeps && (tally_ || is_set(output) || input.reads.size() > 1);
      differs |= is_kept && fresh != stored_[output.cell];
      row.push_back(is_kept ? stored_[output.cell] : std::move(fresh));
    }
    // To a new sibling, all values of its field look new.
    outcome.is_late |= keeps && values.recount.has_newer() && !is_new_column(input);
    has_tally &= tally_ || !differs;  // nothing says which values the stored aggregates have
    if (is_new_column(input) && (keeps || values.recount.counted().count == 0))
      continue;  // no reason to rewrite the row
    tally.columns[input.name] = keeps && tally_ ? tally_->of(input.name) : values.recount.counted();
  }
  // A roll-up of this one weighs v_avg by the entry of v, also if v is text.
  for (const Rollup::Input& input : rollup_.inputs)
    if (input.name != input.column->name && tally.columns.contains(input.name))
      tally.columns[input.column->name].weight = tally.columns[input.name].weight;
  outcome.omission = outcome.is_late ? kNotAdded : unfit_aggregate(row, lost);
  row.front() = number_bytes(static_cast<int64_t>(has_tally ? tally.rows.weight : tally.rows.count));
  if (rollup_.has_tally) row.push_back(has_tally ? std::optional(encode_tally(tally)) : std::nullopt);
  for (size_t i = 0; is_stored && i < row.size(); ++i)
    if (!row[i] && stored_[i]) outcome.erased.push_back(i);
  if (!is_stored || !std::equal(row.begin(), row.end(), stored_.begin())) outcome.row = std::move(row);
  return outcome;
}

}  // namespace ringlet
