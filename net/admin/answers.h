// What many requests have in common: a body of JSON read, JSON as text, and an error as {"error": "..."} with its status.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "core/base/result.h"
#include "net/http/http.h"

namespace ringlet::http {

// What a client sent; discarded, which is neither object nor array, where it is no JSON or nested deeper than kParserDepthMax: the
// library follows each level with its stack. No other way leads from a request to the library.
nlohmann::ordered_json parse_json(std::string_view text);

// Names and paths may hold any bytes: what is no UTF-8 is shown as a replacement character.
std::string dump(const nlohmann::ordered_json& json);

Response refuse(int status, std::string error);
Response refuse(const Error& error);                 // 4xx where the caller is at fault, else 503 or 500
Response answer(Result<std::string> text_or_error);  // JSON text, ready to be sent

}  // namespace ringlet::http
