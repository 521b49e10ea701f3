// A keyspace's or table's name has neither dots nor quotes, so the quotes need no escapes.
#include "cli/words/table_name.h"

namespace ringlet::cli {
namespace {

std::string without_quotes(std::string_view name) {
  const bool is_quoted = name.size() > 2 && name.front() == '"' && name.back() == '"';
  return std::string(is_quoted ? name.substr(1, name.size() - 2) : name);
}

}  // namespace

std::pair<std::string, std::string> split_name(std::string_view full) {
  const size_t dot = full.find('.');
  if (dot == std::string_view::npos) return {without_quotes(full), {}};
  return {without_quotes(full.substr(0, dot)), without_quotes(full.substr(dot + 1))};
}

}  // namespace ringlet::cli
