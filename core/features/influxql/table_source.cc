// To merge series by time, each gets a buffer, and a short scan refills it. Buffers end between milliseconds, because the rows of one
// millisecond need not be stored in the order of their times.
#include "core/features/influxql/table_source.h"

#include <charconv>

#include <cmath>
#include "core/features/influxql/field_tests.h"
#include "core/features/influxql/series_list.h"
#include "core/influxql/operators/evaluate.h"
#include "core/influxql/time_range.h"
#include "core/series/field_value.h"

namespace ringlet::influxql {
namespace {

using series::Piece;
using Wants = series::Scan::Wants;

constexpr size_t kSeriesPerScan = 256;

class TableSource final : public Source {
 public:
  TableSource(Execution& execution, const Plan& plan, const Measurement& measurement, std::span<const std::string> tags,
              bool needs_rows)
      : execution_(execution),
        plan_(plan),
        measurement_(measurement),
        needs_rows_(needs_rows),
        list_(execution, plan, measurement, tags),
        table_(execution, measurement) {
    for (size_t slot = 1; slot < plan.input_width(); ++slot)
      if (list_.is_known[slot] == 0) bind(slot);
    if (!needs_rows)  // SHOW asks whether the tags alone meet the whole condition
      list_.condition =
          take_field_tests(plan.condition, [this](uint32_t slot) { return testable(slot); }, table_.scan.tests);
    if (plan.series.is_all() && !list_.splits_partitions) list_.require_rows(table_.scan);
    for (size_t i = 1; i < list_.labels.size(); ++i)
      if (const Column* label = list_.labels[i]; SeriesList::is_in_rows(label) && !list_.precedes_time(*label))
        row_labels_.emplace_back(i, table_.add_field(*label));
    can_summarize_ = !plan.calls.empty() && !list_.splits_partitions &&
                     measurement.description.time->kind == ColumnKind::clustering &&
                     std::ranges::none_of(plan.results, [this](const Expr& result) { return shows_field(result); });
    for (const Call& call : plan.calls) {
      const auto found = std::ranges::find(bindings_, call.slot, &Binding::slot);
      call_bindings_.push_back(found == bindings_.end() ? nullptr : &*found);
      can_summarize_ &= needs_of(plan, call) != 0 && (found == bindings_.end() || has_summary(*found, call));
    }
  }

  Task<Status> open(Window times, ListPart& part) override {
    const GroupKey name(&measurement_.name, 1);
    if (part.precedes(name, part.after) || part.precedes(part.last, name)) co_return Status{};
    listed_times_ = times;
    if (!plan_.results.empty() && plan_.series.is_all() &&
        std::ranges::count(bindings_, true, &Binding::is_selected) == 0)
      co_return Status{};
    if (can_summarize_ && list_.labels.size() == 1 && list_.condition.is_true())
      series.push_back({{measurement_.name}});  // stands for all partitions
    else
      CO_TRY_STATUS(co_await list_.find(plan_.series.is_all() || needs_rows_ ? times : Window{},
                                        needs_rows_ || !plan_.series.is_all(), part, series));
    sorted_ = part.sorted;
    series::Scan& scan = table_.scan;
    scan.wants = can_summarize_ && list_.is_decided ? Wants::summaries : Wants::points;
    if (scan.wants == Wants::points) co_return Status{};
    scan.windows = plan_.windows;
    for (size_t i = 0; i < plan_.calls.size(); ++i)
      if (call_bindings_[i] != nullptr) scan.fields[call_bindings_[i]->field].needs |= needs_of(plan_, plan_.calls[i]);
    co_return Status{};
  }

  bool can_merge() const override { return true; }

  Task<Status> read(SourceRead read, RowConsumer& consumer) override {
    read_ = read;
    if (series[read.begin].is_folded) return read_folded(consumer);
    if (table_.scan.wants == Wants::summaries) return read_summaries(consumer);
    return read.is_merged && read.end - read.begin > 1 ? read_merged(consumer) : read_each(consumer);
  }

