// Memtables have filters as they were written, files have slices: of each file, one bit after the other narrows down its rows.
#include "core/storage/index/filter_slices.h"

#include <algorithm>
#include <map>

namespace ringlet {
namespace {

Bytes numbered(uint32_t number) {
  Bytes position("\x02");
  ByteWriter{position}.big(number);
  return position;
}
uint32_t number_of(BytesView position) { return load_big<uint32_t>(position.data() + 1); }

bool is_set(BytesView bits, uint32_t at) { return at / 8 < bits.size() && (bits[at / 8] >> (at % 8) & 1) != 0; }

Bytes row_of(BytesView value) {
  Bytes row;
  RowBuilder builder(row);
  CellView cell;
  cell.column = ColumnId{3};
  cell.at = Timestamp{1};
  cell.value = value;
  builder.cell(cell);
  builder.finish();
  return row;
}
BytesView value_of(BytesView row) {
  RowReader reader(row);
  CellView cell;
  return reader.next(cell) ? cell.value : BytesView();
}

using Filters = std::vector<const Memtable::WrittenFilter*>;

// Rows are numbered by the length of their filters, the longest first, and a slice ends with the last filter that is long enough for its bit:
// so the slices have as many bits as the filters, though one of those be much longer than the others.
void slice_column(BytesView column_and_part, Filters& filters, Memtable& out) {
  std::ranges::sort(filters, [](const auto* a, const auto* b) {
    return a->filter.size() != b->filter.size() ? a->filter.size() > b->filter.size() : a < b;
  });
  for (uint32_t first = 0; first < filters.size(); first += kRowsOfSlice) {
    auto rows = std::min<uint32_t>(kRowsOfSlice, static_cast<uint32_t>(filters.size()) - first);
    for (uint32_t bit = 0; bit < filters[first]->filter.size() * 8; ++bit) {
      while (filters[first + rows - 1]->filter.size() * 8 <= bit) --rows;
      Bytes slice((rows + 7) / 8, '\0');
      bool any = false;
      for (uint32_t i = 0; i < rows; ++i) {
        if (!is_set(filters[first + i]->filter, bit)) continue;
        slice[i / 8] = static_cast<char>(slice[i / 8] | 1 << (i % 8));
        any = true;
      }
      if (any)
        out.put_row(filter_prefix(column_and_part, bit), numbered(first / kRowsOfSlice), row_of(slice), Sequence{1});
    }
  }
  const Bytes keys = filter_prefix(column_and_part, kKeysOfFilters);
  for (uint32_t i = 0; i < filters.size(); ++i) out.put_row(keys, numbered(i), row_of(filters[i]->place), Sequence{1});
}

class FilterWalk final : public KeySource {
 public:
  FilterWalk(const PinnedEntries& entries, const ValueCondition& condition, Slice keys)
      : entries_(entries), condition_(condition), keys_(std::move(keys)), column_and_part_(condition.ranges[0].first) {
    for (uint32_t bit = 0; bit < condition.all_bits.size() * 8; ++bit)
      if (is_set(condition.all_bits, bit)) bits_.push_back(bit);
    range_.one_partition = true;
    range_.static_row = false;
  }

  Result<Step> next(BytesView, BytesView& key) override {
    if (next_in_memory(key)) return Step::fragment;
    for (;;) {
      if (!stream_ && !open_next()) return Step::end;
      Fragment row;
      TRY(const Step step, stream_->next(row));
      if (step == Step::blocked) return step;
      if (step == Step::end) {
        stream_.reset();
        end_slices();
      } else if (row.kind == Fragment::Kind::row) {
        const uint32_t number = number_of(row.position);
        if (bit_ < bits_.size()) {
          meet(number, value_of(row.row));
        } else if (is_alive(number)) {
          key = value_of(row.row);
          if (is_wanted(key)) return Step::fragment;
        }
      }
    }
  }
  Task<Status> load(const RequestContext& context) override { return stream_->load(context); }
  bool of_partitions() const override { return condition_.of_partition; }

