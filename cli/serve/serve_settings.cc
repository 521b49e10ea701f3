// A file's setting of an unknown name, or with a value that does not fit, is an error that names the file and the setting.
#include "cli/serve/serve_settings.h"

#include <unistd.h>

#include "cli/client/text_input.h"
#include "cli/serve/environment_settings.h"
#include "cli/sizes.h"
#include "cli/words/nearest.h"
#include "net/admin/setup/toml.h"

namespace ringlet::cli {
namespace {

using C = ServeConfig;
constexpr const char *kReached = "Network and security", *kKept = "Storage", *kUsed = "Resources", *kTime = "Time",
                     *kBounds = "Request limits", *kNamed = "Names", *kTold = "Logging", *kTests = "Test suites";

constexpr Setting kSettings[] = {
    {kKept, "data", &C::data, "DIR", "directory for all of the node's data"},
    {kKept, "must-exist", &C::must_exist, "",
     "fail instead of creating a new node if --data contains none, for example because its disk is not mounted"},
    {kKept, "export-only", &C::export_only, "",
     "contact no other node and serve this node's own rows read-only, to export them after it was removed from its "
     "ring"},
    {kKept, "restored", &C::restored, "",
     "declare that --data is an older copy, so that the node catches up with its ring before it votes or counts toward "
     "a quorum; use it for one start"},
    {kReached, "listen", &C::listen, "HOST", "address or host name to listen on for CQL clients and other nodes"},
    {kReached, "http-listen", &C::http_listen, "HOST",
     "address for the web console and the admin API (default: --listen if that is a loopback address, otherwise "
     "127.0.0.1)"},
    {kReached, "host-names", &C::host_names, "NAMES",
     "comma-separated additional host names that clients and browsers use for this node"},
    {kReached, "advertise", &C::advertise, "HOST",
     "address or host name that clients and other nodes connect to (default: --listen)"},
    {kReached, "advertise-name", &C::advertise_name, "NAME",
     "host name by which other nodes find this one when its address changes (default: a name in --advertise or "
     "--listen, or this machine's entry in --members)"},
    {kReached, "cql-port", &C::cql_port, "PORT", "port for CQL"},
    {kReached, "http-port", &C::http_port, "PORT",
     "port for the web console, metrics, line protocol and the admin API"},
    {kReached, "mqtt-port", &C::mqtt_port, "PORT",
     "port on the --listen address for MQTT publishers, usually 1883; 0 disables it; without this setting, the console "
     "can turn it on"},
    {kReached, "peer-port", &C::peer_port, "PORT",
     "port for other nodes of the ring; 0 disables it, so that no node can join"},
    {kReached, "join", &C::join, "HOST:PORT",
     "node whose ring to join at the first start; later starts contact it if no member responds at its known address"},
    {kReached, "token", &C::token, "TOKEN",
     "join token for --join, printed by `ringlet invite` on a member of the ring"},
    {kReached, "members", &C::members, "HOSTS",
     "comma-separated names of all nodes of the ring, each with an optional peer port; an empty node joins their ring, "
     "or founds it once all are empty"},
    {kReached, "ring-secret-file", &C::ring_secret_file, "FILE",
     "file with the random secret that all --members share, of at least 32 characters"},
    {kReached, "witness", &C::witness, "",
     "join as the third vote of two data nodes; a witness stores no rows and opens no CQL port"},
    {kReached, "tls-cert", &C::tls_cert, "FILE",
     "your own certificate and its chain, in PEM (default: the node issues a certificate, and clients trust "
     "certs/ca.pem in the data directory)"},
    {kReached, "tls-key", &C::tls_key, "FILE", "private key in PEM, if it is not in the --tls-cert file"},
    {kReached, "tls-client-ca", &C::tls_client_ca, "FILE",
     "CA certificates in PEM for authenticating clients by certificate"},
    {kReached, "admin-password-file", &C::admin_password_file, "FILE",
     "at the first start, create the role admin with the password in this file and require logins from then on"},
    {kReached, "setup", &C::setup, "FILE", "apply this setup file at the start and whenever its content changes"},
    {kReached, "setup-secrets", &C::setup_secrets, "DIR",
     "the secret files of --setup and of a hub's setups. For --setup, the default is the directory secrets beside it"},
    {kReached, "device-subnet", &C::device_subnet, "SUBNET",
     "subnet, such as 192.168.7.0/24, that may send MQTT and line protocol without TLS, with device tokens only"},
    {kReached, "insecure-listen", &C::insecure_listen, kAcceptRisk,
     "listen on a non-loopback address without requiring TLS and passwords; without --http-listen, the monitoring "
     "routes of the HTTP port are then served on that address too"},
    {kReached, "proxy", &C::proxy, "URL",
     "HTTP proxy for uplinks, MQTT sources, backups, data sets and alerts, as USER@HOST:PORT; the user is optional, "
     "and the "
     "configuration file also accepts USER:PASSWORD"},
    {kReached, "proxy-password-file", &C::proxy_password_file, "FILE", "file with the password of the proxy's user"},
    {kReached, "proxy-bypass", &C::proxy_bypass, "HOSTS",
     "comma-separated domains, addresses and subnets that are reached without the proxy"},
    {kReached, "hub-setup-key", &C::hub_setup_key, "KEY",
     "apply the hub's setups that are signed with this key, as `ringlet rollout key` prints it"},
    {kReached, "hub-offline-key", &C::hub_offline_key, "KEY",
     "let this second key, which you keep offline, replace the key that signs the hub's setups"},
    {kReached, "hub-setup-admin", &C::hub_setup_admin, "",
     "let the hub's setups also define administrators and backup destinations, which gives their signer full control"},
    {kReached, "hub-diagnose", &C::hub_diagnose, "",
     "let the hub's administrator fetch the report of `ringlet diagnose`"},
    {kUsed, "memory", &C::memory, "SIZE", "memory limit for the node, such as 64M or 1G"},
    {kUsed, "shards", &C::shards, "N",
     "number of threads that own data; 0 uses one per core minus one, as far as memory allows"},
    {kUsed, "compaction-rate", &C::compaction_rate, "SIZE",
     "limit on the bytes per second that compactions read and write; 0 means no limit"},
    {kUsed, "transfer-rate", &C::transfer_rate, "SIZE",
     "limit on the bytes per second streamed when this node joins or hands data to new owners; 0 means no limit"},
    {kUsed, "flash-write-budget", &C::flash_write_budget, "SIZE",
     "daily budget for bytes written to disk, such as 2G; compaction uses what the commit log and flushes leave; 0 "
     "means no limit"},
    {kNamed, "name", &C::name, "NODE", "name of this node (default: ringlet)"},
    {kNamed, "cluster-name", &C::cluster_name, "NAME", "cluster name reported to drivers"},
    {kNamed, "dc", &C::dc, "NAME", "data center of this node, as used by drivers and NetworkTopologyStrategy"},
    {kNamed, "rack", &C::rack, "NAME", "rack of this node"},
    {kKept, "log-mode", &C::log_mode, "group|periodic",
     "group: fsync the commit log before acknowledging a write; periodic: fsync every --log-period-ms, so a power cut "
     "can lose the last period"},
    {kKept, "log-period-ms", &C::log_period_ms, "MS",
     "in periodic mode, the interval between fsyncs of the commit log"},
    {kKept, "log-window-us", &C::log_window_us, "US",
     "in group mode, the minimum time between two fsyncs of the commit log"},
    {kKept, "shared-syncs", &C::shared_syncs, "on|off",
     "let MQTT and line protocol writes of slow senders wait about a second to share an fsync, which spares flash"},
    {kKept, "compaction", &C::compaction, "on|off", "compact sstables in the background"},
    {kKept, "auto-snapshot-hours", &C::auto_snapshot_hours, "HOURS",
     "hours to retain automatic snapshots, such as those of DROP and TRUNCATE, while disk space allows; 0 disables "
     "them"},
    {kKept, "verify-every", &C::verify_every, "DURATION",
     "time between background verifications of the node's files, such as 7d; 0 disables them"},
    {kKept, "finalize-after-hours", &C::finalize_after_hours, "HOURS",
     "running time after an upgrade at which a lone node finalizes it, which ends the way back to the previous "
     "release; "
     "0 leaves that to `ringlet ring finalize`"},
    {kKept, "incremental-backups", &C::incremental_backups, "on|off",
     "hard-link every new sstable into backups/ (default: as last set by `ringlet backup`)"},
    {kKept, "telemetry", &C::telemetry, "on|off",
     "record this host's CPU, memory, disk and network readings in the keyspace telemetry"},
    {kTime, "clock-trusted", &C::clock_trusted, "",
     "trust this host's clock even if the kernel does not report it as synchronized"},
    {kTime, "timestamp-ahead-hours-max", &C::timestamp_ahead_hours_max, "HOURS",
     "while the clock is trusted, reject writes with timestamps more than this far in the future; 0 disables the "
     "check"},
    {kBounds, "tombstone-warn-threshold", &C::tombstone_warn_threshold, "N",
     "warn about reads that scan more tombstones than this"},
    {kBounds, "tombstone-failure-threshold", &C::tombstone_failure_threshold, "N",
     "fail reads that scan more tombstones than this"},
    {kBounds, "batch-size-warn-threshold", &C::batch_size_warn_threshold, "SIZE",
     "warn about multi-partition batches larger than this; 0 disables the warning"},
    {kBounds, "batch-size-fail-threshold", &C::batch_size_fail_threshold, "SIZE",
     "reject multi-partition batches larger than this; 0 means no limit, which is the default for data migrated from "
     "the single-node 0.1.0"},
    {kBounds, "unlogged-batch-across-partitions-warn-threshold", &C::unlogged_batch_partitions_warn_threshold, "N",
     "warn about unlogged batches that span more partitions than this"},
    {kBounds, "ingest-tables-max", &C::ingest_tables_max, "N",
     "line protocol and MQTT create tables until a keyspace has this many; with 0 they create none"},
    {kTold, "log-format", &C::log_format, "text|json|journal",
     "format of the log on standard error (default: journal when connected to the systemd journal, otherwise text)"},
    {kTold, "log-level", &C::log_level, "debug|info|warning|error", "lowest level to log"},
    {kTold, "slow-query-ms", &C::slow_query_ms, "MS",
     "log statements slower than this, without their bound values; 0 disables it"},
    {kTests, "for-tests", &C::for_tests, "",
     "stand in for Cassandra in a test suite: read CASSANDRA_DC, CASSANDRA_RACK and CASSANDRA_CLUSTER_NAME, and by "
     "default keep no automatic snapshots and no telemetry; not for production"},
    {kTests, "strict-cassandra", &C::strict_cassandra, "",
     "on the CQL port, reject the statements that Ringlet accepts and Apache Cassandra 5.0 does not"},
};

std::string shown_value(const std::string& text) { return text; }
std::string shown_value(bool is_on) { return is_on ? "true" : "false"; }
std::string shown_value(std::unsigned_integral auto number) { return std::to_string(number); }

bool is_one_of(std::string_view choices, std::string_view text) {
  for (size_t at = 0; at <= choices.size();) {
    const size_t end = std::min(choices.find('|', at), choices.size());
    if (choices.substr(at, end - at) == text) return true;
    at = end + 1;
  }
  return false;
}

// What a file may give to a setting of that kind.
const char* kind_of(std::string ServeConfig::*) { return "a quoted string"; }
const char* kind_of(bool ServeConfig::*) { return "true or false"; }
template <std::unsigned_integral T>
std::string kind_of(T ServeConfig::*) {
  return "an integer from 0 to " + std::to_string(std::numeric_limits<T>::max());
}

// Nothing is said of settings that were left out.
Status check_text(const Setting& setting, const ServeConfig& config) {
  const auto* member = std::get_if<std::string ServeConfig::*>(&setting.member);
  if (member == nullptr || (config.**member).empty()) return {};
  const std::string& text = config.**member;
  const std::string_view value = setting.value;
  if (value.contains('|') && !is_one_of(value, text))
    return fail(Errc::config, "'" + text + "': expected " + choices_in_words(setting.value));
  if (value == "SIZE") TRY_STATUS(parse_rate(text));
  return {};
}

bool take(const toml::node& node, std::string& into) {
  const auto value = node.value<std::string>();
  if (value) into = *value;
  return value.has_value();
}

bool take_list(const toml::array& items, std::string& into) {
  into.clear();
  for (const toml::node& item : items) {
    if (!item.is_string()) return false;
    into += (into.empty() ? "" : ",") + item.as_string()->get();
  }
  return true;
}

bool take(const toml::node& node, bool& into) {
  const auto text = node.value_exact<std::string>();
  if (text && !is_one_of("on|off", *text)) return false;
  const auto value = text ? std::optional(*text == "on") : node.value<bool>();
  if (value) into = *value;
  return value.has_value();
}

template <std::unsigned_integral T>
bool take(const toml::node& node, T& into) {
  const auto value = node.value<int64_t>();
  if (!value || *value < 0 || *value > std::numeric_limits<T>::max()) return false;
  into = static_cast<T>(*value);
  return true;
}

std::string meant_or(std::string_view name, const std::vector<std::string>& known, const char* otherwise) {
  const std::string meant = did_you_mean(name, known);
  return meant.empty() ? otherwise : meant;
}

// The table [guardrails]: tables_warn_threshold = 150, collection_size_fail_threshold = "10MiB". -1: no bound, as in cassandra.yaml.
class GuardrailReader {
 public:
  GuardrailReader() {
    for (size_t i = 0; i < kGuardrails; ++i)
      for (const char* level : kLevels) names_.push_back(name_of(static_cast<Guardrail>(i)) + std::string(level));
    names_.emplace_back(kAllowFilteringEnabled);
  }

