// Joins the tables' batches for the target, and hands each table its own back.
#include "core/features/uplink/sender/request.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace ringlet {
namespace {

constexpr Duration kAnswerWithin = seconds(20), kFillRequestWithin = seconds(1);
constexpr uint64_t kBytesPerSecondLeast = 8U << 10;  // on the worst link that still counts as one

uint64_t bytes_in(const std::vector<RowBatch>& batches, bool are_answered) {
  uint64_t bytes = 0;
  for (const RowBatch& batch : batches)
    for (const TargetRow* row : batch.rows) bytes += batch.answer.has_value() == are_answered ? row->bytes : 0;
  return bytes;
}

bool was_reached(const RowBatch& batch) { return batch.answer || batch.is_suspect; }

bool shows_congestion(const RowBatch& batch) {
  return batch.answer && !*batch.answer &&
         (batch.blame == Blame::target || batch.answer->error().code == Errc::timeout);
}

}  // namespace

void UplinkRequest::add(TableSender& table) {
  const RowQuota selected = table.selected();
  if (selected.rows == 0) return;
  tables_.push_back(&table);
  size_ = size_ + selected;
  due_at_ = std::min(due_at_, clock_.now() + kFillRequestWithin);
}

void UplinkRequest::remove(TableSender& table) {
  if (std::erase(tables_, &table) > 0) size_ = size_ - table.selected();
}

bool UplinkRequest::is_due() const { return clock_.now() >= due_at_ || !(connection_.window().size() - size_).any(); }

Task<const TableSender*> UplinkRequest::send() {
  if (tables_.empty() || !co_await connection_.connect()) co_return nullptr;
  const Instant began = clock_.now();
  std::vector<TableSender::Exchange> exchanges;
  exchanges.reserve(tables_.size());  // batches point into them
  std::vector<RowBatch> batches;
  for (TableSender* table : tables_) {
    exchanges.push_back(co_await table->begin_exchange());
    if (connection_.is_stopped()) co_return nullptr;
    std::vector<RowBatch> own = std::exchange(exchanges.back().rows.batches, {});
    batches.insert(batches.end(), std::make_move_iterator(own.begin()), std::make_move_iterator(own.end()));
  }

  for (RowBatch& batch : batches) batch.sent_at = clock_.wall();
  const Instant sent = clock_.now();
  const Duration transfer = seconds(static_cast<int64_t>(bytes_in(batches, false) / kBytesPerSecondLeast));
  Status link =
      co_await connection_.target().write(batches, to_seconds(clock_.wall()), sent + kAnswerWithin + transfer);
  if (connection_.is_stopped()) co_return nullptr;
  if (link && std::ranges::none_of(batches, was_reached))
    link = fail(Errc::io, "the target answered none of the requests");
  connection_.window().note_response(clock_.now() - sent, !link || std::ranges::any_of(batches, shows_congestion));
  const uint64_t answered_bytes = bytes_in(batches, true);

  auto next = std::make_move_iterator(batches.begin());
  for (TableSender::Exchange& exchange : exchanges) {
    const auto first = std::exchange(next, next + std::ssize(exchange.rows.rows));
    exchange.rows.batches.assign(first, next);
  }
  batches = std::vector<RowBatch>();
  const TableSender* const left_out = co_await settle(std::move(exchanges), std::move(link));
  co_await connection_.limit_rate(began, answered_bytes);
  co_return left_out;
}

Task<const TableSender*> UplinkRequest::settle(std::vector<TableSender::Exchange> exchanges, Status link) {
  const bool is_rows_fault = !link && !connection_.target().retry_after();
  const Status rows_error = is_rows_fault ? link : Status{};
  const TableSender* left_out = nullptr;
  bool has_answered = link.has_value(), has_row_broken_link = false;
  for (size_t i = 0; i < tables_.size(); ++i) {
    const bool is_reached = std::ranges::any_of(exchanges[i].rows.batches, was_reached);
    if (link && !is_reached) {
      if (left_out == nullptr) left_out = tables_[i];
      continue;
    }
    const TableSender::Evidence evidence =
        co_await tables_[i]->end_exchange(std::move(exchanges[i]), rows_error, tables_.size() > 1);
    if (connection_.is_stopped()) co_return nullptr;
    has_answered |= evidence.has_accepted || (is_rows_fault && is_reached);
    has_row_broken_link |= evidence.has_row_broken_link;
  }
  // A row that breaks the link has its own backoff. If the link had one, too, the row would always be due first.
  if (has_answered || has_row_broken_link) connection_.note_answer();
  if (!link && !has_row_broken_link) connection_.note_failure(link.error());
  co_return left_out;
}

}  // namespace ringlet
