// Arithmetic first, then the choice between each column's new and stored aggregates.
#include "core/features/rollup/rollup_window.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "core/base/must.h"
#include "core/data/value.h"

namespace ringlet {
namespace {

bool is_exact(const Type& type) {
  return is_number(type) && type.kind != TypeKind::float_ && type.kind != TypeKind::double_;
}

// Integers of every size are two's complement, as a varint is.
Decimal exact_value(const Type& type, BytesView value) {
  return type.kind == TypeKind::decimal ? Decimal::from_bytes(value) : Decimal{BigInteger::from_bytes(value), 0};
}

double approximate_value(const Type& type, BytesView value) {
  if (is_exact(type)) return exact_value(type, value).to_double();
  ByteReader in(value);
  return type.kind == TypeKind::float_ ? std::bit_cast<float>(in.big<uint32_t>())
                                       : std::bit_cast<double>(in.big<uint64_t>());
}

Bytes double_bytes(double value) { return number_bytes(std::bit_cast<int64_t>(value)); }

// A tally that cannot be read counts as none.
std::optional<Tally> tally_in(const std::optional<Bytes>& cell) {
  auto tally = decode_tally(cell.value_or(Bytes()));
  return tally ? std::optional(*std::move(tally)) : std::nullopt;
}

template <class T>
std::optional<T> if_ok(Result<T> result) {
  return result ? std::optional(*std::move(result)) : std::nullopt;
}

}  // namespace

void RollupWindow::FloatingSum::add(double value) {
  const double next = value - error, total = sum + next;
  error = (total - sum) - next;
  sum = total;
  plain += value;
}
double RollupWindow::FloatingSum::total() const { return std::isnan(sum) ? plain : sum; }

RollupWindow::RollupWindow(const Rollup& rollup, Cells stored, std::optional<Seconds> time)
    : rollup_(rollup),
      stored_(std::move(stored)),
      tally_(rollup.has_tally && !stored_.empty() ? tally_in(stored_.end()[-2]) : std::nullopt),
      rows_(counted_before(nullptr), time) {
  for (const Rollup::Input& input : rollup.inputs) {
    Values& values = columns_.emplace_back(Recount(counted_before(&input), time));
    if (is_exact(*input.type)) values.exact.emplace();
  }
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
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Rollup::Input& input = rollup_.inputs[i];
    const std::optional<Bytes>&value = row[input.cell], &ttl = row[input.cell + 2];
    if (!value || (value->empty() && is_number(*input.type))) continue;
    Recount::Item item{.key_hash = whole.key_hash, .written = number_in(row[input.cell + 1])};
    if (ttl) item.ttl = ByteReader(*ttl).big<int32_t>();
    if (input.mean_of) item.weight = std::max<uint64_t>(1, weights ? weights->of(*input.mean_of).weight : whole.weight);
    columns_[i].recount.add(item);
    add_value(input, columns_[i], *value, item.weight);
    whole.ttl = whole.written ? std::max(whole.ttl, item.ttl) : item.ttl;
    whole.written = std::max(whole.written, item.written);
  }
  rows_.add(whole);
  if (!stored_.empty() && whole.written > number_in(stored_.back())) ++newer_rows_;
}

void RollupWindow::add_value(const Rollup::Input& input, Values& values, BytesView value, uint64_t weight) const {
  const Type& type = *input.type;
  if (!values.last || !rollup_.newest_first) values.last = value;
  if (!is_number(type)) return;
  if (!values.min || compare_values(type, value, *values.min) < 0) values.min = value;
  if (!values.max || compare_values(type, value, *values.max) > 0) values.max = value;
  const double number = approximate_value(type, value);
  values.sum.add(number);
  values.weighted.add(number * static_cast<double>(weight));
  if (values.exact) values.exact = if_ok(ringlet::add(*values.exact, exact_value(type, value)));
}

// Null if there are no values, or if an exact sum does not fit its column.
std::optional<Bytes> RollupWindow::aggregate(const Rollup::Input& input, const Values& values,
                                             const Rollup::Output& output) {
  const Counted& counted = values.recount.counted();
  if (counted.count == 0) return std::nullopt;
  if (output.aggregate == Aggregate::min) return values.min;
  if (output.aggregate == Aggregate::max) return values.max;
  if (output.aggregate == Aggregate::last) return values.last;
  if (output.aggregate == Aggregate::avg) {
    const Decimal count{BigInteger(static_cast<int64_t>(counted.count)), 0};
    const auto mean = values.exact ? if_ok(divide(*values.exact, count)) : std::nullopt;
    return double_bytes(mean ? mean->to_double() : values.weighted.total() / static_cast<double>(counted.weight));
  }
  if (output.type->kind == TypeKind::double_)
    return double_bytes(values.exact ? values.exact->to_double() : values.sum.total());
  MUST(is_exact(*input.type));
  if (!values.exact) return std::nullopt;
  const BigInteger& digits = values.exact->unscaled;
  // A bigint holds the sum of up to 2^32 ints.
  if (output.type->kind == TypeKind::bigint) return number_bytes(digits.low_int64());
  Bytes sum = output.type->kind == TypeKind::decimal ? values.exact->to_bytes() : digits.to_bytes();
  return validate(*output.type, sum) ? std::optional(std::move(sum)) : std::nullopt;
}

