// The files of Cassandra 5.0 in tests/golden/cassandra, in memory.
#pragma once

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "core/formats/cassandra/data_stream.h"
#include "tests/unit/storage/memory_disk.h"

namespace ringlet::testing {

// `folder`: "nb/mixedz". The name that its one sstable has.
inline cassandra::FileName load_golden(const std::string& folder, MemoryDisk& disk) {
  auto root = std::filesystem::current_path();
  while (!std::filesystem::exists(root / "tests/golden/cassandra")) root = root.parent_path();
  const size_t slash = folder.find('/');
  std::optional<cassandra::FileName> name;
  for (const auto& table :
       std::filesystem::directory_iterator(root / "tests/golden/cassandra" / folder.substr(0, slash))) {
    if (!table.path().filename().string().starts_with(folder.substr(slash + 1) + "-")) continue;
    for (const auto& file : std::filesystem::directory_iterator(table)) {
      std::ifstream in(file.path(), std::ios::binary);
      const std::string component = file.path().filename().string();
      disk.files[component] = std::make_shared<MemoryDisk::Content>(Bytes(std::istreambuf_iterator<char>(in), {}));
      if (const auto found = cassandra::sstable_of(component).value()) name = found;
    }
  }
  REQUIRE(name);
  return *name;
}

}  // namespace ringlet::testing
