// NameServer: answers for this machine's name in its own network, so that press-7.local leads there without anybody's name server.
//
// A name that two machines were given leads to either: a gateway that was given none has one of its own (image/root/etc/network).
#pragma once

#include "core/base/result.h"

namespace ringlet::cli {

Status answer_for_name();  // for ever; returns a while after it failed

}  // namespace ringlet::cli