  bool knows(const std::string& name) const { return std::ranges::find(names_, name) != names_.end(); }
  Status read(const toml::table& table, const std::string& path, Guardrails& guardrails) const {
    std::array<Guardrails::Bounds, kGuardrails> all;
    std::array<std::string, kGuardrails> places;
    for (size_t i = 0; i < kGuardrails; ++i) all[i] = guardrails.of(static_cast<Guardrail>(i));
    for (const auto& [key, node] : table) {
      const std::string name(key.str());
      const std::string where = path + ", line " + std::to_string(key.source().begin.line) + ": ";
      const auto at = static_cast<size_t>(std::ranges::find(names_, name) - names_.begin());
      if (at == names_.size())
        return fail(Errc::config, where + "unknown guardrail '" + name + "'" +
                                      meant_or(name, names_, "; `ringlet config` lists all guardrails"));
      if (name == kAllowFilteringEnabled) {
        const auto allows = node.value_exact<bool>();
        if (!allows) return fail(Errc::config, where + "guardrail '" + name + "' must be true or false");
        guardrails.set_allows_filtering(*allows);
        continue;
      }
      Guardrails::Bounds& bounds = all[at / 2];
      if (!take_bound(node, at % 2 == 0 ? bounds.warn : bounds.fail))
        return fail(Errc::config, where + "guardrail '" + name +
                                      "' must be an integer, a quoted size such as \"10MiB\", or -1 for no limit");
      places[at / 2] = where;
    }
    for (size_t i = 0; i < kGuardrails; ++i)
      if (const Status fits = guardrails.set(static_cast<Guardrail>(i), all[i]); !fits)
        return fail(Errc::config, places[i] + fits.error().detail);
    return {};
  }

