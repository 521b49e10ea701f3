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

// The "$share/GROUP/" of a shared subscription, which the broker removes from the filter. Empty for any other filter.
inline std::string_view share_prefix(std::string_view filter) {
  constexpr std::string_view kShare = "$share/";
  if (!filter.starts_with(kShare)) return {};
  const size_t end = filter.find_first_of("/+#{}", kShare.size());
  if (end == kShare.size() || end >= filter.size() - 1 || filter[end] != '/') return {};
  return filter.substr(end + 1).starts_with(kShare) ? std::string_view() : filter.substr(0, end + 1);
}
inline std::string_view without_share(std::string_view filter) { return filter.substr(share_prefix(filter).size()); }

inline bool is_named(std::string_view level) { return level.size() > 2 && level.front() == '{' && level.back() == '}'; }
inline std::string_view name_in(std::string_view level) { return level.substr(1, level.size() - 2); }

}  // namespace ringlet::ingest
