// Writes a JSON object as text, without building a tree.
#pragma once

#include "core/data/json.h"

namespace ringlet {

class JsonObject {
 public:
  struct Layout {
    std::string_view indent, comma, colon, end;
  };
  static constexpr Layout kCompact{"", ",", ":", "}"}, kSpaced{"", ", ", ": ", "}"}, kLines{"\n  ", ",", ": ", "\n}\n"};

  explicit JsonObject(const Layout& layout = kCompact) : layout_(layout) {}

  JsonObject& raw(std::string_view name, std::string_view json) {
    if (text_.size() > 1) text_ += layout_.comma;
    text_.append(layout_.indent).append(json_quoted(name)).append(layout_.colon).append(json);
    return *this;
  }
  JsonObject& text(std::string_view name, std::string_view value) { return raw(name, json_quoted(value)); }
  JsonObject& number(std::string_view name, uint64_t value) { return raw(name, std::to_string(value)); }
  std::string done() { return std::move(text_ += layout_.end); }

 private:
  Layout layout_;
  std::string text_ = "{";
};

}  // namespace ringlet
