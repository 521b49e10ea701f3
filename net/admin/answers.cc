// Judges JSON before the library sees it, and says which status an error of the node has.
#include "net/admin/answers.h"

#include "core/base/json.h"
#include "core/base/limits.h"

namespace ringlet::http {
namespace {

int status_of(Errc code) {
  switch (code) {
    case Errc::invalid:
    case Errc::syntax:
    case Errc::config:
    case Errc::function_failed:
    case Errc::protocol:
      return 400;
    case Errc::bad_credentials:
      return 401;
    case Errc::unauthorized:
      return 403;
    case Errc::not_found:
      return 404;
    case Errc::exists:
    case Errc::busy:
    case Errc::locked:
    case Errc::stale_ring:
    case Errc::schema_conflict:
    case Errc::would_block:
    case Errc::already_exists:
      return 409;
    case Errc::overloaded:
    case Errc::cancelled:
    case Errc::no_space:
      return 503;
    default:
      return 500;
  }
}

// Counts brackets outside of strings. Where they do not match, the parser stops no deeper than this has counted.
bool is_deep(std::string_view text) {
  int depth = 0;
  bool in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') in_string = !in_string;
    if (in_string) {
      if (c == '\\') ++i;
    } else if (c == '[' || c == '{') {
      if (++depth > kParserDepthMax) return true;
    } else if (c == ']' || c == '}') {
      --depth;
    }
  }
  return false;
}

}  // namespace

nlohmann::ordered_json parse_json(std::string_view text) {
  if (is_deep(text)) return nlohmann::ordered_json::value_t::discarded;
  return nlohmann::ordered_json::parse(text, nullptr, false);
}

std::string dump(const nlohmann::ordered_json& json) {
  return json.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

Response refuse(int status, std::string error) {
  return {.status = status, .body = dump(nlohmann::ordered_json{{"error", std::move(error)}})};
}

Response refuse(const Error& error) { return refuse(status_of(error.code), error.detail); }

Response answer(Result<std::string> text_or_error) {
  if (!text_or_error) return refuse(text_or_error.error());
  return {.body = *std::move(text_or_error)};
}

}  // namespace ringlet::http
