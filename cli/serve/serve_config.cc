// Texts become numbers, addresses and options; whatever contradicts itself is refused before anything is opened, by the name of its flag.
#include "cli/serve/serve_config.h"

#include <unistd.h>

#include <algorithm>
#include <climits>

#include "cli/commands/password_file.h"
#include "cli/serve/data_directory.h"
#include "cli/serve/member_settings.h"
#include "cli/serve/process_limits.h"
#include "cli/serve/serve_settings.h"
#include "cli/sizes.h"
#include "cli/version.h"
#include "core/base/numbers.h"
#include "core/features/fleet/updates/update_file.h"
#include "core/node/memory_plan.h"
#include "core/peer/admission.h"
#include "net/client/node_address.h"
#include "net/transport/subnet.h"

namespace ringlet::cli {

bool is_loopback(const std::string& host) { return host == "localhost" || host == "::1" || host.starts_with("127."); }

// The admin port can delete and restore: opening the CQL port to others does not open it.
std::string http_address(const ServeConfig& config) {
  if (!config.http_listen.empty()) return config.http_listen;
  return is_loopback(config.listen) ? config.listen : "127.0.0.1";
}

bool is_wildcard(const std::string& host) { return host == "0.0.0.0" || host == "::"; }

std::vector<std::string> split_names(std::string_view list) {
  std::vector<std::string> names;
  while (!list.empty()) {
    const size_t end = std::min(list.find_first_of(", \t\r\n"), list.size());
    if (end != 0) names.emplace_back(list.substr(0, end));
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return names;
}

std::vector<std::string> host_names(const ServeConfig& config) {
  return split_names(config.advertise + "," + config.host_names);
}

bool is_guarded(const ServeConfig& config) {
  return !(is_loopback(config.listen) && is_loopback(http_address(config))) && config.insecure_listen != kAcceptRisk;
}

static Status check_ports(const ServeConfig& config) {
  const struct Port {
    const char* flag;
    std::string host;
    uint16_t number;
  } ports[] = {{"--cql-port", config.listen, config.cql_port},
               {"--http-port", http_address(config), config.http_port},
               {"--peer-port", config.listen, config.peer_port},
               {"--mqtt-port", config.listen, config.mqtt_port}};
  for (const Port& one : ports)
    for (const Port& other : ports) {
      if (&one >= &other || one.number == 0 || one.number != other.number) continue;
      if (one.host == other.host || is_wildcard(one.host) || is_wildcard(other.host))
        return fail(Errc::config, std::string(one.flag) + " and " + other.flag + " are both " +
                                      std::to_string(one.number) + ": each needs its own port");
    }
  return {};
}

static Status check_device_subnet(const ServeConfig& config) {
  if (config.device_subnet.empty()) return {};
  if (config.insecure_listen == kAcceptRisk)
    return fail(Errc::config,
                "--device-subnet would restrict nothing, because --insecure-listen admits everyone without TLS: remove "
                "one of them");
  const auto subnet = parse_subnet(config.device_subnet);
  return subnet ? Status{} : fail(Errc::config, "--device-subnet " + subnet.error().detail);
}

Result<uint64_t> verify_every_seconds(const ServeConfig& config) {
  if (config.verify_every == "0") return 0;
  const auto every = parse_seconds(config.verify_every);
  return every ? every : fail(Errc::config, "--verify-every " + every.error().detail);
}

Result<client::Proxy> proxy_of(const ServeConfig& config) {
  TRY(client::Proxy proxy, client::parse_proxy(config.proxy, config.proxy_bypass));
  if (config.proxy_password_file.empty()) return proxy;
  if (proxy.user.empty() || !proxy.password.empty())
    return fail(Errc::config, "--proxy-password-file needs a --proxy with a user and no password: USER@HOST:PORT");
  TRY(proxy.password, read_password_file(config.proxy_password_file));
  return proxy;
}

static Status check_hub_keys(const ServeConfig& config) {
  if (!config.hub_setup_key.empty()) TRY_STATUS(public_key_pem(config.hub_setup_key));
  if (config.hub_offline_key.empty()) return {};
  if (!public_key_pem(config.hub_offline_key))
    return fail(Errc::config,
                "--hub-offline-key is no public key: give the whole line that `ringlet rollout key` prints");
  if (config.hub_setup_key.empty() || config.hub_setup_key == config.hub_offline_key)
    return fail(Errc::config,
                "--hub-offline-key only replaces the key of --hub-setup-key: give both, and two different keys");
  return {};
}

Status check(const ServeConfig& config, std::optional<uint64_t> host_memory_bytes) {
  if (config.data.empty()) return fail(Errc::config, "--data is required: specify the directory for the node's data");
  TRY_STATUS(check_texts(config));
  TRY_STATUS(check_ports(config));
  TRY_STATUS(check_device_subnet(config));
  TRY_STATUS(proxy_of(config));
  TRY_STATUS(verify_every_seconds(config));
  TRY_STATUS(check_hub_keys(config));
  TRY_STATUS(read_member_list(config));
  if (!holds_node(config.data)) TRY_STATUS(check_is_listed(config));
  if (config.witness && config.export_only) return fail(Errc::config, "--export-only: a witness has no rows to export");
  if (config.shards > kShardsMax) return fail(Errc::config, "--shards must be at most " + std::to_string(kShardsMax));
  if (config.tombstone_failure_threshold == 0 || config.tombstone_failure_threshold < config.tombstone_warn_threshold)
    return fail(Errc::config,
                "--tombstone-failure-threshold must be at least 1 and not below --tombstone-warn-threshold");
  TRY(const size_t memory_bytes, parse_size(config.memory));
  if (host_memory_bytes && memory_bytes > *host_memory_bytes)
    return fail(Errc::config, "--memory " + config.memory + " is more than the " + byte_size(*host_memory_bytes) +
                                  " that this machine has");
  TRY_STATUS(plan_memory(memory_bytes, shard_count(config)));
  return {};
}

bool is_given(const ServeConfig& config, std::string_view setting) {
  return std::ranges::find(config.given, setting) != config.given.end();
}

bool yield_default_peer_port(ServeConfig& config) {
  if (is_given(config, "peer-port") || !config.join.empty() || !config.members.empty() || check_ports(config))
    return false;
  config.peer_port = 0;
  return true;
}

void lift_limits_for_migrated_data(const ServeConfig& config, NodeOptions& options) {
  if (!is_given(config, "batch-size-fail-threshold")) options.info.batches.fail_bytes = 0;
}

uint16_t shard_count(const ServeConfig& config) {
  if (config.witness) return 1;
  if (config.shards != 0) return config.shards;
  return default_shards(read_process_limits(), parse_size(config.memory).value_or(0));
}

std::string fit_memory_to_cgroup(ServeConfig& config) {
  const ProcessLimits limits = read_process_limits();
  size_t bytes = parse_size(config.memory).value_or(0);
  if (!is_given(config, "memory")) {
    bytes = default_memory_bytes(limits, bytes, config.shards);
    config.memory = std::to_string(bytes >> 20) + "M";
  }
  if (bytes <= limits.memory_bytes) return {};
  return "--memory " + config.memory + " is more than the " + byte_size(limits.memory_bytes) +
         " that this process's cgroup allows; the node may run out of memory";
}

constexpr uint16_t kPeerPort = 7000;

Result<NodeOptions> node_options(const ServeConfig& config) {
  NodeOptions options;
  TRY(options.memory_bytes, parse_size(config.memory));
  options.log.mode = config.log_mode == "periodic" ? LogMode::periodic : LogMode::group;
  options.log.period = millis(config.log_period_ms);
  options.log.window = micros(config.log_window_us);
  options.compaction = config.compaction;
  TRY(options.compaction_bytes_per_second, parse_rate(config.compaction_rate));
  TRY(options.flash_write_budget, parse_rate(config.flash_write_budget));
  options.versions.finalize_after_hours = config.finalize_after_hours;
  options.auto_snapshot_hours = config.auto_snapshot_hours;
  options.slow_request = millis(config.slow_query_ms);
  if (!config.incremental_backups.empty()) options.incremental_backups = config.incremental_backups == "on";
  // Who accepts the risk of a listener for everybody accepts it without passwords, too: unless the node has roles.
  options.login_required = is_guarded(config);
  if (!config.admin_password_file.empty()) {
    TRY(options.admin_password, read_password_file(config.admin_password_file));
  }
  NodeInfo& info = options.info;
  info.name = config.name.empty() ? "ringlet" : config.name;
  info.cluster_name = config.cluster_name;
  info.data_center = config.dc;
  info.rack = config.rack;
  info.is_witness = config.witness;
  info.is_export_only = config.export_only;
  options.is_restored = config.restored;
  info.address = !config.advertise.empty()      ? config.advertise
                 : config.listen == "localhost" ? "127.0.0.1"
                                                : config.listen;
  info.advertised_name = advertised_name(config);
  TRY(options.members, read_member_list(config));
  if (is_wildcard(info.address) && !config.members.empty() && !info.advertised_name.empty())
    info.address = info.advertised_name;  // the settings are only checked, so it was not resolved
  if (is_wildcard(info.address))
    return fail(Errc::config,
                "--listen " + config.listen +
                    " listens on all addresses: use --advertise to specify the address that clients connect to");
  info.timestamp_ahead_seconds_max = int64_t{config.timestamp_ahead_hours_max} * 3600;
  info.tombstones = {config.tombstone_warn_threshold, config.tombstone_failure_threshold};
  TRY(info.batches.warn_bytes, parse_rate(config.batch_size_warn_threshold));
  TRY(info.batches.fail_bytes, parse_rate(config.batch_size_fail_threshold));
  TRY(info.transfer_bytes_per_second, parse_rate(config.transfer_rate));
  info.guardrails = config.guardrails;
  info.batches.warn_partitions = config.unlogged_batch_partitions_warn_threshold;
  info.cql_port = config.cql_port;
  info.http_port = config.http_port;
  info.peer_port = config.peer_port;
  if (!config.join.empty() && !config.export_only) {
    TRY(const HostPort ring, parse_host_port(config.join));
    options.join.through = join_host_port(ring.host, ring.port.value_or(kPeerPort));
    options.join.token = config.token;
    if (!config.token.empty()) TRY_STATUS(parse_join_token(config.token));
  }
  info.version = build_info().version;
  info.built = Timestamp{build_info().commit_time * 1000000};
  return options;
}

std::string absolute_path(const std::string& path) {
  char here[PATH_MAX];
  return path.empty() || path.front() == '/' || getcwd(here, sizeof here) == nullptr ? path : here + ("/" + path);
}

}  // namespace ringlet::cli
