// DiskStore: an ObjectStore in a directory. It needs no hard links, so it works on FAT and on network shares.
//
// An object is written as NAME.unfinished, synced and renamed. A crash can leave such a file, which list() shows like any other.
#pragma once

#include "core/env/disk.h"
#include "core/features/stores/object_store.h"

namespace ringlet {

class DiskStore final : public ObjectStore {
 public:
  explicit DiskStore(Disk& disk) : disk_(disk) {}
  explicit DiskStore(std::unique_ptr<Disk> disk) : owned_(std::move(disk)), disk_(*owned_) {}

  Result<std::unique_ptr<ObjectReader>> get(const std::string& name, uint64_t offset) override;
  Status put(const std::string& name, uint64_t bytes, const Pieces& pieces) override;
  Status list(const std::string& folder, const Visitor& visit) override;
  Status remove(const std::string& name) override;

 private:
  Status write(const std::string& path, uint64_t bytes, const Pieces& pieces);
  Status sync_path(const std::string& folder);

  const std::unique_ptr<Disk> owned_;
  Disk& disk_;
};

}  // namespace ringlet