  Task<void> close() override {
    co_await table_.close();
    table_.scan.ranges = std::vector<ReadRange>();
    piece_ = nullptr;
  }

 private:
  struct Binding {  // of a slot to a field of the scan
    size_t slot, field;
    const Column* column;
    series::Kind kind;
    ValueType type;
    bool is_selected, is_tag;
    bool is_float = column->type->kind == TypeKind::float_;
    std::vector<series::ScannedColumn> numbers =
        {};  // that the scan cannot merge. `column` is then the text, if that is shown
  };
  struct Cursor {
    size_t series = 0;
    Window times;  // that are left
    uint64_t rows_max = 0;
    Rows rows = {};
    size_t at = 0;
    bool has_begun = false, has_ended = false;
  };

  // --- planning ---

  Binding& add_binding(size_t slot, const Column& column, std::optional<ColumnId> fallback = {}) {
    const Input& input = plan_.inputs[slot - 1];
    return bindings_.emplace_back(slot, table_.add_field(column, fallback), &column, series::kind_of(*column.type),
                                  input.type, input.is_selected, input.is_tag);
  }

  void bind_numbers(size_t slot, const series::Columns& numbers, const Column* text) {
    const bool scan_merges = text == nullptr && numbers.size() <= 2 && numbers[0]->type->kind == TypeKind::double_ &&
                             (numbers.size() == 1 || series::kind_of(*numbers[1]->type) == series::Kind::integer);
    Binding& binding = add_binding(slot, text != nullptr ? *text : *numbers[0],
                                   scan_merges && numbers.size() == 2 ? std::optional(numbers[1]->id) : std::nullopt);
    if (scan_merges) return;
    for (const Column* column : numbers) binding.numbers.push_back({column, table_.add_field(*column)});
  }

  void bind(size_t slot) {
    const Input& input = plan_.inputs[slot - 1];
    const Key& key = *list_.key_for(input.name, input.is_tag);
    if (input.is_tag || key.numbers.empty()) {
      if (input.is_tag || key.type == input.type || std::max(key.type, input.type) <= ValueType::integer)
        add_binding(slot, *key.column);
    } else if (input.type <= ValueType::integer) {
      bind_numbers(slot, key.numbers, input.shows_text ? key.text : nullptr);
    } else if (input.type == ValueType::text && key.text != nullptr) {
      add_binding(slot, *key.text);
    } else if (input.type == ValueType::boolean && key.numbers.back()->type->kind == TypeKind::boolean) {
      add_binding(slot, *key.numbers.back());
    }
  }

  // A float column is shown with its shortest decimal digits, which compare differently.
  std::optional<TestableField> testable(uint32_t slot) const {
    const auto binding = std::ranges::find(bindings_, slot, &Binding::slot);
    if (binding == bindings_.end() || binding->is_tag || binding->is_float || !binding->numbers.empty() ||
        binding->kind == series::Kind::bytes || binding->column->type->kind == TypeKind::counter ||
        (binding->type != ValueType::real && binding->kind != kind_of(binding->type)))
      return std::nullopt;
    return TestableField{static_cast<uint32_t>(binding->field), binding->kind, binding->type};
  }

  bool shows_field(const Expr& expr) const {
    if (expr.op == Op::column) return expr.slot < plan_.input_width() && list_.is_known[expr.slot] == 0;
    return std::ranges::any_of(expr.args, [this](const Expr& argument) { return shows_field(argument); });
  }

  static bool has_summary(const Binding& binding, const Call& call) {
    if (!binding.numbers.empty()) return false;
    return call.aggregate == Aggregate::count || call.aggregate >= Aggregate::first ||
           (binding.kind != series::Kind::bytes && binding.kind == kind_of(binding.type));
  }

  // --- the scan ---

