// Removes depth first. Stops at the first failure, which leaves the rest in place.
#include "core/env/remove_tree.h"

namespace ringlet {

Status remove_tree(Disk& disk, const std::string& folder) {
  TRY(const auto names, disk.list(folder));
  for (const std::string& name : names) {
    const std::string path = folder + "/" + name;
    TRY_STATUS(name.ends_with('/') ? remove_tree(disk, path.substr(0, path.size() - 1)) : disk.remove(path));
  }
  return disk.remove(folder);
}

}  // namespace ringlet
