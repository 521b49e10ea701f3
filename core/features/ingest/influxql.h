// The InfluxQL statements that clients send before they write, and that exports begin with. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ringlet::ingest {

inline constexpr std::string_view kDefaultPolicy = "autogen";

struct InfluxStatement {
  enum class Kind : uint8_t { show_databases, show_policies, create_database, create_policy, alter_policy };
  Kind kind = Kind::show_databases;
  std::string database = {}, policy = {};  // empty: the statement names none
  bool has_options = false;                // such as a duration
  bool is_default = false;
  std::optional<uint64_t> duration_seconds = {};  // 0: forever
};

// nullopt for any other text, and for more than one statement.
std::optional<InfluxStatement> parse_influxql(std::string_view text);

// The name of a retention policy that has its own keyspace, as InfluxDB 2 names its bucket. keyspace_name() maps it. Frozen.
std::string bucket_name(std::string_view database, std::string_view policy);

}  // namespace ringlet::ingest
