// With a condition on tags, a scan first lists a batch of matching partitions and then reads only those.
#include "core/query/groups/select_reader.h"

#include <algorithm>

#include "core/base/answer_too_large.h"
#include "core/cql/groups/group_plan.h"
#include "core/data/keys.h"
#include "core/data/reconcile.h"
#include "core/data/row_position.h"
#include "core/query/matching_ranges.h"
#include "core/query/read_limits.h"

namespace ringlet {
namespace {

size_t partitions_in_batch(const ReadRange& range) {
  constexpr size_t kSlicesInBatch = 512;
  return kSlicesInBatch / std::max<size_t>(range.slices.size(), 1) + 1;
}

}  // namespace

SelectReader::SelectReader(const SelectRequest& request, ReadSource& source, const RequestContext& context,
                           const cql::ScanPlan* scan)
    : request_(request),
      plan_(request.plan),
      context_(context),
      scan_(scan),
      run_(plan_.selection(), request.evaluation, answer_bytes_max(context)),
      input_(plan_.shape()),
      is_paged_(request.page_size > 0 && (plan_.selection().groups() || !plan_.selection().aggregates())),
      rows_left_in_page_(is_paged_ ? static_cast<uint64_t>(request.page_size) : UINT64_MAX),
      source_(source),
      answer_(context.memory, MemoryShare::For::answer) {}

Status SelectReader::resume() {
  TRY(resumed_, resumed_state(request_));
  state_.table = request_.data;
  state_.of_groups = plan_.group_plan() != nullptr;
  state_.remaining = std::min(request_.bound.limit, resumed_ ? resumed_->remaining : UINT64_MAX);
  return {};
}

Status SelectReader::count_result_row() {
  ++page_rows_;
  --rows_left_in_page_;
  if (state_.remaining != UINT64_MAX) --state_.remaining;
  const size_t wanted = answer_memory(cells_.size()), bytes_max = answer_bytes_max(context_);
  const bool has_memory = wanted <= kAnswerBytesFree || answer_.grow_to(wanted);
  if (is_paged_) {
    if (!has_memory || cells_.size() >= std::min(kPageBytesMax, bytes_max / 4)) rows_left_in_page_ = 0;
    return {};
  }
  if (has_memory && cells_.size() <= bytes_max) return {};
  needs_rows_ = plan_.group_plan() == nullptr;  // rows leave more memory for the response
  if (cells_.size() < bytes_max / 4) return no_answer_memory();
  return answer_too_large("the response is larger than " + std::to_string(cells_.size() >> 10) +
                          " KiB: use paging, or a LIMIT");
}

RowsResult SelectReader::take_page() {
  RowsResult result;
  result.metadata = plan_.selection().metadata();
  result.row_count = page_rows_;
  result.cells = std::move(cells_);
  if (rows_left_in_page_ == 0 && state_.remaining != 0) result.paging_state = encode_paging_state(state_);
  return result;
}

Task<Status> SelectReader::read(std::vector<ReadRange> ranges) {
  stops_ = false;
  if (ranges.empty()) co_return Status{};
  for (ReadRange& range : ranges) range.counts = context_.trace != nullptr ? &counts_.sources : nullptr;
  if (scan_ != nullptr && (!scan_->tests_tags || plan_.distinct())) {
    series::Scan scan = scan_->scan;
    scan.ranges = std::move(ranges);
    scan.tags = tag_filter_of(request_);
    co_return co_await read_pieces(scan, nullptr);
  }
  for (size_t i = 0; i < ranges.size() && !stops_; ++i) {
    Task<Status> reading = scan_ != nullptr ? read_matching(ranges[i]) : read_tagged(ranges[i]);
    CO_TRY_STATUS(co_await std::move(reading));
  }
  co_return Status{};
}

Task<Result<bool>> SelectReader::sort(std::vector<ReadRange> ranges, SortedPieces& sorted) {
  sorting_ = &sorted;
  series::Scan list = listing();
  list.ranges = ranges;
  stops_ = false;
  Task<Status> reading = sorted.is_list ? read_pieces(list, nullptr) : read(std::move(ranges));
  const Status status = co_await std::move(reading);
  sorting_ = nullptr;
  CO_TRY_STATUS(status);
  co_return !std::exchange(stops_, false);
}

Status SelectReader::add_to_sort(const series::Piece& piece) {
  if (!request_.bound.where.filter.matches_tags(input_)) return {};
  Bytes key;
  TRY_STATUS(plan_.group_plan()->append_line(input_, run_.state(), key));
  sorting_->add(key, piece);
  return {};
}

Status SelectReader::take_sorted(const series::Piece& piece, Seconds now) {
  tags_time_ = now;
  TRY_STATUS(take(piece, nullptr));
  return end_partition();
}

series::Scan SelectReader::listing() const {
  series::Scan scan;
  scan.now = scan_->scan.now;
  scan.checks_rows = false;
  scan.tags = tag_filter_of(request_);
  return scan;
}

Task<Status> SelectReader::read_listed(SortedPieces& list, Bytes line, ReadRange range) {
  MUST(list.is_list && !range.slices_of_first);
  CO_TRY_STATUS(co_await list.records.seek(std::move(line)));
  tags_time_ = list.now;
  range.one_partition = true;
  range.counts = context_.trace != nullptr ? &counts_.sources : nullptr;
  series::Scan scan = scan_->scan;
  series::Piece piece;
  stops_ = false;
  // A scan reads ahead, and a few partitions may fill the page, so the first batches are small.
  for (size_t batch = 16; !stops_ && !list.records.record().empty(); batch *= 2) {
    batch = std::min(batch, partitions_in_batch(range));
    scan.ranges.clear();
    listed_tags_.clear();
    for (size_t bytes = 0;
         !list.records.record().empty() && bytes <= kScanBytesCharged / 4 && scan.ranges.size() < batch;) {
      bytes += list.records.record().size();
      list.read(piece);
      scan.ranges.emplace_back(range).first_prefix = piece.prefix;
      listed_tags_.emplace(piece.prefix, piece.static_row);
      CO_TRY_STATUS(co_await list.records.next());
    }
    CO_TRY_STATUS(co_await read_pieces(scan, nullptr));
  }
  co_return Status{};
}

Task<Status> SelectReader::read_matching(ReadRange range) {
  const size_t batch_max = partitions_in_batch(range);
  matching_max_ = static_cast<size_t>(std::min<uint64_t>(rows_wanted(), batch_max));
  series::Scan list = listing(), scan = scan_->scan;
  for (;; matching_max_ = std::min(4 * matching_max_, batch_max)) {
    std::vector<Bytes> matching;
    list.ranges = {range};
    CO_TRY_STATUS(co_await read_pieces(list, &matching));
    if (matching.empty()) co_return Status{};
    const bool has_more = std::exchange(stops_, false);
    scan.ranges.clear();
    for (const Bytes& prefix : matching) scan.ranges.push_back(one_partition_of(range, prefix));
    CO_TRY_STATUS(co_await read_pieces(scan, nullptr));
    if (stops_ || !has_more || !resume_after(range, {matching.back(), {}})) co_return Status{};
  }
}

Task<Status> SelectReader::read_pieces(const series::Scan& scan, std::vector<Bytes>* matching) {
  const SeriesSource& from = request_.series;
  CO_TRY(const auto read, co_await read_series(*from.coordinator, from.table, scan, from.options, context_));
  Status status;
  while (status && !stops_) {
    const auto piece = co_await read->next();
    if (piece && *piece == nullptr) break;
    status = piece ? take(**piece, matching) : fail(piece.error());
    if (status && skips_partition_) read->skip_partition();
    if (status && sorting_ != nullptr && sorting_->records.is_full()) stops_ = !co_await sorting_->records.spill();
  }
  if (const SeriesReadCounts counts = read->counts(); matching == nullptr) {
    counts_.rows += counts.rows;
    counts_.rows_from_columns += counts.rows_from_columns;
    counts_.tombstones += counts.tombstones;
    counts_.partitions += counts.partitions;
  }
  co_await read->close();
  // A scan reads ahead, so only the rows can show whether this page meets too many tombstones.
  needs_rows_ |= !status && status.error().code == Errc::tombstones;
  co_return status ? end_partition() : status;
}

Status SelectReader::take(const series::Piece& piece, std::vector<Bytes>* matching) {
  request_.evaluation.context.begin_work();
  if (piece.is_inexact) {
    needs_rows_ = true;
    return fail(Errc::invalid, "a scan cannot represent an empty number or time");
  }
  if (piece.begins_partition) {
    TRY_STATUS(end_partition());
    if (stops_) return {};
    const auto listed = listed_tags_.find(piece.prefix);
    TRY_STATUS(set_tags(piece.prefix, listed != listed_tags_.end() ? listed->second : piece.static_row));
    if (matching != nullptr) {
      if (request_.bound.where.filter.matches_tags(input_)) matching->push_back(piece.prefix);
      stops_ = matching->size() >= matching_max_ || matching->size() * piece.prefix.size() > kScanBytesCharged / 4;
      return {};
    }
    if (sorting_ != nullptr) return add_to_sort(piece);
    TRY_STATUS(open_partition());
  }
  if (skips_partition_ || stops_) return {};
  had_row_ |= piece.has_rows || !piece.windows.empty() || !piece.times.empty();
  return take_piece(piece);
}

Status SelectReader::set_tags(BytesView prefix, BytesView static_row) {
  TRY(PartitionPrefix partition, read_partition_prefix(prefix));
  counts_.prefix = prefix;
  partition_key_ = std::move(partition.partition_key);
  key_parts_ = split_partition_key(*plan_.table(), partition_key_);
  static_row_ = static_row;
  skips_partition_ = had_row_ = false;
  input_.partition(key_parts_);
  input_.no_row();
  return input_.static_row(static_row_, tags_time_);
}

Status SelectReader::open_partition() {
  is_open_ = true;
  skips_partition_ = !request_.bound.where.filter.matches_tags(input_);
  return skips_partition_ ? Status{} : begin_partition();
}

Status SelectReader::end_partition() {
  if (!std::exchange(is_open_, false) || stops_ || skips_partition_ || had_row_ || !plan_.static_only_rows()) return {};
  if (static_row_.empty() || !row_is_live(static_row_, tags_time_)) return {};
  return request_.bound.where.filter.tests_only_tags() ? take_row({}) : Status{};
}

Task<Status> SelectReader::read_tagged(ReadRange whole) {
  for (MatchingRanges ranges(request_, std::move(whole), context_); !stops_;) {
    const std::optional<ReadRange> range = co_await ranges.next();
    if (!range) break;
    CO_TRY_STATUS(co_await read_rows(*range));
  }
  co_return Status{};
}

Task<Status> SelectReader::read_rows(const ReadRange& range) {
  MemoryShare reading(context_.memory);
  if (range.one_partition)
    reading.set(kPartitionReadBytesCharged);
  else
    CO_TRY_STATUS(co_await take_scan_memory(reading, source_, context_));
  CO_TRY(const auto read, co_await source_.read(range, rows_hint_, context_));
  LiveRows rows(read->stream(), request_.now, range.reversed,
                range.values.empty() ? request_.tombstones.fail : UINT32_MAX, plan_.table().get());
  Status status;
  WorkPace pace;
  for (LiveItem item; status && !stops_;) {
    const auto step = rows.next(item);
    if (step == Step::end) break;
    if (step == Step::blocked) {
      status = co_await read->stream().load(context_);
      continue;
    }
    status = step ? take(item, rows) : fail(step.error());
    if (status && pace.is_time_to_look(item.row.size() + request_.evaluation.context.worked())) {
      status = context_.check();
      co_await Executor::current()->yield_if_due();
    }
  }
  is_open_ = false;
  counts_.tombstones += rows.tombstones();
  co_await read->close();
  co_return status;
}

Status SelectReader::take(const LiveItem& item, LiveRows& rows) {
  request_.evaluation.context.begin_work();
  if (item.kind == LiveItem::Kind::partition) {
    ++counts_.partitions;
    return set_tags(item.prefix, {});
  }
  if (item.kind == LiveItem::Kind::static_row) return set_tags(item.prefix, item.row);
  if (!is_open_) TRY_STATUS(open_partition());
  if (item.kind == LiveItem::Kind::partition_end) return end_partition();
  if (!skips_partition_ && !stops_) {
    had_row_ = true;
    ++counts_.rows;
    TRY_STATUS(split_position(*plan_.table(), item.position, RowReader(item.row).clustering_as_written(), clustering_));
    clustering_views_.assign(clustering_.begin(), clustering_.end());
    TRY_STATUS(input_.row(clustering_views_, item.row, request_.now));
    TRY_STATUS(rows.count_tombstones(input_.dead_cells()));
    TRY(const bool wanted, matches_filter(request_, input_, item.row.size()));
    if (wanted) TRY_STATUS(take_row(item.position));
  }
  if (skips_partition_) rows.skip_partition();
  return {};
}

}  // namespace ringlet
