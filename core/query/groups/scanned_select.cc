// A SELECT in Cassandra's order, from the pieces of a scan: each window or partition is one result row, except for aggregates without GROUP BY.
#include "core/query/groups/select_reader.h"

namespace ringlet {
namespace {

class ScannedSelect final : public SelectReader {
 public:
  using SelectReader::SelectReader;

  Task<Result<RowsResult>> run() override {
    CO_TRY_STATUS(resume());
    CO_TRY(const size_t first, first_range(request_.bound, resumed_));
    std::vector<ReadRange> ranges;
    for (size_t i = first; i < request_.bound.range_count() && rows_wanted() != 0; ++i) {
      ReadRange range = request_.bound.read_range(i);
      if (!resumed_ || resume_after(range, resumed_->at())) ranges.push_back(std::move(range));
    }
    CO_TRY_STATUS(co_await read(std::move(ranges)));
    if (is_one_row_) {
      CO_TRY_STATUS(run_.finish(cells_));
      CO_TRY_STATUS(count_result_row());
    }
    co_return take_page();
  }

 private:
  Status begin_partition() override {
    state_.prefix = counts_.prefix;
    state_.remaining_in_partition = request_.bound.per_partition_limit;
    if (!resumed_ || !resumed_->begun || resumed_->prefix != state_.prefix) return {};
    had_row_ = resumed_->had_live_row;
    state_.remaining_in_partition = std::min(state_.remaining_in_partition, resumed_->remaining_in_partition);
    return {};
  }

  Status take_row(BytesView) override {
    TRY_STATUS(run_.add(input_, cells_));
    return finish_row();
  }

  Status take_piece(const series::Piece& piece) override {
    if (plan_.distinct()) return piece.has_rows ? take_row({}) : Status{};
    if (!piece.times.empty()) return take_first_point(piece);
    for (size_t i = 0; i < piece.windows.size() && !stops_ && !skips_partition_; ++i) TRY_STATUS(take_window(piece, i));
    return {};
  }

  Status take_first_point(const series::Piece& piece) {
    const Table& table = *plan_.table();
    std::vector<Bytes> clustering(table.clustering.size());
    Bytes row;
    RowBuilder builder(row);
    for (size_t i = 0; i < piece.columns.size(); ++i) {
      if (!piece.columns[i].has(0)) continue;
      const Column& column = i < clustering.size() ? table.clustering[i] : *table.find(scan_->scan.fields[i].column);
      const series::Word word = piece.columns[i].values[0];
      TRY(Bytes value, scan_->kinds[i] == series::Kind::bytes ? Result<Bytes>(piece.bytes[static_cast<size_t>(word)])
                                                              : cql::from_word(*column.type, word));
      if (i < clustering.size())
        clustering[i] = std::move(value);
      else
        builder.cell({.column = column.id, .at = Timestamp{0}, .value = value});
    }
    builder.finish();
    const std::vector<BytesView> views(clustering.begin(), clustering.end());
    TRY_STATUS(input_.row(views, row, request_.now));
    Status taken = take_row({});
    input_.no_row();
    return taken;
  }

  Status take_window(const series::Piece& piece, size_t index) {
    request_.evaluation.context.begin_work();
    const auto [first, rows] = piece.windows[index];
    series::Window window;
    if (scan_->floor) {
      TRY(window, scan_->floor->at(first));
      store_big(time_, first);
      TRY_STATUS(input_.row({&clustering_, 1}, {}, request_.now));
    }
    if (!run_.group_is_open()) run_.open_group_at(input_);
    const series::Summary* const summaries = piece.summaries.data() + index * scan_->kinds.size();
    for (size_t call = 0; call < scan_->inputs.size(); ++call) {
      const auto add = [&](cql::AggregateState& own) {
        return scan_->add(call, piece, summaries, rows, input_, run_.state(), own);
      };
      TRY_STATUS(run_.state().add_to(call, add));
    }
    TRY_STATUS(finish_row());
    if (!stops_ || skips_partition_ || !scan_->floor) return {};
    const Table& table = *plan_.table();
    state_.position =
        cql::position_of_time(table, plan_.reversed() == table.clustering[0].descending ? window.last : window.first);
    state_.begun = state_.had_live_row = true;
    return {};
  }

  Status finish_row() {
    if (is_one_row_) return {};
    TRY_STATUS(run_.finish_group(cells_));
    TRY_STATUS(count_result_row());
    if (state_.remaining_in_partition != UINT64_MAX) --state_.remaining_in_partition;
    skips_partition_ = state_.remaining_in_partition == 0;
    stops_ = rows_wanted() == 0;
    return {};
  }

  const bool is_one_row_ = plan_.selection().aggregates() && !plan_.selection().groups();
  char time_[8] = {};
  const BytesView clustering_{time_, sizeof time_};
};

}  // namespace

std::unique_ptr<SelectReader> make_scanned_select(const SelectRequest& request, ReadSource& source,
                                                  const RequestContext& context, const cql::ScanPlan* scan) {
  return std::make_unique<ScannedSelect>(request, source, context, scan);
}

}  // namespace ringlet
