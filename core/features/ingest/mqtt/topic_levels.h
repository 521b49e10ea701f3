// The levels of a topic or a filter. Pure. After the last level, next() returns an empty one.
#pragma once

#include <string_view>

namespace ringlet::ingest {

class Levels {
 public:
  explicit Levels(std::string_view text) : rest_(text) {}
  bool done() const { return done_; }
  std::string_view next() {
    const std::string_view level = rest_.substr(0, rest_.find('/'));
    done_ = level.size() == rest_.size();
    rest_.remove_prefix(done_ ? level.size() : level.size() + 1);
    return level;
  }

 private:
  std::string_view rest_;
  bool done_ = false;
};

inline bool is_named(std::string_view level) { return level.size() > 2 && level.front() == '{' && level.back() == '}'; }
inline std::string_view name_in(std::string_view level) { return level.substr(1, level.size() - 2); }

}  // namespace ringlet::ingest
