// Partitions and marks are both in the order of tokens, so one pass over each finds the new series.
#include "core/storage/series_index/index_step.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/storage/series_index/entry_cursor.h"
#include "core/storage/series_index/head_reader.h"
#include "core/storage/series_index/series_index.h"

namespace ringlet::series_index {
namespace {

constexpr size_t kIndexWindowBytes = 32U << 10, kHeadsPerTurn = 512, kEntriesPerTurn = 8192;

Result<EntrySources> open_index(Disk& disk, const TableId& table, const std::vector<FileId>& ids) {
  EntrySources sources;
  for (const FileId id : ids) {
    TRY(auto file,
        SstableReader::open(disk, series_index_of(table), id, SstableAccess::background, nullptr, kIndexWindowBytes));
    sources.files.push_back(std::move(file));
  }
  return sources;
}

// The marks of one short token come in any order, so they are collected first.
class KnownMarks {
 public:
  explicit KnownMarks(const EntrySources& sources) : cursor_(sources, true) {}

  Result<bool> contains(BytesView mark) {
    if (const BytesView start = mark.substr(0, 1 + kShortTokenBytes); start != start_) {
      start_ = start;
      marks_.clear();
      TRY(Step step, cursor_.seek(start));
      while (step == Step::fragment && cursor_.entry().starts_with(start)) {
        marks_.add(cursor_.entry());
        TRY(step, cursor_.next());
      }
    }
    for (size_t i = 0; i < marks_.size(); ++i)
      if (marks_[i] == mark) return true;
    return false;
  }

 private:
  EntryCursor cursor_;
  Bytes start_;
  EntryList marks_;
};

}  // namespace

Task<Status> IndexStep::find_new(FileId data_file, const std::vector<FileId>& index_files, size_t bytes_max) {
  const Result<EntrySources> index = open_index(env.disk, table->id, index_files);
  has_failed_index = !index;
  CO_TRY_STATUS(index);
  CO_TRY(const auto file,
         SstableReader::open(env.disk, table->id, data_file, SstableAccess::background, nullptr, kIndexWindowBytes));
  KnownMarks known(*index);
  EntryMaker maker(*table, asked);
  HeadReader heads(*file, std::exchange(next_prefix, {}));
  for (size_t count = 1;; ++count) {
    CO_TRY(const Step step, heads.next());
    MUST(step != Step::blocked);  // a background reader reads synchronously
    if (step == Step::end) co_return Status{};
    if (entries.bytes() >= bytes_max) {
      next_prefix = heads.prefix();
      co_return Status{};
    }
    const Result<bool> is_known = known.contains(maker.mark(heads.prefix(), heads.cells()));
    has_failed_index = !is_known;
    CO_TRY_STATUS(is_known);
    if (!*is_known) {
      CO_TRY_STATUS(maker.add_all(heads.prefix(), heads.cells(), entries));
      ++marks;
    }
    if (count % kHeadsPerTurn != 0) continue;
    CO_TRY_STATUS(pause.going_on());
    co_await pause.wait(env.clock.now());
  }
}

Task<Status> IndexStep::write(TableRef definition, SstableOptions options, const std::vector<FileId>& merged) {
  Result<EntrySources> sources = open_index(env.disk, table->id, merged);
  has_failed_index = !sources;
  CO_TRY_STATUS(sources);
  entries.sort();
  auto list = std::make_shared<ChunkList>();
  for (size_t i = 0; i < entries.size(); ++i) list->add(entries[i]);
  entries = {};
  sources->lists.push_back(std::move(list));
  CO_TRY(const auto file, SstableWriter::create(env.disk, std::move(definition), options));
  IndexFileWriter writer(*file);
  EntryCursor cursor(*sources, true);
  for (size_t count = 1;; ++count) {
    const Result<Step> step = cursor.next();
    has_failed_index = !step;
    CO_TRY_STATUS(step);
    if (*step == Step::end) break;
    CO_TRY_STATUS(writer.add(cursor.entry()));
    if (count % kEntriesPerTurn != 0) continue;
    CO_TRY_STATUS(pause.going_on());
    co_await pause.wait(env.clock.now());
  }
  CO_TRY_STATUS(writer.finish());
  for (bool has_more = true; has_more; co_await pause.wait(env.clock.now())) {
    CO_TRY(has_more, file->prove_some());
  }
  CO_TRY_STATUS(file->finish());
  co_return Status{};
}

}  // namespace ringlet::series_index
