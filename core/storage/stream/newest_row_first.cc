// Reads the newest source ahead as far as its row. If the row is incomplete, a merge gets those fragments again.
#include "core/storage/stream/newest_row_first.h"

#include <algorithm>

#include "core/storage/stream/merge_stream.h"

namespace ringlet {
namespace {

class NewestRowFirst final : public FragmentStream {
 public:
  using Streams = std::vector<std::unique_ptr<FragmentStream>>;
  struct ReadAhead {
    std::unique_ptr<FragmentStream> stream;
    Fragment held[2] = {};  // the partition and its row
    uint8_t count = 0, given = 0;
    bool has_ended = false;
  };
  NewestRowFirst(ReadAhead newest, Streams older, size_t columns, const ReadRange& range)
      : ahead_(std::move(newest)), older_(std::move(older)), columns_(columns), range_(range) {}

  Result<Step> next(Fragment& out) override {
    if (!older_.empty() && status_ && !is_blocked_) decide();
    TRY_STATUS(status_);
    if (is_blocked_) return Step::blocked;
    if (ahead_.given == ahead_.count) return ahead_.has_ended ? Step::end : ahead_.stream->next(out);
    out = ahead_.held[ahead_.given++];
    return Step::fragment;
  }
  Task<Status> load(const RequestContext& context) override {
    is_blocked_ = false;
    return ahead_.stream->load(context);
  }
  void skip_partition() override {
    ahead_.given = ahead_.count;
    ahead_.has_ended = true;
  }

  // True: the older streams were not needed. They stay in older_ while the newest one is blocked or has failed.
  bool decide() {
    while (ahead_.count < 2 && !ahead_.has_ended) {
      Result<Step> step = ahead_.stream->next(ahead_.held[ahead_.count]);
      is_blocked_ = step && *step == Step::blocked;
      if (!step) status_ = fail(step.error());
      if (!step || is_blocked_) return false;
      ahead_.has_ended = *step == Step::end;
      if (ahead_.has_ended) break;
      ahead_.held[ahead_.count++].prefix = range_.first_prefix;  // the stream's view ends with its next step
    }
    const bool is_enough = ahead_.count == 2 && ahead_.held[0].deletion.none() && replaces_older(ahead_.held[1]);
    if (is_enough) {
      ahead_.has_ended = true;
    } else {
      older_.push_back(std::make_unique<NewestRowFirst>(std::exchange(ahead_, {}), Streams{}, columns_, range_));
      ahead_.stream = merge_all(older_, range_.reversed);
    }
    older_.clear();
    return is_enough;
  }

 private:
  bool replaces_older(const Fragment& fragment) const {
    if (fragment.kind != Fragment::Kind::row || !fragment.position.empty()) return false;
    RowReader row(fragment.row);
    Timestamp oldest = row.liveness().at;
    size_t cells = 0;
    for (CellView cell; row.next(cell); ++cells) oldest = std::min(oldest, cell.at);
    return cells == columns_ && !row.bad() && !row.liveness().none() && row.deletion().none() &&
           std::ranges::all_of(older_, [oldest](const auto& other) { return other->newest_timestamp() < oldest; });
  }

  ReadAhead ahead_;
  Streams older_;
  const size_t columns_;
  const ReadRange& range_;
  Status status_;
  bool is_blocked_ = false;
};

}  // namespace

bool has_replaceable_rows(const Table& table) {
  return !table.has_clustering() && !table.is_counter && table.dropped.empty() && table.statics.empty() &&
         std::ranges::none_of(table.regulars, [](const Column& column) { return column.type->is_multi_cell(); });
}

bool read_newest_row_first(std::vector<std::unique_ptr<FragmentStream>>& sources, const Table& table,
                           const ReadRange& range) {
  std::swap(sources.front(), *std::ranges::max_element(sources, {}, &FragmentStream::newest_timestamp));
  NewestRowFirst::Streams older(std::move_iterator(sources.begin() + 1), std::move_iterator(sources.end()));
  auto stream = std::make_unique<NewestRowFirst>(NewestRowFirst::ReadAhead{std::move(sources.front())},
                                                 std::move(older), table.regulars.size(), range);
  const bool reads_one = stream->decide();
  sources.clear();
  sources.push_back(std::move(stream));
  return reads_one;
}

}  // namespace ringlet
