// A credentials file, in the INI form of ~/.aws/credentials. Pure.
#pragma once

#include "core/features/stores/store_address.h"

namespace ringlet::cli {

// Fills in the user, password and token from the lines before the first section and from the section `profile`. It knows
// aws_access_key_id, aws_secret_access_key and aws_session_token, and for web servers user, password and token.
// Errc::config, which never quotes the file.
Status read_credentials(std::string_view text, std::string_view profile, StoreAddress& address);

}  // namespace ringlet::cli
