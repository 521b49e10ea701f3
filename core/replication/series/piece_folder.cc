// A batch is folded in stretches of rows that share a window.
#include "core/replication/series/piece_folder.h"

#include <algorithm>
#include <cmath>

#include "core/replication/series/summary_use.h"

namespace ringlet::series {
namespace {

constexpr Needs kNeedsEnds = kNeedsFirst | kNeedsLast;

uint32_t end_within(Window times, const RowBatch& batch, uint32_t row) {
  while (row < batch.rows && times.contains(batch.times[row])) ++row;
  return row;
}

// Only the exponent of NaN and infinity carries into the sign bit, so the usual case is one loop of vector instructions.
void leave_out_nan(RowBatch::Values& values, uint32_t rows) {
  constexpr Word kExponentStep = Word{1} << 52, kExponent = 0x7FF * kExponentStep;
  Word carries = 0;
  for (uint32_t row = 0; row < rows; ++row) carries |= (values.words[row] & kExponent) + kExponentStep;
  if (integer_of(carries) >= 0) return;
  values.has_all = false;
  for (uint32_t row = 0; row < rows; ++row)
    if (std::isnan(real_of(Kind::real, values.words[row]))) values.has[row] = 0;
}

}  // namespace

PieceFolder::PieceFolder(const FoldPlan& plan, const FoldCommand& command, Windows windows)
    : plan_(plan),
      command_(command),
      windows_(std::move(windows)),
      times_(plan.scan.axis ? plan.scan.times : Window{}),
      writer_(plan),
      fields_(plan.fields.size()) {
  if (plan.scan.windows.tick == Tick::nanosecond) times_.first = std::max(times_.first, RowBatch::kNoNanos + 1);
}

void PieceFolder::begin(bool reversed) {
  reversed_ = reversed;
  state_ = State::open;
  items_ = 0;
  value_bytes_ = 0;
  last_millis_.reset();
  writer_.clear();
}

uint32_t PieceFolder::add(RowBatch& batch) {
  if (!plan_.scan.axis)
    for (uint32_t i = 0; i < batch.rows; ++i) batch.times[i] = row_number_ + (reversed_ ? -Time{i} : Time{i});
  row_number_ += reversed_ ? -Time{batch.rows} : Time{batch.rows};
  if (plan_.scan.tests.empty()) return add_passing(batch);
  std::array<uint8_t, columns::kGroupRows> from;
  const uint32_t kept = batch.keep_passing(from), all = std::exchange(batch.rows, kept);
  const uint32_t used = add_passing(batch);
  batch.rows = all;
  if (state_ == State::open) return all;
  // The failing rows before the passing one that ends the fold are used, as they would be one by one.
  const bool has_used_last =
      state_ == State::satisfied && (plan_.is_in_time_order || plan_.scan.wants == Scan::Wants::partitions);
  return has_used_last ? from[used - 1] + 1U : from[used];
}

uint32_t PieceFolder::add_passing(RowBatch& batch) {
  for (size_t field = 0; plan_.scan.skips_nan && field < fields_.size(); ++field)
    if (plan_.fields[field].kind == Kind::real && !plan_.fields[field].value.is_key())
      leave_out_nan(batch.fields[field], batch.rows);
  uint32_t row = 0;
  while (row < batch.rows && state_ == State::open) {
    if (!times_.contains(batch.times[row])) {
      ++row;
    } else if (plan_.scan.wants == Scan::Wants::partitions) {
      ++row;
      items_ = 1;
      state_ = State::satisfied;
    } else {
      row = plan_.scan.wants == Scan::Wants::points ? add_points(batch, row) : add_to_window(batch, row);
    }
  }
  return row;
}

bool PieceFolder::has_room() {
  if (items_ >= command_.items_max || value_bytes_ >= kFoldPageBytes) state_ = State::full;
  return state_ == State::open;
}

uint32_t PieceFolder::add_points(const RowBatch& batch, uint32_t begin) {
  if (!has_room()) return begin;
  const uint32_t end = std::min(end_within(times_, batch, begin), begin + command_.items_max - items_);
  items_ += end - begin;
  if (command_.wants_results) writer_.add_times({&batch.times[begin], end - begin});
  for (size_t field = 0; field < fields_.size(); ++field) add_values(batch, field, begin, end);
  return end;
}

// Usually the next window follows, which saves the divisions.
Window PieceFolder::window_at(Time time) {
  const WindowRule& rule = windows_.rule();
  const bool follows = rule.zone.empty() && time > window_.last && window_.last <= INT64_MAX - rule.length &&
                       time <= window_.last + rule.length;
  return follows ? Window{window_.last + 1, window_.last + rule.length} : windows_.at(time);
}

// A summary does not say when its extremes occurred. Where that is needed, the block is read unless the window has better ones.
bool PieceFolder::add_block(BytesView block, Window times) {
  const bool continues = window_rows_ != 0 && window_.contains(times.first);
  const Window window = continues ? window_ : window_at(times.first);
  if (!window.contains(times.last) || !times_.contains(times.first) || !times_.contains(times.last)) return false;
  if (!continues && (items_ + (window_rows_ != 0 ? 1 : 0) >= command_.items_max || value_bytes_ != 0)) return false;
  of_block_.resize(fields_.size());
  for (size_t i = 0; i < fields_.size(); ++i) {
    const FoldPlan::Field& field = plan_.fields[i];
    if (!summarize_block(plan_, field, block, of_block_[i])) return false;
    if ((field.needs & kNeedsExtremeTimes) == 0 || of_block_[i].count == 0) continue;
    const Summary& known = fields_[i].summary;
    if (!continues || known.count == 0 ||
        ((field.needs & kNeedsMin) != 0 && !is_less(field.kind, known.min.value, of_block_[i].min.value)) ||
        ((field.needs & kNeedsMax) != 0 && !is_less(field.kind, of_block_[i].max.value, known.max.value)))
      return false;
  }
  if (!continues) close_window();
  window_ = window;
  window_rows_ += columns::head_of(block).rows;
  for (size_t i = 0; i < fields_.size(); ++i)
    fields_[i].summary.merge(plan_.fields[i].kind, plan_.fields[i].needs, of_block_[i]);
  return true;
}

uint32_t PieceFolder::add_to_window(const RowBatch& batch, uint32_t begin) {
  if (const Time time = batch.times[begin]; window_rows_ == 0 || !window_.contains(time)) {
    close_window();
    if (!has_room()) return begin;
    window_ = window_at(time);
  }
  uint32_t end = end_within({std::max(window_.first, times_.first), std::min(window_.last, times_.last)}, batch, begin);
  if (plan_.stops_early) end = end_of_search(batch, begin, end);
  window_rows_ += end - begin;
  for (size_t field = 0; field < fields_.size(); ++field) add_values(batch, field, begin, end);
  return end;
}

// The search ends with the row in which the last field gets a value, or with that row's millisecond.
uint32_t PieceFolder::end_of_search(const RowBatch& batch, uint32_t begin, uint32_t end) {
  const auto millis_of = [&](uint32_t row) {
    return plan_.scan.windows.tick == Tick::nanosecond ? floor_divide(batch.times[row], kNanosPerMilli)
                                                       : batch.times[row];
  };
  uint32_t last = begin;
  if (!last_millis_) {
    for (size_t field = 0; field < fields_.size(); ++field) {
      uint32_t row = begin;
      while (fields_[field].summary.count == 0 && row < end && batch.fields[field].has[row] == 0) ++row;
      last = std::max(last, row);
    }
    if (last == end) return end;
    last_millis_ = millis_of(last++);
  }
  while (!plan_.is_in_time_order && last < end && millis_of(last) == last_millis_) ++last;
  if (plan_.is_in_time_order || last < end) state_ = State::satisfied;
  return last;
}

void PieceFolder::add_values(const RowBatch& batch, size_t field, uint32_t begin, uint32_t end) {
  const FoldPlan::Field& planned = plan_.fields[field];
  if (!command_.wants_results && !plan_.stops_early && planned.kind != Kind::bytes) return;
  const RowBatch::Values& values = batch.fields[field];
  std::span<const Time> times(&batch.times[begin], end - begin);
  std::span<const Word> words(&values.words[begin], end - begin);
  std::array<Time, columns::kGroupRows> kept_times;
  RowBatch::Words kept_words;
  if (!values.has_all) {
    size_t kept = 0;
    for (uint32_t row = begin; row < end; kept += values.has[row++]) {
      kept_times[kept] = batch.times[row];
      kept_words[kept] = values.words[row];
    }
    times = {kept_times.data(), kept};
    words = {kept_words.data(), kept};
  }
  const BytesView bytes = planned.kind == Kind::bytes && !words.empty() ? values.bytes : BytesView();
  if (plan_.scan.wants == Scan::Wants::points) {
    value_bytes_ += bytes.size();
    return writer_.add_values(field, {&values.has[begin], end - begin}, words, bytes);
  }
  if (words.empty()) return;
  fields_[field].summary.add(planned.kind, planned.needs & ~kNeedsEnds, times, words);
  if ((planned.needs & kNeedsEnds) != 0) keep_ends(field, times, words, bytes);
}

// Times may come in any order, and at equal times the clustering order decides.
void PieceFolder::keep_ends(size_t field, std::span<const Time> times, std::span<const Word> words, BytesView bytes) {
  const bool is_new = fields_[field].summary.count == words.size();
  const auto keep = [&](bool wants_later, Sample& kept, Bytes& kept_bytes) {
    Sample best = kept;
    bool has_changed = is_new;
    for (size_t i = 0; i < words.size(); ++i) {
      if (times[i] == best.time ? wants_later == reversed_ : wants_later == (times[i] < best.time)) continue;
      best = {times[i], words[i]};
      has_changed = true;
    }
    kept = best;
    if (has_changed && plan_.fields[field].kind == Kind::bytes) kept_bytes = bytes;
  };
  FieldSummary& state = fields_[field];
  if ((plan_.fields[field].needs & kNeedsFirst) != 0) keep(false, state.summary.first, state.first);
  if ((plan_.fields[field].needs & kNeedsLast) != 0) keep(true, state.summary.last, state.last);
}

void PieceFolder::close_window() {
  if (window_rows_ == 0) return;
  if (command_.wants_results) writer_.add_window({window_.first, window_rows_}, fields_);
  ++items_;
  window_rows_ = 0;
  for (FieldSummary& field : fields_) {
    if (field.summary.count != 0) value_bytes_ += field.first.size() + field.last.size();
    field.summary = {};
  }
}

BytesView PieceFolder::finish(BytesView static_row, bool is_inexact) {
  close_window();
  return command_.wants_results && (items_ != 0 || is_inexact || !static_row.empty())
             ? writer_.finish(static_row, items_, is_inexact)
             : BytesView();
}

}  // namespace ringlet::series
