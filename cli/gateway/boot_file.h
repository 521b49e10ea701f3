// The files that people put on a gateway's boot partition (firmware/image/boot/README.txt): read as any editor may have saved them, and
// checked, since a gateway that has taken over nonsense cannot be reached to mend it.
#pragma once

#include <string>

#include "core/base/result.h"

namespace ringlet::cli {

Result<std::string> read_settings_text(const std::string& path);  // as UTF-8, without carriage returns

// Rejects invalid values and unknown lines: a misspelled setting would otherwise fall back to its default.
Status check_network_text(std::string_view text);

// Puts the file's text on the data partition as `name`: network.txt, ringlet.toml, ring-secret.txt, hub.txt, setup.toml,
// admin-password.txt, certificate.pem or authority.pem.
// After an error, which says what is wrong in the file, what was there before still holds.
// recover-ring.txt becomes flags for image/root/etc/recover-ring.
Status take_boot_file(const std::string& path, const std::string& name);

}  // namespace ringlet::cli
