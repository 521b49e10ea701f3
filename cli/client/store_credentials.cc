// Other keys, such as `region` or `output`, are ignored.
#include "cli/client/store_credentials.h"

#include <algorithm>

#include "core/base/ascii.h"
#include "core/base/blanks.h"

namespace ringlet::cli {

Status read_credentials(std::string_view text, std::string_view profile, StoreAddress& address) {
  bool applies = true;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of("\r\n"), text.size());
    const std::string_view line = without_blanks(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.starts_with('[') && line.ends_with(']'))
      applies = without_blanks(line.substr(1, line.size() - 2)) == profile;
    const size_t equals = line.find('=');
    if (!applies || equals == std::string_view::npos) continue;
    const std::string key = lower_case(without_blanks(line.substr(0, equals)));
    const std::string_view value = without_blanks(line.substr(equals + 1));
    if (key == "aws_access_key_id" || key == "user") address.user = value;
    if (key == "aws_secret_access_key" || key == "password") address.password = value;
    if (key == "aws_session_token" || key == "token") address.token = value;
  }
  if (!address.user.empty() || !address.token.empty()) return {};
  return fail(Errc::config, address.is_s3()
                                ? "it has no line `aws_access_key_id = ...` for the profile " + std::string(profile)
                                : "it has no line `user = ...` or `token = ...`");
}

}  // namespace ringlet::cli
