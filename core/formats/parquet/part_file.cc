// Small appends are gathered, so that each call of the disk is worth it.
#include "core/formats/parquet/part_file.h"

namespace ringlet {

static constexpr size_t kBufferBytes = 256u << 10;

PartFile::PartFile(Disk& disk, std::string folder, std::string name, const std::string& writer)
    : disk_(disk),
      folder_(std::move(folder)),
      path_(folder_ + "/" + name),
      unfinished_(folder_ + "/." + name + writer + ".unfinished") {}

Result<std::unique_ptr<PartFile>> PartFile::create(Disk& disk, std::string folder, std::string name,
                                                   const std::string& writer) {
  std::unique_ptr<PartFile> part(new PartFile(disk, std::move(folder), std::move(name), writer));
  TRY(part->file_, disk.open(part->unfinished_, OpenMode::create_or_open));
  TRY_STATUS(part->file_->truncate_now(0));  // what a crash left
  return part;
}

PartFile::~PartFile() {
  if (!published_ && file_ != nullptr) (void)disk_.remove(unfinished_);
}

Status PartFile::append(BytesView bytes) {
  buffer_.append(bytes);
  return buffer_.size() < kBufferBytes ? Status{} : write_buffer();
}

Status PartFile::write_buffer() {
  TRY_STATUS(file_->write_now(offset_, buffer_));
  offset_ += buffer_.size();
  buffer_.clear();
  return {};
}

Status PartFile::publish() {
  TRY_STATUS(write_buffer());
  TRY_STATUS(file_->sync_now());
  TRY_STATUS(disk_.rename(unfinished_, path_));
  published_ = true;
  return disk_.sync_directory(folder_);
}

Status publish_file(Disk& disk, const std::string& folder, const std::string& name, BytesView content,
                    const std::string& writer) {
  TRY(const auto file, PartFile::create(disk, folder, name, writer));
  TRY_STATUS(file->append(content));
  return file->publish();
}

}  // namespace ringlet
