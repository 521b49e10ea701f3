// Versions are known by name: what a later one changes, nobody here can guess.
#include "core/formats/cassandra/file_name.h"

#include <algorithm>

namespace ringlet::cassandra {
namespace {

constexpr std::string_view kData = "Data.db";

struct Known {
  std::string_view version;
  Era era;
};
constexpr Known kKnown[] = {{"mc", Era::three}, {"md", Era::three}, {"me", Era::three},
                            {"ms", Era::three}, {"mt", Era::three}, {"na", Era::four},
                            {"nb", Era::four},  {"oa", Era::five},  {"da", Era::five}};

}  // namespace

Result<std::optional<FileName>> sstable_of(std::string_view file_name) {
  if (!file_name.ends_with(kData) || file_name.size() == kData.size()) return std::nullopt;
  const std::string_view stem = file_name.substr(0, file_name.size() - kData.size());
  if (!stem.ends_with('-') || stem.starts_with("tmp")) return std::nullopt;
  const std::string_view version = stem.substr(0, stem.find('-'));
  const auto* known = std::ranges::find(kKnown, version, &Known::version);
  if (known != std::end(kKnown) && std::ranges::count(stem, '-') == 3) return FileName{std::string(stem), known->era};
  return fail(
      Errc::invalid,
      std::string(file_name) +
          " has an unsupported sstable version: mc to me, ms, mt, na, nb, oa and da are supported. Rewrite the table "
          "with `nodetool upgradesstables` on Cassandra 3.11 to 5.0, or on ScyllaDB with sstable_format set to me");
}

}  // namespace ringlet::cassandra
