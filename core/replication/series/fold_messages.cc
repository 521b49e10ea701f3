// One list of a summary's members serves its encoder and its decoder.
#include "core/replication/series/fold_messages.h"

#include <algorithm>

#include "core/data/keys.h"
#include "core/replication/rpc/read_bounds.h"

namespace ringlet::series {
namespace {

static_assert(std::endian::native == std::endian::little);  // words are copied as they are
constexpr uint32_t kResults = 1, kDigests = 2, kHeadsOnly = 4, kCountsRows = 8, kNanoseconds = 16, kChecksRows = 32,
                   kSkipsNan = 64, kHasTests = 128, kHasTags = 256, kMayRound = 512, kListsValues = 1024;
constexpr uint8_t kHasDigest = 1, kIsDeleted = 2, kIsByIndex = 4;
constexpr size_t kFieldsMax = 4096, kShardsMax = 1024, kSummaryWordsMax = 13;

std::unexpected<Error> malformed() { return fail(Errc::corrupt, "malformed peer message: invalid scan of series"); }

void write_column(std::optional<ColumnId> column, ByteWriter& out) {
  out.unsigned_vint(column ? uint64_t{column->raw} + 1 : 0);
}
std::optional<ColumnId> read_column(ByteReader& in) {
  const uint64_t number = in.unsigned_vint();
  return number == 0 ? std::nullopt : std::optional(ColumnId{static_cast<uint32_t>(number - 1)});
}
uint32_t read_up_to(ByteReader& in, uint64_t most) {
  const uint64_t number = in.unsigned_vint();
  if (number <= most) return static_cast<uint32_t>(number);
  (void)in.bytes(SIZE_MAX);  // makes the reader bad
  return 0;
}

void write_tags(const TagFilter& filter, ByteWriter& out) {
  out.unsigned_vint(filter.size());
  for (const TagClause& clause : filter) {
    out.unsigned_vint(clause.size());
    for (const TagChoice& choice : clause) {
      write_column(choice.column, out);
      out.unsigned_vint(choice.values.size());
      for (const Bytes& value : choice.values) out.sized_bytes(value);
    }
  }
}

Status read_tags(ByteReader& in, TagFilter& filter) {
  filter.resize(read_up_to(in, kTagClausesMax));
  size_t values_left = kTagValuesMax;
  for (TagClause& clause : filter) {
    clause.resize(read_up_to(in, kTagChoicesMax));
    for (TagChoice& choice : clause) {
      choice.column = read_column(in).value_or(ColumnId{});
      choice.values.resize(read_up_to(in, values_left));
      values_left -= choice.values.size();
      for (Bytes& value : choice.values) value = in.sized_bytes();
      if (!std::ranges::is_sorted(choice.values)) return malformed();
    }
  }
  return {};
}

void visit_words(const FoldPlan::Field& field, auto& summary, const auto& visit) {
  const auto if_needed = [&](Needs needs, auto&... members) {
    if ((field.needs & needs) == needs) (visit(members), ...);
  };
  if (field.kind == Kind::real)
    if_needed(kNeedsSum, summary.real_sum.compensated, summary.real_sum.lost, summary.real_sum.plain);
  else
    if_needed(kNeedsSum, summary.integer_sum.wrapped, summary.integer_sum.wraps);
  if_needed(kNeedsMin, summary.min.value);
  if_needed(kNeedsMin | kNeedsExtremeTimes, summary.min.time);
  if_needed(kNeedsMax, summary.max.value);
  if_needed(kNeedsMax | kNeedsExtremeTimes, summary.max.time);
  if_needed(kNeedsFirst, summary.first.time, summary.first.value);
  if_needed(kNeedsLast, summary.last.time, summary.last.value);
  if_needed(kNeedsMoments, summary.running_mean, summary.squares);
}

Word read_bytes_value(ByteReader& in, Piece& piece) {
  piece.bytes.emplace_back(in.sized_bytes());
  return piece.bytes.size() - 1;
}

void read_windows(const FoldPlan& plan, uint32_t count, ByteReader& in, Piece& piece) {
  piece.windows.resize(count);
  piece.summaries.assign(count * plan.fields.size(), {});
  auto next = piece.summaries.begin();
  Word time = 0, step = 0;
  for (SummaryWindow& window : piece.windows) {
    window = {integer_of(time += step += word_of(in.signed_vint())), in.unsigned_vint()};
    for (const FoldPlan::Field& field : plan.fields) {
      Summary& summary = *next++;
      summary.count = in.unsigned_vint();
      if (summary.count == 0) continue;
      visit_words(field, summary, [&]<class T>(T& member) { member = std::bit_cast<T>(in.little<Word>()); });
      if (field.kind != Kind::bytes || field.is_only_counted) continue;
      summary.first.value = read_bytes_value(in, piece);
      summary.last.value = read_bytes_value(in, piece);
    }
  }
}

Status read_points(const FoldPlan& plan, uint32_t count, ByteReader& in, Piece& piece) {
  piece.times.resize(count);
  Word time = 0, step = 0;
  for (Time& each : piece.times) each = integer_of(time += step += word_of(in.signed_vint()));
  piece.columns.resize(plan.fields.size());
  for (size_t f = 0; f < plan.fields.size(); ++f) {
    PointColumn& column = piece.columns[f];
    const BytesView has = in.sized_bytes();
    if (!has.empty() && has.size() != count) return malformed();
    column.has_values.assign(has.begin(), has.end());
    column.values.assign(count, 0);
    const bool is_bytes = plan.fields[f].kind == Kind::bytes;
    if (has.empty() && !is_bytes) {
      std::ranges::copy(in.bytes(count * sizeof(Word)), reinterpret_cast<char*>(column.values.data()));
      continue;
    }
    for (size_t i = 0; i < count; ++i)
      if (column.has(i)) column.values[i] = is_bytes ? read_bytes_value(in, piece) : in.little<Word>();
  }
  return {};
}

}  // namespace

Bytes encode_fold_command(const FoldCommand& command) {
  const Scan& scan = command.scan;
  Bytes bytes(command.table.bytes());
  ByteWriter out(bytes);
  const uint32_t flags = (command.wants_results ? kResults : 0) | (command.wants_digests ? kDigests : 0) |
                         (command.heads_only ? kHeadsOnly : 0) | (scan.counts_rows ? kCountsRows : 0) |
                         (scan.windows.tick == Tick::nanosecond ? kNanoseconds : 0) |
                         (scan.checks_rows ? kChecksRows : 0) | (scan.skips_nan ? kSkipsNan : 0) |
                         (scan.tests.empty() ? 0 : kHasTests) | (scan.tags.empty() ? 0 : kHasTags) |
                         (scan.may_round ? kMayRound : 0) | (command.listing ? kListsValues : 0);
  for (const uint32_t number :
       {uint32_t{command.shard}, uint32_t{command.shards}, flags, static_cast<uint32_t>(scan.wants), command.items_max,
        command.page_bytes, command.page_rows, command.tombstones_max})
    out.unsigned_vint(number);
  for (const int64_t number : {scan.windows.length, int64_t{scan.windows.months}, scan.windows.offset, scan.times.first,
                               scan.times.last, scan.now.raw})
    out.signed_vint(number);
  out.sized_bytes(scan.windows.zone);
  write_column(scan.axis ? std::optional(scan.axis->column) : std::nullopt, out);
  write_column(scan.axis ? scan.axis->nanos : std::nullopt, out);
  out.unsigned_vint(scan.fields.size());
  for (const ScanField& field : scan.fields) {
    write_column(field.column, out);
    write_column(field.fallback, out);
    out.u8(field.needs);
  }
  if (!scan.tests.empty()) out.unsigned_vint(scan.tests.size());
  for (const ScanTest& test : scan.tests)
    for (const uint64_t number : {uint64_t{test.field}, test.ranks.low, test.ranks.high}) out.unsigned_vint(number);
  if (!scan.tags.empty()) write_tags(scan.tags, out);
  if (command.listing) {
    write_column(command.listing->tag, out);
    out.sized_bytes(command.listing->place);
  }
  out.unsigned_vint(scan.ranges.size());
  for (const ReadRange& range : scan.ranges) write_range(range, false, out);
  return bytes;
}

Result<FoldCommand> decode_fold_command(BytesView bytes) {
  ByteReader in(bytes);
  const BytesView table = in.bytes(16);
  if (in.bad()) return malformed();
  FoldCommand command{uuid_from_bytes(table)};
  Scan& scan = command.scan;
  command.shard = static_cast<uint16_t>(read_up_to(in, kShardsMax));
  command.shards = static_cast<uint16_t>(read_up_to(in, kShardsMax));
  const uint32_t flags = read_up_to(in, 2 * kListsValues - 1);
  scan.may_round = (flags & kMayRound) != 0;
  scan.skips_nan = (flags & kSkipsNan) != 0;
  scan.checks_rows = (flags & kChecksRows) != 0;
  command.wants_results = (flags & kResults) != 0;
  command.wants_digests = (flags & kDigests) != 0;
  command.heads_only = (flags & kHeadsOnly) != 0;
  scan.counts_rows = (flags & kCountsRows) != 0;
  scan.windows.tick = (flags & kNanoseconds) != 0 ? Tick::nanosecond : Tick::millisecond;
  scan.wants = static_cast<Scan::Wants>(read_up_to(in, static_cast<uint64_t>(Scan::Wants::points)));
  command.items_max = read_up_to(in, kPieceItemsMax);
  command.page_bytes = read_up_to(in, kFoldPageBytes);
  command.page_rows = read_up_to(in, UINT32_MAX);
  command.tombstones_max = read_up_to(in, UINT32_MAX);
  scan.windows.length = in.signed_vint();
  scan.windows.months = static_cast<int32_t>(in.signed_vint());
  for (int64_t* number : {&scan.windows.offset, &scan.times.first, &scan.times.last, &scan.now.raw})
    *number = in.signed_vint();
  scan.windows.zone = in.sized_bytes();
  const auto time = read_column(in), nanos = read_column(in);
  if (time) scan.axis = {*time, nanos};
  scan.fields.resize(read_up_to(in, kFieldsMax));
  for (ScanField& field : scan.fields) field = {read_column(in).value_or(ColumnId{}), read_column(in), in.u8()};
  if ((flags & kHasTests) != 0) scan.tests.resize(read_up_to(in, kScanTestsMax));
  for (ScanTest& test : scan.tests) test = {read_up_to(in, kFieldsMax), {in.unsigned_vint(), in.unsigned_vint()}};
  if ((flags & kHasTags) != 0) TRY_STATUS(read_tags(in, scan.tags));
  if ((flags & kListsValues) != 0) command.listing = {read_column(in).value_or(ColumnId{}), Bytes(in.sized_bytes())};
  scan.ranges.resize(read_up_to(in, kFoldRangesMax));
  for (ReadRange& range : scan.ranges) {
    TRY(const bool is_marked, read_range(in, range));
    if (is_marked) return malformed();
  }
  if (in.bad() || !in.done() || command.shard >= command.shards || command.items_max == 0 || scan.now.raw < INT32_MIN ||
      command.items_max * scan.fields.size() > kPieceItemsMax)
    return malformed();
  return command;
}

Bytes begin_fold_page(uint16_t shards) {
  Bytes page(1, '\1');
  ByteWriter(page).unsigned_vint(shards);
  return page;
}

void append_entry(const FoldEntry& entry, Bytes& page) {
  ByteWriter out(page);
  out.unsigned_vint(entry.range);
  out.sized_bytes(entry.prefix);
  out.sized_bytes(entry.next_position);
  out.u8((entry.digest != 0 ? kHasDigest : 0) | (entry.is_deleted ? kIsDeleted : 0) |
         (entry.is_by_index ? kIsByIndex : 0));
  if (entry.digest != 0) out.little(entry.digest);
  for (const uint64_t count : {entry.rows, entry.rows_from_columns, entry.tombstones}) out.unsigned_vint(count);
  out.sized_bytes(entry.piece);
}

Result<FoldPage> decode_fold_page(BytesView bytes, size_t ranges) {
  ByteReader in(bytes);
  FoldPage page{read_up_to(in, 1) == 1, static_cast<uint16_t>(read_up_to(in, kShardsMax)), {}};
  for (FoldEntry entry; !in.done(); page.entries.push_back(entry)) {
    const std::pair before(entry.range, entry.prefix);
    entry.range = read_up_to(in, kFoldRangesMax);
    entry.prefix = in.sized_bytes();
    entry.next_position = in.sized_bytes();
    const uint32_t flags = read_up_to(in, kHasDigest | kIsDeleted | kIsByIndex);
    entry.is_by_index = (flags & kIsByIndex) != 0;
    entry.is_deleted = (flags & kIsDeleted) != 0;
    entry.digest = (flags & kHasDigest) != 0 ? in.little<uint64_t>() : 0;
    for (uint64_t* count : {&entry.rows, &entry.rows_from_columns, &entry.tombstones}) *count = in.unsigned_vint();
    entry.piece = in.sized_bytes();
    if (entry.range >= ranges || entry.prefix.empty() || partition_prefix_bytes(entry.prefix) != entry.prefix.size() ||
        std::pair(entry.range, entry.prefix) <= before)
      return malformed();
  }
  if (in.bad() || page.shards == 0 || (!page.is_complete && page.entries.empty())) return malformed();
  return page;
}

void append_tag_value(const ValuePage::Value& value, Bytes& values) {
  ByteWriter out(values);
  out.sized_bytes(value.bytes);
  out.big(value.short_token);
}

Bytes encode_value_page(uint16_t shards, uint64_t series, BytesView place, BytesView values) {
  Bytes page = begin_fold_page(shards);
  ByteWriter out(page);
  out.unsigned_vint(series);
  out.sized_bytes(place);
  out.bytes(values);
  return page;
}

Result<ValuePage> decode_value_page(BytesView bytes) {
  ByteReader in(bytes);
  const bool has_head = in.u8() == 1;
  ValuePage page{static_cast<uint16_t>(read_up_to(in, kShardsMax))};
  page.has_index = !in.done();
  if (page.has_index) {
    page.series = in.unsigned_vint();
    page.place = in.sized_bytes();
  }
  while (!in.done() && !in.bad()) page.values.push_back({in.sized_bytes(), in.big<uint32_t>()});
  if (!has_head || in.bad() || page.shards == 0 || (!page.place.empty() && page.values.empty())) return malformed();
  return page;
}

void PieceWriter::clear() {
  items_.clear();
  time_ = step_ = 0;
  for (Column& column : columns_) {
    column.has.clear();
    column.values.clear();
  }
}

void PieceWriter::add_times(std::span<const Time> times) {
  ByteWriter out(items_);
  for (const Time time : times) {
    const Word step = word_of(time) - std::exchange(time_, word_of(time));
    out.signed_vint(integer_of(step - std::exchange(step_, step)));
  }
}

void PieceWriter::add_window(SummaryWindow window, std::span<const FieldSummary> fields) {
  add_times({&window.first, 1});
  ByteWriter out(items_);
  out.unsigned_vint(window.rows);
  for (size_t f = 0; f < fields.size(); ++f) {
    const FoldPlan::Field& field = plan_.fields[f];
    out.unsigned_vint(fields[f].summary.count);
    if (fields[f].summary.count == 0 || field.is_only_counted) continue;
    std::array<Word, kSummaryWordsMax> words;
    size_t count = 0;
    visit_words(field, fields[f].summary, [&](auto member) { words[count++] = std::bit_cast<Word>(member); });
    items_.append(reinterpret_cast<const char*>(words.data()), count * sizeof(Word));
    if (field.kind != Kind::bytes) continue;
    out.sized_bytes(fields[f].first);
    out.sized_bytes(fields[f].last);
  }
}

void PieceWriter::add_values(size_t field, std::span<const uint8_t> has, std::span<const Word> words, BytesView bytes) {
  Column& column = columns_[field];
  column.has.append(reinterpret_cast<const char*>(has.data()), has.size());
  if (plan_.fields[field].kind != Kind::bytes)
    column.values.append(reinterpret_cast<const char*>(words.data()), words.size_bytes());
  else if (!words.empty())
    ByteWriter(column.values).sized_bytes(bytes);
}

BytesView PieceWriter::finish(BytesView static_row, uint32_t items, bool is_inexact) {
  piece_.clear();
  ByteWriter out(piece_);
  out.u8(is_inexact ? 1 : 0);
  out.sized_bytes(static_row);
  out.unsigned_vint(items);
  out.bytes(items_);
  if (plan_.scan.wants != Scan::Wants::points) return piece_;
  for (const Column& column : columns_) {
    out.sized_bytes(column.has.contains('\0') ? BytesView(column.has) : BytesView());
    out.bytes(column.values);
  }
  return piece_;
}

Status decode_piece(const FoldPlan& plan, BytesView bytes, Piece& piece) {
  ByteReader in(bytes);
  piece.is_inexact = read_up_to(in, 1) == 1;
  piece.static_row = in.sized_bytes();
  if (!piece.static_row.empty()) TRY_STATUS(validate_row(piece.static_row));
  const uint32_t items = read_up_to(in, 1 + kPieceItemsMax / std::max<size_t>(plan.fields.size(), 1));
  piece.has_rows = items != 0;
  piece.bytes.clear();
  if (plan.scan.wants == Scan::Wants::summaries) read_windows(plan, items, in, piece);
  if (plan.scan.wants == Scan::Wants::points) TRY_STATUS(read_points(plan, items, in, piece));
  return in.bad() || !in.done() ? Status(malformed()) : Status{};
}

}  // namespace ringlet::series
