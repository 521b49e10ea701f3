// The advice of health findings on the gateway image, whose owner has no shell, no flags and no access to the data directory. Pure.
#pragma once

#include "core/features/health/verdict.h"

namespace ringlet {

// Replaces advice that needs a shell with steps that use the console, a remote command or a file on the boot partition.
void advise_for_gateway(Verdict& verdict);

}  // namespace ringlet
