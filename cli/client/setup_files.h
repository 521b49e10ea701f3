// Reads a setup file and its secret files, as any editor may have saved them.
#pragma once

#include <string>

#include "core/base/result.h"
#include "net/admin/setup/setup_service.h"

namespace ringlet::cli {

// As UTF-8 with line feeds. A file that shows no sign of Unicode is read as Windows-1252, which Notepad calls ANSI.
Result<std::string> decode_setup_text(BytesView bytes, const std::string& name);
Result<std::string> read_setup_text(const std::string& path);

// Those that exist, under their name or with the .txt that Windows adds and hides.
Result<http::SetupSecrets> read_setup_secrets(const http::SetupFile& file, const std::string& directory);
std::string secrets_beside(const std::string& path);  // the default directory

// Either path may be empty. A hub's setup follows no link out of the directory.
http::SetupSources setup_sources(const std::string& path, const std::string& secrets_directory, bool is_hub_admin);

}  // namespace ringlet::cli
