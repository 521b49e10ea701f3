// One thread creates all scratch files and removes their name at once, so one name is enough, and a crash leaves at most one file.
#include "core/env/scratch_file.h"

#include <algorithm>

#include "core/env/run_on.h"

namespace ringlet {

bool has_room_for_scratch(DiskSpace space, uint64_t file_bytes) {
  constexpr uint64_t kFileBytesMax = uint64_t{256} << 20, kPlentyBytes = uint64_t{4} << 30, kShareOfFree = 16;
  return file_bytes <= std::min(kFileBytesMax, space.free_bytes / kShareOfFree) &&
         space.free_bytes >= std::min(kPlentyBytes, space.total_bytes / 4);
}

Status ScratchFile::make_room(uint64_t bytes) {
  constexpr const char* kName = "scratch";
  TRY(const DiskSpace space, env_.disk.space());
  if (!has_room_for_scratch(space, bytes))
    return fail(Errc::no_space, "the data directory has no room for a query's scratch file");
  if (!file_) {
    TRY(auto file, env_.disk.open(kName, OpenMode::create_or_open));
    TRY_STATUS(env_.disk.remove(kName));
    file_ = std::move(file);
  }
  room_ = bytes;
  return {};
}

Task<Status> ScratchFile::append(BytesView bytes) {
  constexpr uint64_t kStepBytes = uint64_t{1} << 20;
  const uint64_t end = size_ + bytes.size();
  const auto grow = [&] { return make_room(end + end / 4 + kStepBytes); };
  if (end >= room_) CO_TRY_STATUS(co_await run_on(env_.local, grow));
  CO_TRY_STATUS(co_await file_->write(size_, bytes));
  size_ = end;
  co_return Status{};
}

Task<Status> ScratchFile::read(uint64_t offset, size_t bytes, Bytes& out) {
  MUST(bytes != 0 && offset + bytes <= size_);
  resize_for_overwrite(out, bytes);
  CO_TRY(const auto cached, file_->read_cached(offset, out));
  if (cached == bytes) co_return Status{};
  CO_TRY(const size_t got, co_await file_->read(offset, out));
  if (got == bytes) co_return Status{};
  co_return fail(Errc::io,
                 "a scratch file in the data directory was cut short: check the disk, and run the query again");
}

}  // namespace ringlet
