// The node's one DiskTimer. Its LocalStore holds it, because that outlives everything else that writes to the disk.
#pragma once

#include "core/env/disk_timer.h"

namespace ringlet {

class LocalStore;

DiskTimer& disk_timer_of(LocalStore& local);  // from any thread

}  // namespace ringlet
