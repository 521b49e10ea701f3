// Rows are filtered cell by cell, and tombstones of every kind by their own timestamps.
#include "core/snapshot/restore_until.h"

#include <algorithm>
#include <charconv>

#include "core/base/must.h"
#include "core/data/time_text.h"
#include "core/data/timestamps.h"
#include "core/snapshot/backup_plan.h"

namespace ringlet {
namespace {

constexpr int64_t kUntilMillisMax = INT64_MAX / 1000 - 1;

// Assigning a collection deletes its old elements one microsecond before it writes the new ones. Both belong to the same write.
bool is_assigned_after(BytesView row, const ComplexDeletion& complex, Timestamp until) {
  if (complex.deletion.at != until) return false;
  RowReader reader(row);
  const auto is_next = [until](Timestamp at) { return at > until && at.raw - 1 == until.raw; };
  for (CellView cell; reader.next(cell);)
    if (cell.column == complex.column && is_next(cell.at)) return true;
  return is_next(reader.liveness().at);
}

void append_row_until(BytesView row, Timestamp until, Bytes& out) {
  RowReader reader(row);
  RowBuilder builder(out);
  if (reader.liveness().at <= until) builder.liveness(reader.liveness());
  if (reader.deletion().at <= until) builder.deletion(reader.deletion());
  builder.clustering_as_written(reader.clustering_as_written());
  for (const ComplexDeletion& complex : reader.complex_deletions())
    if (complex.deletion.at <= until && !is_assigned_after(row, complex, until))
      builder.complex_deletion(complex.column, complex.deletion);
  for (CellView cell; reader.next(cell);)
    if (cell.at <= until) builder.cell(cell);
  MUST(!reader.bad());
  builder.finish();
}

class UntilStream final : public FragmentStream {
 public:
  UntilStream(std::unique_ptr<FragmentStream> source, Timestamp until) : source_(std::move(source)), until_(until) {}

  Result<Step> next(Fragment& out) override {
    TRY(const Step step, source_->next(out));
    return step != Step::fragment || keep(out) ? step : Step::blocked;
  }
  Task<Status> load(const RequestContext& context) override { return source_->load(context); }
  void skip_partition() override { source_->skip_partition(); }

 private:
  bool keep(Fragment& fragment) {
    for (Deletion* deletion : {&fragment.deletion, &fragment.before, &fragment.after})
      if (deletion->at > until_) *deletion = {};
    if (fragment.kind == Fragment::Kind::partition) return true;
    if (fragment.kind == Fragment::Kind::marker) return fragment.before != fragment.after;
    if (newest_timestamp_of_row(fragment.row) <= until_) return true;
    row_.clear();
    append_row_until(fragment.row, until_, row_);
    fragment.row = row_;
    return !row_.empty();
  }

  const std::unique_ptr<FragmentStream> source_;
  const Timestamp until_;
  Bytes row_;
};

// The fourth to sixth decimals of the seconds, which a CQL timestamp lacks.
int64_t micros_in(std::string_view text) {
  if (!text.contains('.')) return 0;
  text.remove_prefix(text.find('.') + 1);
  text = text.substr(0, text.find_first_not_of("0123456789"));
  int64_t micros = 0;
  for (size_t i = 3; i < 6; ++i) micros = 10 * micros + (i < text.size() ? text[i] - '0' : 0);
  return micros;
}

}  // namespace

Result<Timestamp> parse_until(std::string_view text) {
  int64_t micros = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), micros);
  const bool is_number = end == text.end();
  if (is_number && error == std::errc{} && micros >= 0) return Timestamp{micros};
  const auto ms = is_number ? std::nullopt : parse_timestamp_ms(text);
  if (ms && *ms >= 0 && *ms <= kUntilMillisMax) return Timestamp{*ms * 1000 + micros_in(text)};
  return fail(Errc::invalid,
              "--until requires a time such as '2026-01-05 14:30:00' (UTC) or 2026-01-05T15:30:00+01:00, or a write "
              "timestamp in microseconds");
}

Status check_until(const RestoreRequest& request) {
  const bool is_renamed =
      !request.as_table.empty() && (request.as_keyspace != request.keyspace || request.as_table != request.table);
  if (!request.until || request.replace || is_renamed) return {};
  return fail(Errc::invalid,
              "--until requires --as with another table's name, or --replace: in a merge, the table's later writes "
              "and deletions would still win");
}

Status check_taken_before(const std::string& what, Timestamp taken_at, const RestoreRequest& request) {
  if (!request.until || taken_at <= *request.until || request.incomplete) return {};
  return fail(Errc::invalid, what + " was taken at " + utc_text(taken_at) + ", after " + utc_text(*request.until) +
                                 ", and compaction may have erased what was deleted or overwritten in between. Nothing "
                                 "was restored: use an earlier one, or --incomplete to restore what is left");
}

std::unique_ptr<FragmentStream> stream_until(std::unique_ptr<FragmentStream> source, Timestamp until) {
  return std::make_unique<UntilStream>(std::move(source), until);
}

TableRef table_until(const Table& table, const TableRef& earlier, Timestamp until) {
  auto then = std::make_shared<Table>(table);
  if (earlier) then->options = earlier->options;
  then->dropped.clear();
  for (const DroppedColumn& gone : table.dropped) {
    if (gone.dropped_at <= until) {
      then->dropped.push_back(gone);
      continue;
    }
    // The column may have been dropped once before, and added again.
    if (const Timestamp first = earlier ? earlier->dropped_at(gone.id) : kNoTimestamp;
        first != kNoTimestamp && first <= until)
      then->dropped.emplace_back(gone).dropped_at = first;
    if (then->find(gone.name) != nullptr) continue;
    auto& columns = gone.kind == ColumnKind::static_ ? then->statics : then->regulars;
    columns.insert(std::ranges::lower_bound(columns, gone.name, {}, &Column::name),
                   Column{.id = gone.id, .name = gone.name, .type = gone.type, .kind = gone.kind});
  }
  return then;
}

}  // namespace ringlet
