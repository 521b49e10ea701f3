// Everything `ringlet serve` can be told. serve_settings.h makes flags and the names in a TOML file of these members.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/features/ingest/limits.h"
#include "core/node/node_options.h"
#include "net/client/proxy.h"

namespace ringlet::cli {

struct ServeConfig {
  std::string data;
  std::string listen = "127.0.0.1";
  std::string advertise;    // empty: the listen address
  std::string http_listen;  // empty: the listen address, where that is loopback; else 127.0.0.1
  std::string host_names;   // further ones that clients and browsers know the node by, with commas between them
  uint16_t cql_port = 9042, http_port = 8080;
  uint16_t peer_port = 7000;   // 0: none, and nobody can join
  uint16_t mqtt_port = 0;      // 0: no listener
  std::string join, token;     // HOST:PORT of a node whose ring this one joins at its first start, and the invitation
  std::string advertise_name;  // empty: see member_settings.h
  std::string members, ring_secret_file;
  bool witness = false, export_only = false, restored = false;
  std::string memory = "256M";
  uint16_t shards = 0;      // 0: cores - 1, as far as the memory goes; at least 1
  bool must_exist = false;  // a data directory without a node in it is an error
  std::string config_file;
  std::vector<std::string_view> given;  // the settings that a flag or the file sets; the others have their defaults
  std::string name, cluster_name = "ringlet", dc = "datacenter1", rack = "rack1";
  std::string log_mode = "group";  // or "periodic"
  uint32_t log_period_ms = 1000, log_window_us = 0;
  bool shared_syncs = false;
  bool clock_trusted = false;               // an operator says that the host's clock is right
  uint32_t timestamp_ahead_hours_max = 24;  // further ones are refused while the clock is trusted; 0: none is
  bool compaction = true;
  std::string compaction_rate = "64M";   // bytes a second that compactions read and write; 0: no bound
  std::string transfer_rate = "0";       // the same of rows that go to new owners
  std::string flash_write_budget = "0";  // bytes a day that compaction keeps to; 0: no bound
  std::string incremental_backups;       // on, off, or empty: as they were switched last
  std::string verify_every = "30d";      // between background verifications; 0: there are none
  uint32_t finalize_after_hours = kFinalizeAfterHours;
  uint32_t auto_snapshot_hours = 24;  // that what DROP and TRUNCATE took away is kept for; 0: it is not
  uint32_t tombstone_warn_threshold = kTombstoneWarn, tombstone_failure_threshold = kTombstoneFail;
  std::string batch_size_warn_threshold = "5K", batch_size_fail_threshold = "50K";  // 0: no bound
  uint32_t unlogged_batch_partitions_warn_threshold = kBatchPartitionsWarn;
  uint32_t ingest_tables_max = ingest::kCreatedTablesOfKeyspaceMax;
  Guardrails guardrails;
  bool telemetry = true;
  bool for_tests = false, strict_cassandra = false;
  std::string log_format;  // of the node's log; empty: journal where systemd takes it, else text
  std::string log_level = "info";
  uint32_t slow_query_ms = 500;     // statements that take longer are in the log; 0: none is
  std::string admin_password_file;  // of the role `admin`, made at the first start
  std::string tls_cert, tls_key;    // PEM files; empty: the node makes its own certificate
  std::string tls_client_ca;        // PEM file of who signs clients' certificates; empty: they show none
  std::string device_subnet;        // empty: every other machine needs TLS
  std::string insecure_listen;      // must say kAcceptRisk for a listener that others can reach
  std::string setup, setup_secrets;
  std::string proxy, proxy_password_file, proxy_bypass;
  std::string hub_setup_key;    // empty: the site takes no setup from its hub
  std::string hub_offline_key;  // empty: only the owner can replace that key
  bool hub_setup_admin = false, hub_diagnose = false;
};
inline constexpr const char* kAcceptRisk = "i-accept-the-risk";

// What makes no sense on a host with so much memory (nullopt: not known) is Errc::config and names the flag.
Status check(const ServeConfig& config, std::optional<uint64_t> host_memory_bytes);
// Defaults that later releases introduced must not break what worked in 49c4b78. Neither function overrides a given setting.
// Returns whether the peer port was disabled, because CQL or HTTP is configured to use its default number.
bool yield_default_peer_port(ServeConfig& config);
void lift_limits_for_migrated_data(const ServeConfig& config, NodeOptions& options);
Result<NodeOptions> node_options(const ServeConfig& config);
Result<uint64_t> verify_every_seconds(const ServeConfig& config);
Result<client::Proxy> proxy_of(const ServeConfig& config);  // reads the password file
uint16_t shard_count(const ServeConfig& config);
// Lowers the default of --memory to fit the process's cgroup. Returns a warning if --memory exceeds that limit, and otherwise "".
std::string fit_memory_to_cgroup(ServeConfig& config);
bool is_loopback(const std::string& host);
bool is_wildcard(const std::string& host);
std::vector<std::string> split_names(std::string_view list);  // at commas and spaces
bool is_guarded(const ServeConfig& config);  // others can reach a port: then they need TLS and a password
std::string http_address(const ServeConfig& config);
std::vector<std::string> host_names(const ServeConfig& config);  // of --host-names, and --advertise

std::string absolute_path(const std::string& path);  // "" stays ""

bool is_given(const ServeConfig& config, std::string_view setting);  // as a flag or in the file

}  // namespace ringlet::cli
