// TimeClient: sets this machine's clock by what time servers say, and tells the kernel that it is right, which is what makes a node trust it.
//
// A gateway's board often has no clock that runs without power: it begins at the last time that it knew (image/root/etc/start). Far away, the
// clock jumps; near by, it is drawn there without a jump. No answer older than the program is believed.
#pragma once

#include <string>

#include "core/base/result.h"

namespace ringlet::cli {

// HOST or HOST:PORT, with commas between several; the first that answers is followed. Asks again every half an hour; returns a while after it failed.
Status follow_time(const std::string& servers);

// Sets the clock to what a node of the ring has said (cli/serve/ring_time.h), unless it is right already.
Status take_time(int64_t time_us);
bool has_time_of_peer();  // that was the last to set the clock; the kernel keeps the note, as the clock's estimated error

}  // namespace ringlet::cli
