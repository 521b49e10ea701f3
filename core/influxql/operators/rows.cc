// Texts lie in blocks that grow with their total, so that a row costs no allocation.
#include "core/influxql/operators/rows.h"

#include <algorithm>

namespace ringlet::influxql {

Value Rows::keep_text(std::string_view text) {
  constexpr size_t kBlockBytesMax = 16 << 10;
  if (texts_.empty() || texts_.front().capacity() - texts_.front().size() < text.size()) {
    texts_.emplace_front().reserve(std::max(text.size(), std::min(text_bytes_, kBlockBytesMax)));
    text_bytes_ += sizeof(std::string) + texts_.front().capacity();
  }
  const std::string_view block = texts_.front().append(text);
  return Value::of_text(block.substr(block.size() - text.size()));
}

void Rows::append(Values more) {
  values.insert(values.end(), more.begin(), more.end());
  for (Value& value : std::span(values).last(more.size()))
    if (value.type == ValueType::text) value = keep_text(value.text());
}

void Rows::sort_by_time(size_t width, bool is_descending) {
  size_t ordered = width;
  while (ordered < values.size() &&
         !is_before(values[ordered].integer(), values[ordered - width].integer(), is_descending))
    ordered += width;
  if (ordered >= values.size()) return;
  std::vector<std::pair<Time, const Value*>> order;
  for (size_t at = 0; at < values.size(); at += width)
    order.emplace_back(is_descending ? ~values[at].integer() : values[at].integer(), &values[at]);
  std::ranges::sort(order);
  std::vector<Value> sorted(values.size());
  for (size_t i = 0; i < order.size(); ++i) std::copy_n(order[i].second, width, &sorted[i * width]);
  values = std::move(sorted);
}

void Rows::clear() {
  values.clear();
  texts_.clear();
  text_bytes_ = 0;
}

Point Point::of(Time time, Value value, Values its_row) {
  if (its_row.empty() && value.type != ValueType::text) return {time, value};
  auto kept = std::make_shared<Rows>();
  kept->append(its_row);
  return {time, kept->keep(value), std::move(kept)};
}

}  // namespace ringlet::influxql
