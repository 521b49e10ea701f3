// The AWS variables apply only to s3:// locations, so that they never reach a web server.
#include "cli/commands/store_options.h"

#include <unistd.h>

#include <climits>
#include <cstdlib>

#include "cli/client/backup_key.h"
#include "cli/client/store_credentials.h"
#include "cli/client/text_input.h"
#include "core/base/json.h"
#include "core/base/utf8.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

constexpr size_t kSmallFileBytesMax = size_t{1} << 20;

std::string variable(const char* name, const std::string& otherwise = {}) {
  const char* value = std::getenv(name);
  return value != nullptr && *value != '\0' ? value : otherwise;
}

Result<std::string> read_named_file(const std::string& path, const char* flag) {
  auto text = read_whole_file(with_home(path), kSmallFileBytesMax);
  return text ? std::move(text) : fail(Errc::config, std::string(flag) + ": " + text.error().detail);
}

Result<std::string> key_in(const std::string& path) {
  TRY(const std::string text, read_named_file(path, "--key-file"));
  return backup_key_of(text, "--key-file: " + path, Errc::config);
}

std::string absolute_location(const std::string& location) {
  char here[PATH_MAX];
  std::string path = with_home(location);
  if (path.empty() || path.contains("://") || path.starts_with('/') || getcwd(here, sizeof here) == nullptr)
    return path;
  return here + ("/" + path.substr(path.starts_with("./") ? 2 : 0));
}

}  // namespace

void add_store_options(Verb& command, StoreOptions& options) {
  command
      .add_option("--s3-endpoint", &options.endpoint,
                  "URL of an S3-compatible server, with {bucket} if its host name contains the bucket (default: "
                  "AWS_ENDPOINT_URL, else Amazon S3)")
      ->type_name("URL");
  command.add_option("--s3-region", &options.region, "region of the bucket (default: AWS_REGION, else us-east-1)")
      ->type_name("REGION");
  command
      .add_option("--credentials-file", &options.credentials_file,
                  "file with the store's credentials, like ~/.aws/credentials (default for S3: AWS_ACCESS_KEY_ID and "
                  "AWS_SECRET_ACCESS_KEY)")
      ->type_name("FILE");
  command
      .add_option("--store-ca", &options.ca_file,
                  "PEM file with the CA of the S3 or web server (default: the node's system CAs)")
      ->type_name("FILE");
}

void add_key_option(Verb& command, StoreOptions& options) {
  command
      .add_option("--key-file", &options.key_file,
                  "file with the key that encrypts the backup; without it, nothing can be restored")
      ->type_name("FILE");
}

Result<StoreAddress> store_address(const std::string& location, const StoreOptions& options) {
  StoreAddress address{.endpoint = options.endpoint, .region = options.region};
  if (!options.ca_file.empty()) {
    TRY(address.ca, read_named_file(options.ca_file, "--store-ca"));
    if (!address.ca.contains("-----BEGIN CERTIFICATE-----"))
      return fail(Errc::config, "--store-ca: " + options.ca_file + " contains no certificate in PEM format");
  }
  TRY_STATUS(set_location(address, absolute_location(location)));
  std::string file = options.credentials_file;
  if (!address.is_s3() && !(options.endpoint + options.region).empty())
    return fail(Errc::config, "--s3-endpoint and --s3-region require a location such as s3://BUCKET/PREFIX");
  if (address.is_s3()) {
    if (address.endpoint.empty()) address.endpoint = variable("AWS_ENDPOINT_URL_S3", variable("AWS_ENDPOINT_URL"));
    if (address.region.empty()) address.region = variable("AWS_REGION", variable("AWS_DEFAULT_REGION"));
    if (file.empty()) {
      address.user = variable("AWS_ACCESS_KEY_ID");
      address.password = variable("AWS_SECRET_ACCESS_KEY");
      address.token = variable("AWS_SESSION_TOKEN");
      if (address.user.empty()) file = variable("AWS_SHARED_CREDENTIALS_FILE");
    }
  }
  if (file.empty()) return address;
  const auto text = read_text_file(with_home(file));
  if (!text) return fail(Errc::config, "--credentials-file: " + text.error().detail);
  const Status read = read_credentials(*text, variable("AWS_PROFILE", "default"), address);
  if (!read) return fail(Errc::config, "--credentials-file: cannot use " + file + ": " + read.error().detail);
  return address;
}

Status add_store(Json& body, const char* location_name, const std::string& location, const StoreOptions& options) {
  TRY(const StoreAddress address, store_address(location, options));
  std::string key;
  if (!options.key_file.empty()) {
    TRY(key, key_in(options.key_file));
  }
  const std::string whole = address.url + (address.query.empty() ? "" : "?" + address.query);
  if (!is_valid_utf8(whole)) return fail(Errc::config, "the location is not valid UTF-8");
  body[location_name] = whole;
  for (const auto& [name, value] : {std::pair{"endpoint", address.endpoint},
                                    {"region", address.region},
                                    {"user", address.user},
                                    {"password", address.password},
                                    {"token", address.token},
                                    {"ca", address.ca},
                                    {"key", key}}) {
    if (!is_valid_utf8(value)) return fail(Errc::config, std::string("the store's ") + name + " is not valid UTF-8");
    if (!value.empty()) body["store"][name] = value;
  }
  return {};
}

}  // namespace ringlet::cli
