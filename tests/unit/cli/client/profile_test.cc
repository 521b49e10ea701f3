// Which of the flags, the variables and the profile decides a connection setting.
#include "cli/client/profile.h"

#include <doctest/doctest.h>

namespace ringlet::cli {
namespace {

ConnectionSettings profile_of(std::string_view text) { return read_profile(text, "/etc/ringlet/site.toml").value(); }

std::string added_to(const ConnectionSettings& given, std::initializer_list<ConnectionSettings> sources) {
  std::string text;
  for (const auto& [flag, setting] : defaults_for(given, sources).value()) text += flag + '=' + setting.value + ' ';
  return text;
}

}  // namespace

TEST_SUITE("profile") {
  TEST_CASE("a flag wins over a variable, and a variable over the profile") {
    const ConnectionSettings variables = settings_of([](std::string_view name) {
      return name == "RINGLET_CLI_HTTP_PORT" ? "2" : name == "RINGLET_CLI_HOST" ? "b" : "";
    });
    CHECK_EQ(added_to({{"host", {"a", ""}}}, {variables, profile_of("host = 'c'\nhttp-port = 3\ntls = true")}),
             "http-port=2 tls=true ");
  }
  TEST_CASE("a stored password is not sent for another user, nor together with another password") {
    const ConnectionSettings profile = profile_of("user = 'admin'\npassword-file = 'admin.txt'");
    CHECK_EQ(added_to({{"user", {"admin", ""}}}, {profile}), "password-file=/etc/ringlet/admin.txt ");
    CHECK_EQ(added_to({{"user", {"reader", ""}}}, {profile}), "");
    CHECK_EQ(added_to({{"password", {"typed", ""}}}, {profile}), "user=admin ");
  }
  TEST_CASE("a stored key is used only with its certificate") {
    const ConnectionSettings profile = profile_of("tls-cert = '/a.pem'\ntls-key = '/a.key'");
    CHECK_EQ(added_to({}, {profile}), "tls-cert=/a.pem tls-key=/a.key ");
    CHECK_EQ(added_to({{"tls-cert", {"/b.pem", ""}}}, {profile}), "");
  }
  TEST_CASE("a name is a file in the configuration directory, and a path stays as it is") {
    const auto home = [](std::string_view name) { return name == "HOME" ? "/h" : nullptr; };
    CHECK_EQ(profile_path("site", home), "/h/.config/ringlet/site.toml");
    CHECK_EQ(profile_path("site.toml", home), "site.toml");
    CHECK_EQ(profile_path("site", [](const char*) { return nullptr; }), "");
  }
}

}  // namespace ringlet::cli
