// SimLog: what the node logged, for a test to look at.
#pragma once

#include <functional>
#include <vector>

#include "core/env/log.h"

namespace ringlet::sim {

class SimLog final : public Log {
 public:
  void write(LogLevel level, std::string_view component, std::string_view text) override {
    if (on_line) on_line(text);
    lines.push_back({.number = lines.size() + 1,
                     .at = {},
                     .level = level,
                     .component = std::string(component),
                     .text = std::string(text)});
  }
  std::vector<LogLine> lines_after(uint64_t number) const override {
    return {lines.begin() + static_cast<std::ptrdiff_t>(std::min<uint64_t>(number, lines.size())), lines.end()};
  }

  // The texts of one component's warnings and errors.
  std::vector<std::string> warnings_of(std::string_view component) const {
    std::vector<std::string> texts;
    for (const LogLine& line : lines)
      if (line.level >= LogLevel::warning && line.component == component) texts.push_back(line.text);
    return texts;
  }

  std::vector<LogLine> lines;
  std::function<void(std::string_view text)> on_line;
};

}  // namespace ringlet::sim
