// A data set's file is an sstable that belongs to no node and no shard, made in a folder of its own and renamed once it is whole.
#include "core/features/dataset/data_set_writer.h"

#include "core/catalog/logins/sha256.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"
#include "core/storage/stream/table_settings.h"

namespace ringlet {

Result<std::string> hash_of_file(Disk& disk, const std::string& path) {
  constexpr size_t kReadBytes = 1u << 20;
  TRY(const auto file, disk.open(path, OpenMode::read));
  Sha256 hash;
  Bytes block;
  resize_for_overwrite(block, kReadBytes);
  for (uint64_t at = 0;;) {
    TRY(const size_t read, file->read_now(at, block));
    hash.add(BytesView(block).substr(0, read));
    at += read;
    if (read < block.size()) return hash.finish_as_hex();
  }
}

DataSetWriter::DataSetWriter(Disk& disk, Disk& folder, std::string folder_name, DataSetManifest& manifest,
                             bool newest_version, const WriteAttempts* attempts)
    : disk_(disk),
      folder_(folder),
      folder_name_(std::move(folder_name)),
      manifest_(manifest),
      newest_version_(newest_version),
      attempts_(attempts) {}

Status DataSetWriter::begin(uint32_t bucket) {
  Bytes definition;
  ByteWriter out(definition);
  encode_table(*manifest_.table, out);
  SstableOptions options = attempts_ != nullptr ? attempts_->options() : SstableOptions{};
  options.id = FileId{bucket + 1};
  options.manifest = name_uuid(definition);
  options.shard_count = kShardsOfNobody;
  if (attempts_ == nullptr || !attempts_->is_plain())
    apply_table_settings(*manifest_.table, newest_version_ ? kColumnBlocksFormat : 1, options);
  TRY(writer_, SstableWriter::create(folder_, manifest_.table, options));
  bucket_ = bucket;
  return {};
}

Status DataSetWriter::add(BytesView key, BytesView row) {
  const BytesView prefix = key.substr(0, partition_prefix_bytes(key));
  if (prefix != BytesView(prefix_)) {
    const uint32_t bucket = bucket_of(token_of_prefix(prefix), manifest_.bits);
    if (writer_ && bucket != bucket_) TRY_STATUS(finish());
    if (!writer_) TRY_STATUS(begin(bucket));
    prefix_ = prefix;
    ++manifest_.partitions;
    TRY_STATUS(writer_->add({.kind = Fragment::Kind::partition, .prefix = prefix_}));
  }
  Fragment fragment{.kind = Fragment::Kind::static_row, .prefix = prefix_, .row = row};
  if (static_cast<KeyTag>(key[prefix.size()]) == KeyTag::rows) {
    fragment.kind = Fragment::Kind::row;
    fragment.position = key.substr(prefix.size() + 1, key.size() - prefix.size() - 2);
  }
  return writer_->add(fragment);
}

Status DataSetWriter::finish() {
  if (!writer_) return {};
  TRY(const SstableStatistics written, writer_->finish());
  writer_.reset();
  const std::string path = sstable_path(manifest_.table->id, FileId{bucket_ + 1});
  DataSetFile file{.bucket = bucket_, .bytes = written.file_bytes, .rows = written.rows};
  TRY(file.sha256, hash_of_file(folder_, path));
  TRY_STATUS(disk_.rename(folder_name_.empty() ? path : folder_name_ + "/" + path, file.name()));
  manifest_.rows += file.rows;
  manifest_.files.push_back(std::move(file));
  return {};
}

}  // namespace ringlet
