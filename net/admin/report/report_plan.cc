// One statement reads one field of one series in one block.
#include "net/admin/report/report_plan.h"

#include <algorithm>
#include <limits>
#include <ranges>
#include <utility>

#include "core/base/must.h"
#include "core/base/utf8.h"
#include "core/data/identifier.h"

namespace ringlet::http {
namespace {

constexpr size_t kReportKeyBytesMax = 1U << 20, kReportBucketsMax = 1000, kReportBucketBytesMax = 64U << 10;

void add_to_cql_list(std::string& list, const std::string& item) { list += (list.empty() ? "" : ", ") + item; }

// As in line protocol, except that spaces need no escape.
std::string report_series_name(const series::TagList& tags) {
  std::string name;
  const auto append = [&name](const std::string& text, char end) {
    for (const char c : text) name.append(c == ',' || c == '=' ? 1 : 0, '\\') += c;
    name += end;
  };
  for (const auto& [tag, value] : tags) {
    append(tag, '=');
    append(value, ',');
  }
  name.pop_back();
  return printable(name);
}

}  // namespace

Result<ReportPlan> ReportPlan::make(TableRef table, const std::vector<std::string>& columns,
                                    const std::string& aggregate, std::vector<series::TagList> selection) {
  ReportPlan plan;
  plan.table_ = std::move(table);
  plan.description_ = series::describe(*plan.table_);
  plan.aggregate_ = aggregate.empty() || aggregate == "mean" ? "avg" : aggregate;
  plan.selection_ = std::move(selection);
  const series::Description& description = plan.description_;
  if (!description.has_readings())
    return fail(Errc::invalid, plan.table_name() +
                                   " has no clustering column of type timestamp or timeuuid, so it has no series to "
                                   "report: use `ringlet export` for its rows");
  TRY_STATUS(plan.choose_fields(columns));
  for (const Column* one : plan.table_->star()) {
    const bool is_key = description.is_key(*one) || std::ranges::count(description.undecided, one) > 0;
    if (is_key) plan.key_.push_back(one);
    if (is_key || one->kind == ColumnKind::partition_key) plan.listed_.push_back(one);
    if (!is_key && one->kind == ColumnKind::partition_key) plan.buckets_[one->position] = {};
  }
  for (const series::TagList& tags : plan.selection_)
    for (const auto& [name, value] : tags) TRY_STATUS(plan.add_selecting_column(name));
  return plan;
}

// A name with commas is a list, unless a field has that very name.
Status ReportPlan::choose_fields(const std::vector<std::string>& columns) {
  if (columns.empty()) return add_field("");
  for (const std::string& column : columns) {
    if (description_.field(column) != nullptr || !column.contains(',')) {
      TRY_STATUS(add_field(column));
      continue;
    }
    for (const auto part : std::views::split(column, ',')) TRY_STATUS(add_field({part.begin(), part.end()}));
  }
  return {};
}

Status ReportPlan::add_field(const std::string& column) {
  std::string names;
  std::vector<const series::Field*> matches;
  const series::Field* named = description_.field(column);
  for (const series::Field& one : description_.fields) {
    if (one.numbers.empty()) continue;
    add_to_cql_list(names, printable(one.name));
    if (column.empty() || &one == named) matches.push_back(&one);
  }
  if (matches.size() != 1)
    return fail(Errc::invalid, "a report needs a column of " + table_name() + " with numbers or booleans" +
                                   (column.empty() ? "" : ", which '" + printable(column) + "' is not") +
                                   (names.empty() ? "; the table has none" : ": choose one or more of " + names));
  if (std::ranges::count(fields_, matches[0]->column, &series::Field::column) == 0) fields_.push_back(*matches[0]);
  return {};
}

std::string ReportPlan::column_name(const Series& one, const series::Field& field) const {
  if (one.first.empty()) return printable(field.name);
  return fields_.size() == 1 ? one.first : one.first + ' ' + printable(field.name);
}

Status ReportPlan::add_selecting_column(const std::string& tag_name) {
  const series::Tag* tag = description_.tag(tag_name);
  if (tag == nullptr && description_.tag_set != nullptr) return {};
  if (tag == nullptr || (tag->column->kind != ColumnKind::static_ && std::ranges::count(key_, tag->column) == 0))
    return fail(Errc::invalid, "the series of " + table_name() + " have no tag '" + printable(tag_name) +
                                   "': name a static column or a column of their key");
  if (std::ranges::count(listed_, tag->column) == 0) listed_.push_back(tag->column);
  return {};
}

std::string ReportPlan::table_name() const {
  return quote_if_needed(table_->keyspace) + '.' + quote_if_needed(table_->name);
}

series::Statement ReportPlan::listing() const { return series::listing_statement(description_, {}, listed_); }

Status ReportPlan::add_listed(Row row) {
  MUST(row.size() == listed_.size());
  std::vector<BytesView> partition_key;
  for (const auto& part : row.first(table_->partition_key.size())) partition_key.push_back(part.value_or(""));
  series::TagList naming = series::identifying_tags(description_, partition_key), selectable = naming;
  Key key;
  for (size_t i = 0; i < row.size(); ++i) {
    const Column& column = *listed_[i];
    if (!row[i] && column.kind != ColumnKind::static_) return {};  // a partition with only a static row
    if (!row[i] || description_.is_bucket(column)) continue;
    if (column.kind != ColumnKind::static_) key.emplace_back(*row[i]);
    selectable.emplace_back(column.name, series::text_of(*column.type, *row[i]));
    if (column.kind == ColumnKind::clustering) naming.push_back(selectable.back());
  }
  add_buckets(row);
  const auto has_tag = [&](const auto& tag) { return std::ranges::count(selectable, tag) > 0; };
  const auto has_all = [&](const series::TagList& tags) { return std::ranges::all_of(tags, has_tag); };
  if (!selection_.empty() && std::ranges::none_of(selection_, has_all)) return {};
  const auto [added, is_new] = series_.emplace(naming.empty() ? "" : report_series_name(naming), std::move(key));
  if (!is_new) return {};
  for (const series::Field& field : fields_)
    series_bytes_ += 2 * column_name(*added, field).size();  // the key is about as long as the name
  if (series_.size() * fields_.size() > kReportColumnsMax)
    return fail(Errc::invalid,
                "the report has more than 10,000 columns: select fewer fields, or fewer series by their tags");
  if (series_.size() <= kReportSeriesMax && series_bytes_ <= kReportKeyBytesMax) return {};
  return fail(Errc::invalid,
              "the report has more than 2,000 series, or 512 KiB of their names: select fewer by their tags, or set "
              "the table option `series` if a column of the key does not identify a series");
}

void ReportPlan::add_buckets(Row row) {
  uint64_t partitions = 1;
  for (auto& [place, values] : buckets_) {
    if (values.emplace(*row[place]).second) bucket_bytes_ += row[place]->size();
    partitions = std::min<uint64_t>(partitions * values.size(), UINT32_MAX);
  }
  if (partitions > kReportBucketsMax || bucket_bytes_ > kReportBucketBytesMax) buckets_.clear();
}

series::Statement ReportPlan::values_of(const Key& key, const series::Field& field, const ReportBlock& block,
                                        const series::WindowRule& rule) const {
  series::Selection selection{.times = {block.starts[0], block.end - 1}};
  for (size_t i = 0; i < key_.size(); ++i) selection.conditions.push_back({key_[i], {key[i]}});
  for (const auto& [place, values] : buckets_)
    selection.conditions.push_back({listed_[place], {values.begin(), values.end()}});
  return series::windows_statement(description_, selection,
                                   {&field, aggregate_, block.starts.size() > 1 ? rule : series::WindowRule{}});
}

double ReportPlan::value_without_row() const {
  return aggregate_ == "count" ? 0 : std::numeric_limits<double>::quiet_NaN();
}

}  // namespace ringlet::http
