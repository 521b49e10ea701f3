// A record is the time in the plan's order and the row's number. Rows of unsorted series share a number, which their tags and their own
// number follow. Then comes, for each further value, its type and its word or its sized text, and last the size of that part.
#include "core/features/influxql/row_sorter.h"

#include <algorithm>
#include <utility>

#include "core/node/node.h"

namespace ringlet::influxql {
namespace {

constexpr size_t kSortCopies = 3;  // a vector may be half empty, and sorting copies it
constexpr size_t kSparingSortBytes = 2U << 20;

uint64_t time_flip(const Plan& plan) { return plan.is_descending ? uint64_t{INT64_MAX} : uint64_t{1} << 63; }

}  // namespace

RowSorter::RowSorter(Execution& execution, const Plan& plan, size_t bytes_max, bool spares_cache)
    : execution_(execution),
      plan_(plan),
      bytes_max_(bytes_max),
      rows_bytes_max_(spares_cache ? std::min(bytes_max, kSparingSortBytes) : bytes_max),
      rows_max_(plan.calls.empty() ? plan.rows.end() : UINT64_MAX),
      memory_(execution) {}

void RowSorter::expect_unsorted_series(std::vector<size_t> tag_slots) {
  tie_slots_ = std::move(tag_slots);
  tie_number_.reset();
}

Task<Result<bool>> RowSorter::take(Values more) {
  const size_t width = plan_.input_width();
  if (!tie_slots_.empty() && !tie_number_) {
    const std::vector<size_t> slots = std::exchange(tie_slots_, {});
    if (!records_) CO_TRY_STATUS(co_await begin_spilling());
    tie_slots_ = slots;
    tie_number_ = spilled_rows_;
  }
  for (size_t at = 0; at < more.size(); at += width) {
    if (last_ && !is_before(more[at].integer(), *last_, plan_.is_descending)) co_return false;
    if (records_) {
      CO_TRY_STATUS(co_await spill(more.subspan(at)));
      break;
    }
    rows_.append(more.subspan(at, width));
    if (rows_.values.size() / width / 2 >= rows_max_) trim();
    if (kSortCopies * rows_.bytes() > rows_bytes_max_)
      CO_TRY_STATUS(co_await begin_spilling());
    else
      CO_TRY_STATUS(memory_.set(kSortCopies * rows_.bytes()));
  }
  co_return more.size() / width < rows_max_;
}

void RowSorter::trim() {
  const size_t width = plan_.input_width();
  rows_.sort_by_time(width, plan_.is_descending);
  const Rows all = std::exchange(rows_, {});
  rows_.append(Values(all.values).first(static_cast<size_t>(rows_max_) * width));
  last_ = rows_.values[rows_.values.size() - width].integer();
}

// While the rows move, their share and that of the records make up `bytes_max_`.
Task<Status> RowSorter::begin_spilling() {
  const size_t records_bytes = std::min(bytes_max_ / 2, execution_.buffer_bytes());
  records_.emplace(execution_.node.env(), records_bytes);
  const Rows rows = std::exchange(rows_, {});
  CO_TRY_STATUS(memory_.set(std::min(records_bytes, kSparingSortBytes) + rows.bytes()));
  co_return co_await spill(rows.values);
}

Task<Status> RowSorter::spill(Values rows) {
  const size_t width = plan_.input_width();
  for (Bytes record; records_ && !rows.empty(); rows = rows.subspan(width)) {
    record.clear();
    ByteWriter out(record);
    out.big(rows[0].word ^ time_flip(plan_));
    out.big(tie_number_.value_or(spilled_rows_));
    const size_t ties_at = record.size();
    for (const size_t slot : tie_slots_) {
      append_escaped(rows[slot].is_null() ? BytesView() : rows[slot].text(), record);
      record += kEscapedEnd;
    }
    for (size_t at = ties_at; plan_.is_descending && at < record.size(); ++at)
      record[at] = static_cast<char>(~record[at]);
    if (tie_number_) out.big(spilled_rows_);
    ++spilled_rows_;
    const size_t values_at = record.size();
    for (const Value& value : rows.subspan(1, width - 1)) {
      out.u8(static_cast<uint8_t>(value.type));
      if (value.type == ValueType::text)
        out.sized_bytes(value.text());
      else if (!value.is_null())
        out.little(value.word);
    }
    out.big(static_cast<uint32_t>(record.size() - values_at));
    if (tie_number_ && keeps_best_) {
      keep_if_early(record);
      if (best_bytes_ > bytes_max_ / 4) CO_TRY_STATUS(co_await spill_best());
      continue;
    }
    records_->add(record);
    if (records_->is_full()) CO_TRY_STATUS(note_spill(co_await records_->spill()));
  }
  co_return memory_.set(best_bytes_ + (records_ ? records_->bytes() : 0));
}

// A small LIMIT needs no scratch file. Rows at the time of the last one that is kept may still precede it.
void RowSorter::keep_if_early(const Bytes& record) {
  constexpr size_t kNodeBytes = 96;
  best_bytes_ += kNodeBytes + best_.insert(record).first->size();
  if (best_.size() <= rows_max_) return;
  best_bytes_ -= kNodeBytes + best_.rbegin()->size();
  best_.erase(std::prev(best_.end()));
  if (best_.empty()) return;
  const Time time = series::integer_of(load_big<uint64_t>(best_.rbegin()->data()) ^ time_flip(plan_));
  if (time != INT64_MIN && time != INT64_MAX) last_ = time + (plan_.is_descending ? -1 : 1);
}

Task<Status> RowSorter::spill_best() {
  keeps_best_ = false;
  best_bytes_ = 0;
  for (; records_ && !best_.empty(); best_.erase(best_.begin())) {
    records_->add(*best_.begin());
    if (records_->is_full()) CO_TRY_STATUS(note_spill(co_await records_->spill()));
  }
  co_return Status{};
}

Status RowSorter::note_spill(Status spilled) {
  if (spilled) return {};
  has_failed_to_spill_ = true;
  return invalid("the rows fit neither into the query memory nor into a scratch file (" + spilled.error().detail +
                 "): select fewer series or a shorter time range, add GROUP BY * or LIMIT, or raise --memory");
}

Task<Status> RowSorter::finish() {
  CO_TRY_STATUS(co_await spill_best());
  if (records_) co_return note_spill(co_await records_->finish());
  rows_.sort_by_time(plan_.input_width(), plan_.is_descending);
  co_return Status{};
}

void RowSorter::read_record(BytesView record) {
  rows_.values.push_back(Value::of_time(series::integer_of(load_big<uint64_t>(&record.front()) ^ time_flip(plan_))));
  const size_t end = record.size() - sizeof(uint32_t);
  const size_t bytes = load_big<uint32_t>(&record[end]);
  ByteReader in(record.substr(end - bytes, bytes));
  for (size_t slot = 1; slot < plan_.input_width(); ++slot) {
    const auto type = static_cast<ValueType>(in.u8());
    rows_.values.push_back(type == ValueType::text   ? rows_.keep_text(in.sized_bytes())
                           : type == ValueType::null ? Value{}
                                                     : Value{in.little<uint64_t>(), 0, type});
  }
  MUST(!in.bad() && in.done());
}

Task<Status> RowSorter::drain(RowConsumer& consumer) {
  const size_t width = plan_.input_width(), step = ((kBatchBytes / sizeof(Value) / width) + 1) * width;
  const Values sorted = rows_.values;
  bool wants_more = true;
  for (size_t at = 0; wants_more && at < sorted.size(); at += step) {
    CO_TRY(wants_more, co_await consumer.take(sorted.subspan(at, std::min(step, sorted.size() - at))));
  }
  if (!records_) co_return Status{};
  RecordSorter& records = *records_;
  CO_TRY_STATUS(co_await records.seek({}));
  while (wants_more && !records.record().empty()) {
    for (rows_.clear(); rows_.bytes() < kBatchBytes && !records.record().empty();) {
      read_record(records.record());
      CO_TRY_STATUS(co_await records.next());
    }
    CO_TRY(wants_more, co_await consumer.take(rows_.values));
  }
  co_return Status{};
}

}  // namespace ringlet::influxql
