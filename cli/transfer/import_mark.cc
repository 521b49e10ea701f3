// The mark as a JSON file. A file of another version, or with a member missing, counts as no mark.
#include "cli/transfer/import_mark.h"

#include <unistd.h>

#include <cerrno>
#include <concepts>
#include <cstdio>
#include <cstring>

#include "core/base/json.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

constexpr int kVersion = 2;
using Json = nlohmann::ordered_json;

bool take(const Json& json, const char* name, std::string& into) {
  const auto at = json.find(name);
  if (at == json.end() || !at->is_string()) return false;
  into = at->get<std::string>();
  return true;
}

template <std::integral T>
bool take(const Json& json, const char* name, T& into) {
  const auto at = json.find(name);
  if (at == json.end() || !at->is_number_integer()) return false;
  into = at->get<T>();
  return true;
}

}  // namespace

std::string mark_path(const std::string& csv_path) { return csv_path + ".ringlet-import"; }

std::optional<ImportMark> read_mark(const std::string& path) {
  const auto text = read_whole_file(path);
  if (!text) return std::nullopt;
  const Json json = Json::parse(*text, nullptr, false);
  ImportMark mark;
  int version = 0;
  const bool whole =
      json.is_object() && take(json, "version", version) && version == kVersion && take(json, "table", mark.table) &&
      take(json, "table_id", mark.table_id) && take(json, "read_as", mark.read_as) &&
      take(json, "file_bytes", mark.file_bytes) && take(json, "file_changed_ns", mark.file_changed_ns) &&
      take(json, "first_timestamp", mark.first_timestamp) && take(json, "rows", mark.rows) &&
      take(json, "refused", mark.refused) && take(json, "offset", mark.offset) && take(json, "line", mark.line);
  if (!whole) return std::nullopt;
  return mark;
}

Status write_mark(const std::string& path, const ImportMark& mark) {
  const Json json = {{"version", kVersion},
                     {"table", mark.table},
                     {"table_id", mark.table_id},
                     {"read_as", mark.read_as},
                     {"file_bytes", mark.file_bytes},
                     {"file_changed_ns", mark.file_changed_ns},
                     {"first_timestamp", mark.first_timestamp},
                     {"rows", mark.rows},
                     {"refused", mark.refused},
                     {"offset", mark.offset},
                     {"line", mark.line}};
  const std::string unfinished = path + ".new";
  std::FILE* out = std::fopen(unfinished.c_str(), "wbe");
  const bool written = out != nullptr && std::fputs((json.dump(2) + "\n").c_str(), out) >= 0;
  if ((out != nullptr && std::fclose(out) != 0) || !written || std::rename(unfinished.c_str(), path.c_str()) != 0)
    return fail(Errc::io, "cannot save the import's progress in " + path + ": " + std::strerror(errno));
  return {};
}

void remove_mark(const std::string& path) { ::unlink(path.c_str()); }

}  // namespace ringlet::cli
