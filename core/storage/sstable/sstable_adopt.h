// Adopts an sstable that another manifest made: a copy that is this manifest's, under a new number. Blocks are copied as they
// are (their checksums go by a seed that the footer keeps); what names origins is written anew: properties without the files
// that it was compacted from, the dictionary of the table it now belongs to, the footer. Blocks its thread: for the background.
// A file that lies where its unfinished copy would is adopted in place: only its end is written.
// A file of a version that the node may not store yet is rewritten row by row instead.
//
// Always holds
//   - the source is only read, and has been verified by the caller
//   - the copy is read back before it gets its name; a rewrite is done once more, with the plainest encoding, after a mismatch
//   - the copy is synced, its folder too, and invisible until the caller commits it; unless done it is removed
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/storage/sstable/sstable.h"
#include "core/storage/sstable/sstable_format.h"
#include "core/storage/sstable/write_attempts.h"

namespace ringlet {

class SstableAdoption {
 public:
  struct Work {
    std::string from;
    TableRef table;  // the table that the copy belongs to
    FileId id;       // the copy's
    Uuid manifest;
    uint32_t format = 1;  // these two as in SstableOptions
    std::function<void(const Error&)> on_mismatch;
  };
  static Result<std::unique_ptr<SstableAdoption>> begin(Disk& disk, Work work);
  ~SstableAdoption();
  SstableAdoption(const SstableAdoption&) = delete;

  Result<bool> step();  // copies a part; false: that was the last, and the copy is on the medium
  uint64_t bytes_done() const { return done_; }

 private:
  SstableAdoption(Disk& disk, Work work) : disk_(disk), work_(std::move(work)) {}
  Status open();
  Status begin_rewrite();
  Status begin_attempt();
  Result<bool> rewrite_some();
  Status copy_some();
  Result<bool> compare_some();
  Status compare_tail();
  Status write_tail();
  Status write_block(BlockKind kind, BytesView block, BlockPlace& place);
  Status finish();

  Disk& disk_;
  const Work work_;
  std::unique_ptr<File> from_, to_;
  std::string name_now_;
  Footer footer_;
  Properties properties_;
  uint64_t done_ = 0, compared_ = 0;
  uint64_t copied_hash_ = 0, compared_hash_ = 0;  // of the blocks up to there
  bool has_tail_ = false, finished_ = false;
  const ReadRange everything_;
  std::shared_ptr<SstableReader> source_;  // these four are for a rewrite
  std::optional<WriteAttempts> attempts_;
  std::unique_ptr<FragmentStream> rewritten_;  // null once it has ended
  std::unique_ptr<SstableWriter> writer_;
};

}  // namespace ringlet
