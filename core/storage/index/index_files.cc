// Tracks which index files cover which data files.
#include "core/storage/index/index_files.h"

#include <algorithm>
#include <utility>

namespace ringlet {

void IndexFiles::assign(FileId data_file, const TableRef& entries,
                        const std::vector<std::shared_ptr<SstableReader>>& files) {
  List& covering = by_data_file[data_file];
  covering.clear();
  for (const auto& file : files) {
    covering.push_back(std::make_shared<IndexFile>(file, entries));
    open.push_back(covering.back());
  }
}

void IndexFiles::inherit(const std::vector<FileId>& inputs, const std::vector<FileId>& outputs) {
  List inherited;
  bool complete = !inputs.empty();
  for (const FileId input : inputs) {
    const auto found = by_data_file.find(input);
    complete = complete && found != by_data_file.end();
    if (complete) inherited.insert(inherited.end(), found->second.begin(), found->second.end());
  }
  std::ranges::sort(inherited);
  inherited.erase(std::unique(inherited.begin(), inherited.end()), inherited.end());
  for (const FileId input : inputs) by_data_file.erase(input);
  if (!complete) return;
  for (const FileId output : outputs) by_data_file[output] = inherited;
}

bool IndexFiles::has_garbage() const {
  return !unused.empty() || std::ranges::any_of(open, [](const auto& one) { return one.use_count() == 1; });
}

std::vector<FileId> IndexFiles::take_garbage() {
  std::vector<FileId> garbage = std::exchange(unused, {});
  std::erase_if(open, [&garbage](const auto& one) {
    if (one.use_count() > 1) return false;
    garbage.push_back(one->file->id());
    return true;
  });
  return garbage;
}

}  // namespace ringlet
