// Sources are few, so the least entry is found by looking at each.
#include "core/storage/series_index/entry_cursor.h"

#include <algorithm>
#include <charconv>

#include "core/base/must.h"
#include "core/data/keys.h"

namespace ringlet::series_index {
namespace {

constexpr ColumnId kChunkColumn{3};
constexpr char kPositionTag = '\x02';
constexpr size_t kIndexAheadBytes = 32U << 10;

const Bytes& only_partition() {
  static const Bytes kPrefix = [] {
    Bytes prefix;
    append_partition_prefix(Token{0}, "s", prefix);
    return prefix;
  }();
  return kPrefix;
}

std::unexpected<Error> corrupt_chunk() { return fail(Errc::corrupt, "a list of entries is corrupt"); }

}  // namespace

class EntryCursor::Source : public Pooled {
 public:
  explicit Source(const ChunkList& list) : list_(&list) {}
  Source(SstableReader& file, bool reads_through) : file_(&file), reads_through_(reads_through) {}

  Result<Step> seek(BytesView target) {
    if (has_ended_) return Step::end;
    if (last_.empty() || last_ < target) {
      TRY(const Step step, list_ != nullptr ? find_in_list(target) : find_in_file(target));
      has_ended_ = step == Step::end;
      if (step != Step::fragment) return step;
    }
    while (reader_.entry().empty() || reader_.entry() < target)
      if (!reader_.next()) return corrupt_chunk();
    return Step::fragment;
  }
  BytesView entry() const { return reader_.entry(); }
  Task<Status> load(const RequestContext& context) { return stream_->load(context); }

 private:
  Result<Step> find_in_list(BytesView target) {
    const auto found =
        std::ranges::lower_bound(list_->chunks, target, {}, [](const Chunk& chunk) { return BytesView(chunk.last); });
    if (found == list_->chunks.end()) return Step::end;
    last_ = found->last;
    reader_.open(found->bytes);
    return Step::fragment;
  }

  // The next row is tried first, because most searches end there.
  Result<Step> find_in_file(BytesView target) {
    const BytesView last_position = file_->statistics().last_position;
    if (last_position.empty() || last_position.substr(1) < target) return Step::end;
    last_ = {};
    for (Fragment row;;) {
      if (!stream_) open_stream(target);
      TRY(const Step step, stream_->next(row));
      if (step == Step::end) return corrupt_chunk();
      if (step == Step::blocked) return step;
      if (row.kind != Fragment::Kind::row) continue;
      if (row.position.size() < 2) return corrupt_chunk();
      if (row.position.substr(1) >= target) return open_chunk(row);
      if (!reads_through_) stream_.reset();
    }
  }

  void open_stream(BytesView target) {
    range_ = {.first_prefix = only_partition(), .one_partition = true, .static_row = false};
    range_.slices.front().start.assign(1, kPositionTag).append(target);
    stream_ = file_->stream(range_, kIndexAheadBytes);
  }

  Result<Step> open_chunk(const Fragment& row) {
    CellView cell;
    if (!RowReader(row.row).next(cell) || cell.column != kChunkColumn) return corrupt_chunk();
    last_ = row.position.substr(1);
    reader_.open(cell.value);
    return Step::fragment;
  }

  const ChunkList* list_ = nullptr;
  SstableReader* file_ = nullptr;
  bool reads_through_ = false, has_ended_ = false;
  ReadRange range_{.slices = {}};
  std::unique_ptr<FragmentStream> stream_;
  BytesView last_;  // of the open chunk; empty: there is none
  ChunkReader reader_;
};

EntryCursor::EntryCursor(const EntrySources& sources, bool reads_through) {
  sources_.reserve(sources.files.size() + sources.lists.size());
  for (const auto& file : sources.files) sources_.push_back(std::make_unique<Source>(*file, reads_through));
  for (const auto& list : sources.lists) sources_.push_back(std::make_unique<Source>(*list));
}

EntryCursor::~EntryCursor() = default;

Result<Step> EntryCursor::seek(BytesView target) {
  const Source* least = nullptr;
  for (const auto& source : sources_) {
    TRY(const Step step, source->seek(target));
    if (step == Step::blocked) {
      blocked_ = source.get();
      return step;
    }
    if (step == Step::fragment && (least == nullptr || source->entry() < least->entry())) least = source.get();
  }
  if (least == nullptr) return Step::end;
  entry_ = least->entry();
  return Step::fragment;
}

Result<Step> EntryCursor::next() { return seek(after_.assign(entry_).append(1, '\0')); }

Task<Status> EntryCursor::load(const RequestContext& context) {
  MUST(blocked_ != nullptr);
  return std::exchange(blocked_, nullptr)->load(context);
}

Status IndexFileWriter::add(BytesView entry) {
  chunk_.add(entry);
  return chunk_.is_full() ? finish() : Status{};
}

Status IndexFileWriter::finish() {
  if (chunk_.bytes.empty()) return {};
  if (!std::exchange(has_begun_, true))
    TRY_STATUS(writer_.add({.kind = Fragment::Kind::partition, .prefix = only_partition()}));
  Bytes row;
  RowBuilder builder(row);
  builder.cell({.column = kChunkColumn, .at = Timestamp{0}, .value = chunk_.bytes});
  builder.finish();
  const Bytes position = kPositionTag + chunk_.last;
  chunk_ = {};
  return writer_.add({.kind = Fragment::Kind::row, .prefix = only_partition(), .position = position, .row = row});
}

TableRef index_table(const TableId& id, const std::string& name, uint64_t marks) {
  auto table = std::make_shared<Table>();
  table->id = id;
  table->name = name;
  table->options.comment = std::to_string(marks);
  table->options.bloom_filter_fp_chance = 1;
  const TypeRef bytes = native_type(TypeKind::blob);
  table->partition_key.push_back({ColumnId{1}, "all", bytes, ColumnKind::partition_key});
  table->clustering.push_back({ColumnId{2}, "last", bytes, ColumnKind::clustering});
  table->regulars.push_back({kChunkColumn, "entries", bytes, ColumnKind::regular});
  table->next_column_id = ColumnId{kChunkColumn.raw + 1};
  return table;
}

uint64_t marks_in(const Table& index) {
  const std::string& text = index.options.comment;
  uint64_t marks = 0;
  std::ignore = std::from_chars(text.data(), text.data() + text.size(), marks);
  return marks;
}

}  // namespace ringlet::series_index