 private:
  static constexpr const char* kLevels[] = {"_warn_threshold", "_fail_threshold"};

  static bool take_bound(const toml::node& node, uint64_t& bound) {
    if (const auto text = node.value_exact<std::string>()) {
      const auto bytes = parse_rate(*text);
      if (!bytes || *bytes > INT64_MAX) return false;  // as much as a number may say
      bound = *bytes;
      return true;
    }
    const auto number = node.value_exact<int64_t>();
    if (!number || *number < -1) return false;
    bound = *number == -1 ? Guardrails::kNoBound : static_cast<uint64_t>(*number);
    return true;
  }

  std::vector<std::string> names_;  // two for each Guardrail, then the flag
};

// Whether that line is NAME = VALUE for a setting that takes text, and the value only lacks its quotes.
bool lacks_quotes(std::string_view text, size_t line_number) {
  for (size_t line = 1; line < line_number && !text.empty(); ++line)
    text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  const std::string_view line = text.substr(0, text.find_first_of("#\r\n"));
  const size_t equals = line.find('=');
  if (equals == line.npos || line.find_first_not_of(" \t", equals + 1) == line.npos) return false;
  if (line.find_first_of("\"'") != line.npos || !toml::parse(line).failed()) return false;
  const toml::parse_result quoted =
      toml::parse(std::string(line.substr(0, equals + 1)) + "'" + std::string(line.substr(equals + 1)) + "'");
  if (quoted.failed()) return false;
  return std::ranges::none_of(kSettings, [&](const Setting& setting) {
    const bool takes_text = std::holds_alternative<std::string ServeConfig::*>(setting.member) ||
                            std::holds_alternative<bool ServeConfig::*>(setting.member);
    return !takes_text && quoted.table().contains(setting.name);
  });
}

}  // namespace

Status read_settings(std::string_view text, const std::string& path, ServeConfig& config) {
  const toml::parse_result parsed = toml::parse(text, path);
  if (parsed.failed()) {
    const toml::parse_error& error = parsed.error();
    const auto at = error.source().begin;
    const std::string where = at.line == 0 ? "" : ", line " + std::to_string(at.line);  // it cannot be read
    if (lacks_quotes(text, at.line))
      return fail(Errc::config, path + where + ": put the value in quotes, as in memory = \"64M\"");
    return fail(Errc::config, path + where + ": " + std::string(error.description()));
  }
  const toml::table& table = parsed.table();
  for (const auto& [key, node] : table) {
    const std::string name(key.str());
    const std::string where = path + ", line " + std::to_string(key.source().begin.line) + ": ";
    if (name == "guardrails" && node.is_table()) {
      TRY_STATUS(GuardrailReader().read(*node.as_table(), path, config.guardrails));
      continue;
    }
    const auto* setting = std::ranges::find(kSettings, name, [](const Setting& s) { return std::string_view(s.name); });
    if (setting == std::end(kSettings)) {
      std::vector<std::string> names;
      for (const Setting& s : kSettings) names.emplace_back(s.name);
      if (GuardrailReader().knows(name))
        return fail(Errc::config, where + "'" + name + "' belongs in the [guardrails] section");
      return fail(Errc::config, where + "unknown setting '" + name + "'" +
                                    meant_or(name, names, "; `ringlet config` lists all settings"));
    }
    const bool is_list = name == "members" && node.is_array() && take_list(*node.as_array(), config.members);
    if (!is_list && !std::visit([&](auto member) { return take(node, config.*member); }, setting->member))
      return fail(Errc::config,
                  where + "'" + name + "' must be " +
                      std::visit([](auto member) { return std::string(kind_of(member)); }, setting->member));
    if (const Status fits = check_text(*setting, config); !fits)
      return fail(Errc::config, where + "'" + name + "' is " + fits.error().detail);
    config.given.emplace_back(setting->name);
  }
  return {};
}

std::span<const Setting> serve_settings() { return kSettings; }

std::string shown_settings(const ServeConfig& config) {
  ServeConfig shown = config;
  shown.token = "[...]";
  shown.proxy.erase(0, shown.proxy.rfind('@') + 1);
  std::string text;
  for (const Setting& setting : kSettings)
    if (std::ranges::count(config.given, std::string_view(setting.name)) > 0)
      text += std::string(setting.name) + " = " +
              std::visit([&](auto member) { return shown_value(shown.*member); }, setting.member) + "\n";
  return text;
}

void add_serve_flags(Verb& command, ServeConfig& flags) {
  for (const Setting& setting : kSettings) {
    const std::string flag = std::string("--") + setting.name;
    Argument* argument = std::visit(
        [&](auto member) { return command.add_option(flag, &(flags.*member), setting.help); }, setting.member);
    argument->group(setting.group)->type_name(setting.value);
    if (const auto* member = std::get_if<bool ServeConfig::*>(&setting.member);
        member != nullptr && argument->has_value())
      argument->preset(flags.**member ? "on" : "off");
  }
}

Result<ServeConfig> merge_settings(const Verb& command, const ServeConfig& flags) {
  if (const auto proxy = client::parse_proxy(flags.proxy, ""); proxy && !proxy->password.empty())
    return fail(Errc::config,
                "other users of this machine can read a password in --proxy: use --proxy-password-file, or set proxy "
                "in the --config file");
  ServeConfig config;
  if (!flags.config_file.empty()) {
    const auto text = read_text_file(flags.config_file);
    if (!text) return fail(Errc::config, text.error().detail);
    TRY_STATUS(read_settings(*text, flags.config_file, config));
  }
  TRY_STATUS(read_environment(environ, config));
  for (const Setting& setting : kSettings)
    if (command.find(std::string("--") + setting.name)->is_given()) {
      std::visit([&](auto member) { config.*member = flags.*member; }, setting.member);
      config.given.emplace_back(setting.name);
    }
  return config;
}

Status check_texts(const ServeConfig& config) {
  for (const Setting& setting : kSettings)
    if (const Status fits = check_text(setting, config); !fits)
      return fail(Errc::config, std::string("--") + setting.name + " is " + fits.error().detail);
  return {};
}

}  // namespace ringlet::cli
