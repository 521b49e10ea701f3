// Part of the precompiled headers (precompile.cmake). It uses the JSON library's common templates, so that the compiler instantiates them
// once and not in every unit. Nothing calls it, and it emits no code.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/json.h"

namespace ringlet::precompiled {

template <class Json>
Json use_json(const std::string& text, const std::vector<std::string>& texts) {
  const Json parsed = Json::parse(text, nullptr, false);
  Json json = {{"a", text},        {"b", texts},      {"c", true},   {"d", 0.5},
               {"e", uint64_t{1}}, {"f", int64_t{1}}, {"g", nullptr}};
  json["h"] = Json::array({parsed.value("a", text), parsed.value("c", false), parsed.contains("d")});
  json[text] = Json::object();
  for (const Json& each : parsed)
    json.push_back({each.at("a").template get<std::string>(), each.template get<uint64_t>(),
                    each.template get<int64_t>(), each.template get<double>(), each == json});
  return json.dump();
}

inline std::string use_both_kinds() {
  return use_json<nlohmann::json>({}, {}).dump() + use_json<nlohmann::ordered_json>({}, {}).dump();
}

}  // namespace ringlet::precompiled
