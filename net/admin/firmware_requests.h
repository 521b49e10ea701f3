// The firmware of the gateway that the node runs on.
//
//   GET  /api/v1/firmware               {"version", "board", "built_s", "slot", "next", "spare": "none", "whole" or "failed", "kept": the running
//                                       slot has passed its self-test, "doing": what is
//                                       under way, in words, or "", "trouble": why the last work failed, or "", "network": its settings
//                                       (network_settings.h), "network_on_trial": they hold only for a while}; null: this is no gateway
//   POST /api/v1/firmware/update?at=N   the body is the piece of an update that begins at its byte N; the answer: {"bytes": how many there are}
//   POST /api/v1/firmware               {"action": "install" that update, "rollback" to the other slot, "reset": erase all data,
//                                       "network": try the settings in its member "network", "keep" them: whoever can still ask for it}
#pragma once

#include "core/env/env.h"
#include "core/features/fleet/updates/firmware_files.h"
#include "net/admin/routes.h"

namespace ringlet::http {

inline constexpr const char* kFirmwareActions[] = {"install", "rollback", "reset", "network", "keep"};
inline constexpr size_t kFirmwareOrderBytesMax = 2048;  // an action, and behind its line the network's settings as text

void add_firmware_requests(Routes& routes, Env& env);  // which outlives them

}  // namespace ringlet::http
