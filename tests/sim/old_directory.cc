#include "tests/sim/old_directory.h"

#include <filesystem>
#include <fstream>
#include <iterator>

#include "core/base/must.h"
#include "core/env/read_file.h"

namespace ringlet::sim {
namespace {

Files load() {
  constexpr const char* kFixture = "tests/golden/releases/49c4b78/tiny";
  auto root = std::filesystem::current_path();
  while (!std::filesystem::exists(root / kFixture)) {
    MUST(root != root.parent_path());
    root = root.parent_path();
  }
  Files files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root / kFixture)) {
    if (!entry.is_regular_file()) continue;
    std::ifstream in(entry.path(), std::ios::binary);
    files[entry.path().lexically_relative(root / kFixture).string()] = Bytes(std::istreambuf_iterator<char>(in), {});
  }
  return files;
}

void collect(Disk& disk, const std::string& folder, Files& files) {
  const std::vector<std::string> names = disk.list(folder.substr(0, folder.size() - 1)).value();
  for (const std::string& name : names) {
    if (name.ends_with('/'))
      collect(disk, folder + name, files);
    else if (name != "LOCK")
      files[folder + name] = read_file_now(disk, folder + name).value();
  }
}

}  // namespace

const Files& old_files() {
  static const Files kFiles = load();
  return kFiles;
}

std::string old_path(std::string_view begins, std::string_view ends) {
  for (const auto& [path, bytes] : old_files())
    if (path.starts_with(begins) && path.ends_with(ends)) return path;
  MUST(false);
  return {};
}

void put_files(Disk& disk, const Files& files) {
  for (const auto& [path, bytes] : files) {
    if (path.contains('/')) MUST(disk.make_directory(path.substr(0, path.rfind('/'))).has_value());
    const auto file = disk.open(path, OpenMode::create_or_open).value();
    MUST(file->truncate_now(0) && file->write_now(0, bytes) && file->sync_now());
    for (size_t slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1))
      MUST(disk.sync_directory(path.substr(0, slash)).has_value());
  }
  MUST(disk.sync_directory("").has_value());
}

Files files_on(Disk& disk) {
  Files files;
  collect(disk, "", files);
  return files;
}

}  // namespace ringlet::sim
