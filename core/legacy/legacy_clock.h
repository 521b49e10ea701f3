// The setting `clock-mark` of release 49c4b78, converted to data format 1 (core/node/startup/clock_mark.h).
//
//   49c4b78        one big-endian i64. After a clean stop it is the newest timestamp that the node gave out. After a crash it is a
//                  ceiling: five minutes above the newest timestamp at the time when it was stored
//   data format 1  three of them: the newest timestamp in the data, 0, and a timestamp that later writes must exceed, or 0
//
// Taking the ceiling for the newest timestamp would make the node report a wrong clock, so after a crash the data is asked.
#pragma once

#include "core/env/disk.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet::migrate {

// `live`: the manifest's sstables, which are staged by now. Reads their statistics and the commit log, and blocks.
// Without `tolerant`, a read error is passed on.
Result<Bytes> convert_clock_mark(Disk& disk, BytesView old, bool stopped_cleanly, const std::vector<ManifestFile>& live,
                                 bool tolerant);

}  // namespace ringlet::migrate
