// Copies data, index and filter blocks byte for byte, then writes properties, dictionary and footer anew. The copy gets
// its final name after its sync; one that is not finished is removed.
#include "core/storage/sstable/sstable_adopt.h"

#include <algorithm>
#include <utility>

#include "core/base/checksum.h"
#include "core/storage/sstable/sstable_verify.h"
#include "core/storage/sstable/stray_files.h"
#include "core/storage/stream/table_settings.h"

namespace ringlet {
namespace {

constexpr uint64_t kCopyBytes = 256u << 10;

Result<Bytes> read_at(File& file, uint64_t offset, uint64_t size, const std::string& path) {
  Bytes bytes;
  resize_for_overwrite(bytes, size);
  TRY(const size_t read, file.read_now(offset, bytes));
  if (read != size) return corrupt_sstable(path, offset, "the file is truncated");
  return bytes;
}

}  // namespace

Result<std::unique_ptr<SstableAdoption>> SstableAdoption::begin(Disk& disk, Work work) {
  std::unique_ptr<SstableAdoption> adoption(new SstableAdoption(disk, std::move(work)));
  TRY_STATUS(adoption->open());
  return adoption;
}

SstableAdoption::~SstableAdoption() {
  to_.reset();
  if (!finished_ && !name_now_.empty()) (void)disk_.remove(name_now_);  // else the next start does it
}

Status SstableAdoption::open() {
  TRY(from_, disk_.open(work_.from, OpenMode::read));
  TRY(const uint64_t size, from_->size_now());
  if (size < kFooterBytes) return corrupt_sstable(work_.from, 0, "the file is truncated");
  TRY(const Bytes footer, read_at(*from_, size - kFooterBytes, kFooterBytes, work_.from));
  TRY(footer_, decode_footer(footer, work_.from));
  const BlockPlace &properties = footer_.properties, &dictionary = footer_.dictionary;
  if (properties.offset + properties.bytes != dictionary.offset ||
      dictionary.offset + dictionary.bytes + kFooterBytes != size)
    return corrupt_sstable(work_.from, properties.offset, "its trailing sections are at the wrong offsets");
  TRY(const Bytes stored, read_at(*from_, properties.offset, properties.bytes, work_.from));
  TRY(const Bytes block, unseal_block(BlockKind::properties, stored, footer_.seed, properties.offset, work_.from));
  TRY(properties_, decode_properties(block, work_.from));
  if (footer_.version > newest_sstable_version(work_.format)) return begin_rewrite();
  TRY_STATUS(make_sstable_folder(disk_, work_.table->id));
  const std::string name = sstable_path(work_.table->id, work_.id) + std::string(kUnfinishedSuffix);
  const bool in_place = name == work_.from;
  TRY(to_, disk_.open(name, in_place ? OpenMode::write : OpenMode::create));
  name_now_ = name;
  if (in_place) done_ = compared_ = footer_.properties.offset;
  return {};
}

// A source that has the copy's unfinished name is unlinked, and read through its open file.
Status SstableAdoption::begin_rewrite() {
  TRY(source_, SstableReader::open_at(disk_, work_.from, footer_.id));
  if (work_.from == sstable_path(work_.table->id, work_.id) + std::string(kUnfinishedSuffix))
    TRY_STATUS(disk_.remove(work_.from));
  SstableOptions options{.id = work_.id,
                         .manifest = work_.manifest,
                         .level = properties_.statistics.level,
                         .shard = properties_.shard,
                         .shard_count = properties_.shard_count};
  apply_table_settings(*work_.table, work_.format, options);
  options.on_mismatch = work_.on_mismatch;
  attempts_.emplace(std::move(options));
  return begin_attempt();
}

Status SstableAdoption::begin_attempt() {
  writer_.reset();
  rewritten_ = source_->stream(everything_);
  TRY(writer_, SstableWriter::create(disk_, work_.table, attempts_->options()));
  return {};
}

Result<bool> SstableAdoption::rewrite_some() {
  Fragment fragment;
  for (uint64_t bytes = 0; rewritten_ && bytes < kCopyBytes;) {
    TRY(const Step step, rewritten_->next(fragment));
    if (step == Step::end) {
      rewritten_.reset();
    } else {
      TRY_STATUS(writer_->add(fragment));
      bytes += fragment.prefix.size() + fragment.row.size();
    }
  }
  done_ = std::max(done_, writer_->bytes());
  if (rewritten_) return true;
  TRY(const bool more, writer_->prove_some());
  if (!more) TRY_STATUS(writer_->finish());
  return more;
}

Result<bool> SstableAdoption::step() {
  if (attempts_) {
    if (auto more = rewrite_some(); more || !attempts_->retry()) return more;
    TRY_STATUS(begin_attempt());
    return true;
  }
  if (done_ < footer_.properties.offset) {
    TRY_STATUS(copy_some());
    return true;
  }
  if (!std::exchange(has_tail_, true)) TRY_STATUS(write_tail());
  const Result<bool> more = compare_some();
  if (!more) return fail(as_mismatch(more.error(), *work_.table, work_.on_mismatch));
  if (!*more) TRY_STATUS(finish());
  return more;
}

Status SstableAdoption::copy_some() {
  const uint64_t size = std::min(kCopyBytes, footer_.properties.offset - done_);
  TRY(const Bytes part, read_at(*from_, done_, size, work_.from));
  copied_hash_ = hash64(part, copied_hash_);
  TRY_STATUS(to_->write_now(done_, part));
  done_ += size;
  return {};
}

// Equal bytes are equal rows, so the blocks need no decoding.
Result<bool> SstableAdoption::compare_some() {
  const uint64_t size = std::min(kCopyBytes, footer_.properties.offset - compared_);
  if (size == 0) {
    TRY_STATUS(compare_tail());
    return false;
  }
  TRY(const Bytes part, read_at(*to_, compared_, size, name_now_));
  compared_hash_ = hash64(part, compared_hash_);
  compared_ += size;
  return true;
}

Status SstableAdoption::compare_tail() {
  if (compared_hash_ != copied_hash_) return corrupt_sstable(name_now_, 0, "its blocks differ from the source's");
  TRY(const auto copy, SstableReader::open_at(disk_, name_now_, work_.id));
  TRY_STATUS(copy->dictionary());
  properties_.statistics.file_bytes = done_;
  if (copy->statistics() == properties_.statistics) return {};
  return corrupt_sstable(name_now_, footer_.properties.offset, "its properties differ from the source's");
}

Status SstableAdoption::write_block(BlockKind kind, BytesView block, BlockPlace& place) {
  Bytes sealed;
  seal_block(kind, block, false, footer_.seed, done_, sealed);
  place = {done_, static_cast<uint32_t>(sealed.size())};
  TRY_STATUS(to_->write_now(done_, sealed));
  done_ += sealed.size();
  return {};
}

Status SstableAdoption::write_tail() {
  properties_.compacted_from.clear();
  Bytes properties, dictionary, footer;
  ByteWriter properties_out(properties), dictionary_out(dictionary), footer_out(footer);
  encode_properties(properties_, properties_out);
  encode_table(*work_.table, dictionary_out);
  TRY_STATUS(write_block(BlockKind::properties, properties, footer_.properties));
  TRY_STATUS(write_block(BlockKind::dictionary, dictionary, footer_.dictionary));
  footer_.id = work_.id;
  footer_.manifest = work_.manifest;
  footer_.file_bytes = done_ + kFooterBytes;
  encode_footer(footer_, footer_out);
  TRY_STATUS(to_->write_now(done_, footer));
  done_ += footer.size();
  return to_->truncate_now(done_);  // in place, the old end may have been longer
}

Status SstableAdoption::finish() {
  TRY_STATUS(to_->sync_now());
  const std::string path = sstable_path(work_.table->id, work_.id);
  TRY_STATUS(disk_.rename(name_now_, path));
  name_now_ = path;
  TRY_STATUS(disk_.sync_directory(sstable_folder(work_.table->id)));
  finished_ = true;
  return {};
}

}  // namespace ringlet
