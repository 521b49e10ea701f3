// A directory store on a gateway. Its owner has no shell, so the store's errors say what to do with the USB stick instead.
//
// Always holds: an error keeps its code, and one that is not about the store's directory is not changed.
#pragma once

#include "core/features/stores/object_store.h"

namespace ringlet::client {

inline constexpr const char* kGatewayStick = "/media/usb";  // firmware/image/root/etc/devices

bool is_on_stick(const std::string& directory);
Result<std::unique_ptr<ObjectStore>> with_gateway_advice(Result<std::unique_ptr<ObjectStore>> store,
                                                         std::string directory);

}  // namespace ringlet::client