  // Goes to the beginning of a series. A new scan reaches up to `end`, or further while the series are read in their order.
  Task<void> seek(size_t index, size_t end, Window times, uint64_t rows_hint) {
    series::Scan& scan = table_.scan;
    const bool is_in_order = scan.ranges.empty() || (scan.times == times && index > current_);
    current_ = index;
    if (is_in_order && !scan.ranges.empty() && index < scan_end_) co_return;
    co_await close();
    if (is_in_order && times == read_.times && plan_.series.is_all()) end = series.size();
    scan_end_ = std::min(end, index + (list_.splits_partitions ? 1 : kSeriesPerScan));
    scan.times = times;
    scan.rows_hint = static_cast<uint32_t>(std::min<uint64_t>(rows_hint, INT32_MAX) + 1);
    for (piece_series_ = index; index < scan_end_; ++index) {
      const Series& one = series[index];
      scan.ranges.push_back({.first_prefix = one.prefix,
                             .one_partition = !one.prefix.empty(),
                             .slices = {{one.position, one.position + Slice{}.end}},
                             .static_row = false,
                             .reversed = read_.is_descending != measurement_.description.time->descending});
    }
  }

  // Whether `piece_` is one of the current series. Set it to null when it is used up.
  Task<Result<bool>> has_piece() {
    while (piece_series_ < scan_end_ && (piece_ == nullptr || piece_series_ < current_)) {
      if (piece_ != nullptr) table_.skip_partition();
      CO_TRY(piece_, co_await table_.next());
      piece_at_ = 0;
      while (piece_series_ < scan_end_ &&
             (piece_ == nullptr || !piece_->prefix.starts_with(series[piece_series_].prefix)))
        ++piece_series_;
    }
    co_return piece_series_ == current_;
  }

  Value value(const Binding& binding, series::Word word) {
    const Value stored =
        binding.kind == series::Kind::bytes ? value_of(*binding.column->type, piece_->bytes[word], texts_)
        : binding.is_float ? Value::of_real(series::widened_decimal(static_cast<float>(std::bit_cast<double>(word))))
                           : Value{word, 0, binding.kind == series::Kind::real ? ValueType::real : ValueType::integer};
    return stored.type == binding.type ? stored : cast(stored, binding.type);
  }

  Task<Status> read_folded(RowConsumer& consumer) {
    co_await close();
    ListPart part{.cut = ListPart::Cut::by_token,
                  .only = GroupKey(series[read_.begin].key).first(plan_.tags.size() + 1),
                  .sorted = sorted_.lock()};
    SourceRead all = read_;
    all.begin = 0;
    consumer.expect_unsorted_series(list_.slots_of_labels());
    Status status;
    do {
      const auto source = table_source(execution_, plan_, measurement_, plan_.tags, false);
      status = co_await source->open(listed_times_, part);
      all.end = source->series.size();
      if (status && all.end != 0) status = co_await source->read(all, consumer);
      co_await source->close();
    } while (status && !part.next_prefix.empty());
    consumer.expect_unsorted_series({});
    co_return status;
  }

  // --- summaries ---

  bool add_summaries() {
    const size_t fields = table_.scan.fields.size();
    partials_.resize(plan_.calls.size());
    texts_.clear();
    for (size_t window = 0; window < piece_->windows.size(); ++window) {
      for (size_t i = 0; i < partials_.size(); ++i) {
        if (call_bindings_[i] == nullptr) continue;
        const series::Summary& summary = piece_->summaries[window * fields + call_bindings_[i]->field];
        partials_[i].summary = summary.count == 0 ? nullptr : &summary;
        if (summary.count == 0 || !plan_.calls[i].is_selector()) continue;
        const Aggregate by = plan_.calls[i].aggregate;
        const series::Sample sample = by == Aggregate::min     ? summary.min
                                      : by == Aggregate::max   ? summary.max
                                      : by == Aggregate::first ? summary.first
                                                               : summary.last;
        partials_[i] = {&summary, sample.time, value(*call_bindings_[i], sample.value)};
      }
      if (!read_.summaries_to->add(piece_->windows[window].first, partials_, list_.row)) return false;
    }
    return true;
  }

