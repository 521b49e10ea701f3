// Any bytes as the file of settings that `ringlet serve --config` reads: it answers with settings that pass for flags, too, or with an error
// that names the file. What `ringlet config` writes of the settings is read again, and says the same.
#include <cstdint>

#include "cli/serve/sample_config.h"
#include "cli/serve/serve_settings.h"
#include "core/base/must.h"
#include "core/base/utf8.h"

using namespace ringlet;
using namespace ringlet::cli;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  ServeConfig config;
  const Status read = read_settings({reinterpret_cast<const char*>(data), size}, "node.toml", config);
  if (!read) {
    MUST(read.error().code == Errc::config && read.error().detail.starts_with("node.toml"));
    MUST(is_valid_utf8(read.error().detail));
    return 0;
  }
  MUST(check_texts(config).has_value());
  const std::string written = sample_config(config);
  ServeConfig again;
  MUST(read_settings(written, "again.toml", again).has_value());
  MUST(sample_config(again) == written);
  return 0;
}
