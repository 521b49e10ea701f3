// Time zones by name, for timestamps such as '2024-01-02 03:04:05 Europe/Rome'. The IANA time zone database is part of the binary, so
// that the answer does not depend on the machine.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace ringlet {

// The zone's offset in seconds east of UTC when its clocks show `local_seconds` (since their 1970-01-01); nullopt for an unknown name.
// A time that the clocks show twice or skip has the offset from before the change.
std::optional<int64_t> zone_offset_seconds(std::string_view name, int64_t local_seconds);
// The same at a moment of UTC.
std::optional<int64_t> zone_offset_at(std::string_view name, int64_t utc_seconds);

// The functions above take EST and MST for regions with summer time, as Cassandra does. This returns a name under which they find the
// zone that the database itself gives that name.
std::string_view standard_zone(std::string_view name);

// The text of tzdata.zi without its comments. The build generates the definition (toolchains/cmake/tzdata.cmake).
std::string_view tzdata_text();

}  // namespace ringlet