  Task<Status> read_summaries(RowConsumer& consumer) {
    for (size_t index = read_.begin; index < read_.end; ++index) {
      co_await seek(index, read_.end, read_.times, plan_.rows.end());
      if (plan_.keeps_rows) list_.enter(series[index]);
      for (;; piece_ = nullptr) {
        CO_TRY(const bool has_more, co_await has_piece());
        if (!has_more) break;
        if (!add_summaries()) table_.skip_partition();
        CO_TRY(std::ignore, co_await consumer.take({}));
      }
    }
    co_return Status{};
  }

  // --- rows ---

  [[gnu::noinline]] Value unusual_value(const Binding& binding) {
    if (binding.is_tag)
      return texts_.keep(tag_value(text_of(*binding.column->type, *piece_, binding.field, piece_at_)));
    if (const double number = series::number_at(binding.numbers, *piece_, piece_at_); !std::isnan(number))
      return cast(Value::of_real(number), binding.type);
    if (series::holds_numbers(*binding.column->type) || !piece_->columns[binding.field].has(piece_at_)) return {};
    return texts_.keep_text(text_of(*binding.column->type, *piece_, binding.field, piece_at_));
  }

  // Puts the piece's next row into the list's. Returns whether it belongs to the series and has a selected field.
  bool load_row() {
    for (const auto& [label, field] : row_labels_)
      if (text_of(*list_.labels[label]->type, *piece_, field, piece_at_) != series[current_].key[label]) return false;
    bool is_wanted = plan_.results.empty();
    list_.row[0] = Value::of_time(piece_->times[piece_at_]);
    for (const Binding& binding : bindings_) {
      const series::PointColumn& column = piece_->columns[binding.field];
      Value& slot = list_.row[binding.slot];
      if (binding.is_tag || !binding.numbers.empty())
        slot = unusual_value(binding);
      else
        slot = column.has(piece_at_) ? value(binding, column.values[piece_at_]) : Value{};
      is_wanted |= binding.is_selected && !slot.is_null();
    }
    return is_wanted;
  }

  // Returns false if the buffer is full before the piece is used up.
  bool buffer_piece(Cursor& cursor, const Expr& condition, size_t bytes_max) {
    const size_t width = plan_.input_width();
    std::vector<Value>& values = cursor.rows.values;
    texts_.clear();
    for (; piece_at_ < piece_->times.size(); ++piece_at_) {
      if (cursor.rows.bytes() > bytes_max || values.size() >= cursor.rows_max * width) {
        if (cursor.rows.bytes() * 2 > execution_.bytes_max()) return false;  // refill() fails
        const Window last = millisecond_of(values[values.size() - width].integer());
        if (!last.contains(piece_->times[piece_at_])) {
          cursor.times = read_.is_descending ? Window{cursor.times.first, last.first - 1}
                                             : Window{last.last + 1, cursor.times.last};
          return false;
        }
      }
      if (!load_row() || !evaluate(condition, list_.row.data()).is_true()) continue;
      for (size_t slot = 0; slot < width; ++slot)
        values.push_back(list_.is_known[slot] != 0 ? list_.row[slot] : cursor.rows.keep(list_.row[slot]));
    }
    return true;
  }

  Task<Status> refill(Cursor& cursor, size_t bytes_max, Charge& memory) {
    const Expr condition = list_.enter(series[cursor.series]);
    if (!cursor.has_begun || current_ != cursor.series)
      co_await seek(cursor.series, cursor.has_begun ? cursor.series + 1 : read_.end, cursor.times,
                    condition.is_true() ? cursor.rows_max : UINT32_MAX);
    cursor.has_begun = true;
    cursor.at = 0;
    const size_t others = memory.bytes() - cursor.rows.bytes() * 2;  // a vector may be half empty
    cursor.rows.clear();
    for (bool has_room = true; has_room;) {
      CO_TRY(const bool has_more, co_await has_piece());
      cursor.has_ended = !has_more;
      has_room = has_more && buffer_piece(cursor, condition, bytes_max);
      if (has_room) piece_ = nullptr;
      CO_TRY_STATUS(memory.set(others + cursor.rows.bytes() * 2));
    }
    cursor.rows.sort_by_time(plan_.input_width(), read_.is_descending);
    co_return Status{};
  }