 private:
  bool next_in_memory(BytesView& key) {
    for (; memtable_ < entries_.memtables.size(); ++memtable_, filter_ = 0) {
      const auto& filters = entries_.memtables[memtable_]->values()->filters();
      while (filter_ < filters.size()) {
        const Memtable::WrittenFilter& written = filters[filter_++];
        if (written.at > entries_.at || written.column_and_part != column_and_part_ ||
            !has_all_bits(written.filter, condition_.all_bits))
          continue;
        key = written.place;
        if (is_wanted(key)) return true;
      }
    }
    return false;
  }

  // The next bit of this file; after the last one its keys; then the next file.
  bool open_next() {
    if (file_ == entries_.files.size()) return false;
    const bool of_bit = bit_ < bits_.size();
    range_.first_prefix = filter_prefix(column_and_part_, of_bit ? bits_[bit_] : kKeysOfFilters);
    range_.slices = of_bit ? std::vector<Slice>{Slice{}} : slices_of_keys();
    stream_ = entries_.files[file_]->stream(range_, 0);
    return true;
  }
  void end_slices() {
    ++bit_;
    std::erase_if(alive_, [this](const auto& slice) { return slice.second.bits != bit_; });
    if (!alive_.empty() && bit_ <= bits_.size()) return;
    alive_.clear();
    bit_ = 0;
    ++file_;
  }

  void meet(uint32_t number, BytesView slice) {
    Alive& alive = alive_[number];
    if (alive.bits != bit_) return;  // another bit has none of these
    if (bit_ == 0) alive.rows = slice;
    alive.rows.resize(std::min(alive.rows.size(), slice.size()));
    bool any = false;
    for (size_t i = 0; i < alive.rows.size(); ++i) {
      alive.rows[i] = static_cast<char>(alive.rows[i] & slice[i]);
      any |= alive.rows[i] != 0;
    }
    if (any) ++alive.bits;
  }
  bool is_wanted(BytesView key) const { return key >= keys_.start && key < keys_.end; }
  bool is_alive(uint32_t row) const {
    const auto slice = alive_.find(row / kRowsOfSlice);
    return slice != alive_.end() && is_set(slice->second.rows, row % kRowsOfSlice);
  }

  std::vector<Slice> slices_of_keys() const {
    constexpr size_t kRowsByNumber = 256;  // of more, all are read
    std::vector<Slice> slices;
    for (const auto& [number, alive] : alive_) {
      for (uint32_t i = 0; i < alive.rows.size() * 8; ++i) {
        if (!is_set(alive.rows, i)) continue;
        const Bytes position = numbered(number * kRowsOfSlice + i);
        slices.push_back({position, position + kPositionEnd});
        if (slices.size() > kRowsByNumber) return {Slice{}};
      }
    }
    return slices;
  }

  struct Alive {
    Bytes rows;       // those that have all bits so far
    size_t bits = 0;  // how many that is
  };
  const PinnedEntries& entries_;
  const ValueCondition& condition_;
  const Slice keys_;
  const BytesView column_and_part_;
  std::vector<uint32_t> bits_;
  size_t memtable_ = 0, filter_ = 0, file_ = 0, bit_ = 0;
  std::map<uint32_t, Alive> alive_;  // by the slices' numbers
  ReadRange range_;
  std::unique_ptr<FragmentStream> stream_;
};

}  // namespace

std::unique_ptr<Memtable> slice_filters(const TableRef& entries, const std::vector<Memtable::WrittenFilter>& filters) {
  std::map<Bytes, Filters> columns;
  for (const auto& filter : filters) columns[Bytes(filter.column_and_part)].push_back(&filter);
  auto slices = std::make_unique<Memtable>(entries, Memtable::Tokens::ordered);
  for (auto& [column_and_part, of_column] : columns) slice_column(column_and_part, of_column, *slices);
  return slices;
}

std::unique_ptr<KeySource> walk_filters(const PinnedEntries& entries, const ValueCondition& condition, Slice keys) {
  return std::make_unique<FilterWalk>(entries, condition, std::move(keys));
}

}  // namespace ringlet