// Without a tally. REQUIRES: the source has at least as many rows as the stored row has samples.
bool RollupWindow::seems_lost(const Rollup::Input& input, const Values& values) const {
  const uint64_t count = values.recount.counted().count, rows = rows_.counted().count;
  if (count == rows) return false;
  if (count == 0) return true;
  const bool has_late_rows = rows - newer_rows_ > static_cast<uint64_t>(number_in(stored_.front()));
  if (!values.recount.has_newer() && !has_late_rows) return true;
  return std::ranges::any_of(input.outputs, [&](const Rollup::Output& output) {
    const std::optional<Bytes>& old = stored_[output.cell];
    if (!old || !values.min || !values.max) return false;
    return (output.aggregate == Aggregate::min && compare_values(*input.type, *values.min, *old) > 0) ||
           (output.aggregate == Aggregate::max && compare_values(*input.type, *values.max, *old) < 0);
  });
}

RollupWindow::Outcome RollupWindow::finish(bool may_be_cut, Timestamp horizon) const {
  constexpr const char* kNotAdded = "late values were not added to a window whose earlier values are gone";
  const Counted& rows = rows_.counted();
  const bool is_stored = !stored_.empty();
  if (rows.count == 0) return {};
  if (is_stored && !tally_ && (may_be_cut || static_cast<int64_t>(rows.count) < number_in(stored_.front())))
    return {.omission = rows_.has_newer() ? kNotAdded : ""};

  Outcome outcome;
  const bool lost_rows = tally_ && rows_.has_lost(horizon);
  if (lost_rows && rows_.has_newer()) outcome.omission = kNotAdded;
  Tally tally{.rows = lost_rows ? tally_->rows : rows, .columns = {}};
  // The entries of other columns stay: the source may get such a column back, or another node may know it already.
  if (tally_) tally.columns = tally_->columns;
  bool has_tally = rollup_.has_tally;
  Cells row(1);
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Rollup::Input& input = rollup_.inputs[i];
    const Values& values = columns_[i];
    const auto is_set = [this](const Rollup::Output& output) { return stored_[output.cell].has_value(); };
    const bool has_history = lost_rows || has_stored_aggregate(input);
    const bool keeps = has_history && (tally_ ? values.recount.has_lost(horizon) : seems_lost(input, values));
    bool differs = false;
    for (const Rollup::Output& output : input.outputs) {
      MUST(output.cell == row.size());
      std::optional<Bytes> fresh = aggregate(input, values, output);
      // An aggregate that was added to the roll-up later has no stored value, and without a tally nothing says that it must stay null.
      const bool is_kept = keeps && (tally_ || is_set(output));
      differs |= is_kept && fresh != stored_[output.cell];
      if (!fresh && values.recount.counted().count != 0)
        outcome.omission = "the sum of " + input.name + " has too many digits, and is null";
      row.push_back(is_kept ? stored_[output.cell] : std::move(fresh));
    }
    if (keeps && values.recount.has_newer()) outcome.omission = kNotAdded;
    has_tally &= tally_ || !differs;  // nothing says which values the stored aggregates have
    if (is_new_column(input) && values.recount.counted().count == 0) continue;  // no reason to rewrite the row
    tally.columns[input.name] = keeps && tally_ ? tally_->of(input.name) : values.recount.counted();
  }
  row.front() = number_bytes(static_cast<int64_t>(has_tally ? tally.rows.weight : tally.rows.count));
  if (rollup_.has_tally) row.push_back(has_tally ? std::optional(encode_tally(tally)) : std::nullopt);
  for (size_t i = 0; is_stored && i < row.size(); ++i)
    if (!row[i] && stored_[i]) outcome.erased.push_back(i);
  if (!is_stored || !std::equal(row.begin(), row.end(), stored_.begin())) outcome.row = std::move(row);
  return outcome;
}

}  // namespace ringlet