  Task<Status> read_each(RowConsumer& consumer) {
    Charge memory(execution_);
    Cursor cursor;
    for (size_t index = read_.begin; index < read_.end; ++index) {
      cursor = {index, read_.times, read_.rows_hint, std::move(cursor.rows)};
      for (bool wants_more = true; wants_more && !cursor.has_ended; cursor.rows_max = UINT32_MAX) {
        CO_TRY_STATUS(co_await refill(cursor, kBatchBytes, memory));
        CO_TRY(wants_more, co_await consumer.take(cursor.rows.values));
      }
    }
    co_return Status{};
  }

  Task<Status> read_merged(RowConsumer& consumer) {
    const size_t width = plan_.input_width(), count = read_.end - read_.begin,
                 bytes_each = execution_.buffer_bytes() / 2 / count;
    Charge memory(execution_);
    CO_TRY_STATUS(memory.set(count * sizeof(Cursor) + 2 * kBatchBytes));
    std::vector<Cursor> cursors(count);
    std::vector<std::pair<Time, Cursor*>> heap;
    const auto enqueue = [&](Cursor& cursor) {
      if (cursor.at == cursor.rows.values.size()) return;
      const Time time = cursor.rows.values[cursor.at].integer();
      heap.emplace_back(read_.is_descending ? ~time : time, &cursor);
      std::ranges::push_heap(heap, std::greater());
    };
    for (size_t i = 0; i < count; ++i) {
      cursors[i] = {read_.begin + i, read_.times,
                    std::min<uint64_t>(read_.rows_hint, bytes_each / (width * sizeof(Value)) + 1)};
      CO_TRY_STATUS(co_await refill(cursors[i], bytes_each, memory));
      enqueue(cursors[i]);
    }
    for (std::vector<Value> merged; !heap.empty();) {
      std::ranges::pop_heap(heap, std::greater());
      Cursor& cursor = *heap.back().second;
      heap.pop_back();
      for (size_t slot = 0; slot < width; ++slot) merged.push_back(cursor.rows.values[cursor.at++]);
      const bool is_used_up = cursor.at == cursor.rows.values.size();
      if (is_used_up || merged.size() * sizeof(Value) >= kBatchBytes) {
        CO_TRY(const bool wants_more, co_await consumer.take(merged));
        if (!wants_more) break;
        merged.clear();
      }
      if (is_used_up && !cursor.has_ended) CO_TRY_STATUS(co_await refill(cursor, bytes_each, memory));
      enqueue(cursor);
    }
    co_return Status{};
  }

  Execution& execution_;
  const Plan& plan_;
  const Measurement& measurement_;
  const bool needs_rows_;
  SeriesList list_;
  TableScan table_;
  std::vector<Binding> bindings_;
  std::vector<const Binding*> call_bindings_;          // null: the table lacks the call's field
  std::vector<std::pair<size_t, size_t>> row_labels_;  // labels that each row must have, and their fields
  bool can_summarize_ = false;

  Window listed_times_;
  std::weak_ptr<SortedSeries> sorted_;
  SourceRead read_;
  size_t current_ = 0, scan_end_ = 0, piece_series_ = 0;  // indexes of series
  Piece* piece_ = nullptr;
  size_t piece_at_ = 0;
  std::vector<Evaluation::Partial> partials_;
  Rows texts_;
};

}  // namespace

std::unique_ptr<Source> table_source(Execution& execution, const Plan& plan, const Measurement& measurement,
                                     std::span<const std::string> tags, bool needs_rows) {
  return std::make_unique<TableSource>(execution, plan, measurement, tags, needs_rows);
}

}  // namespace ringlet::influxql
