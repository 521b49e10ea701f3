// TransferLevel: the consistency level of an import or an export. A level that the user chose never changes. The default is a local
// quorum; if there is none for a few seconds, the transfer continues with one replica, and its summary must say so.
#pragma once

#include <chrono>

#include "cli/client/cql_client.h"

namespace ringlet::cli {

class TransferLevel {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr uint16_t kOne = 1, kLocalQuorum = 6;
  static constexpr std::chrono::seconds kPatience{5};

  explicit TransferLevel(std::optional<uint16_t> chosen) : code_(chosen.value_or(kLocalQuorum)), may_fall_(!chosen) {}

  uint16_t code() const { return code_; }
  bool has_fallen_back() const { return may_fall_ && code_ == kOne; }

  // Too few replicas were up for a request at `tried`. True: send it again, after a pause, at code().
  bool may_repeat(uint16_t tried, Time now = std::chrono::steady_clock::now());
  // Sends one request, and repeats it by that rule. Only a read is repeated after a timeout.
  Result<CqlAnswer> run(CqlOptions options, const std::function<Result<CqlAnswer>(const CqlOptions&)>& send);

 private:
  uint16_t code_;
  bool may_fall_;
  std::optional<Time> first_failure_;
  Time last_failure_;
};

inline constexpr const char* kImportedToOneReplica =
    "no quorum of replicas was up, so some rows may be on only one node, and reads may miss them until `ringlet "
    "repair` has run";

// What a read of a whole table of the keyspace may miss at present, in the node's words. Empty for other databases and earlier releases.
std::string read_gap_of(CqlClient& client, const std::string& keyspace, bool is_below_quorum = false);

}  // namespace ringlet::cli
