// The fixture `tiny` of release 49c4b78 (tests/compat/releases): the table k.t with one row in a snapshot, one more in the backups, and a
// third in the commit log of a node that was killed.
#pragma once

#include <map>

#include "core/env/disk.h"

namespace ringlet::sim {

using Files = std::map<std::string, Bytes>;  // by path

const Files& old_files();
std::string old_path(std::string_view begins, std::string_view ends);  // the first that matches

void put_files(Disk& disk, const Files& files);  // durably
Files files_on(Disk& disk);                      // all but the lock

}  // namespace ringlet::sim
