// ringlet serve: builds the world, starts the node and its ports, and waits to be told to stop.
#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdio>
#include <cstdlib>

#include "cli/client/descriptor_limit.h"
#include "cli/command.h"
#include "cli/serve/data_directory.h"
#include "cli/serve/http_listeners.h"
#include "cli/serve/machine.h"
#include "cli/serve/migrate_at_start.h"
#include "cli/serve/ring_time.h"
#include "cli/serve/self_restart.h"
#include "cli/serve/serve_log.h"
#include "cli/serve/serve_ring.h"
#include "cli/serve/serve_settings.h"
#include "cli/serve/service_manager.h"
#include "cli/serve/uplink_dialer.h"
#include "cli/serve/watchdog.h"
#include "cli/transfer/dataset/places.h"
#include "cli/version.h"
#include "core/base/numbers.h"
#include "core/health/telemetry.h"
#include "core/membership/missed_node.h"
#include "core/membership/ring_keeper.h"
#include "core/migrate/migration_mark.h"
#include "core/node/drain.h"
#include "core/os/os_host_probe.h"
#include "core/os/run_and_wait.h"
#include "core/recovery/data_format.h"
#include "core/uplink/uplinks.h"
#include "net/admin/admin_api.h"
#include "net/admin/gateway_slots.h"
#include "net/admin/relay_message.h"
#include "net/client/node_address.h"
#include "net/client/whole_file.h"
#include "net/cql/server.h"
#include "net/transport/certificate_keeper.h"
#include "net/transport/own_hosts.h"

namespace ringlet::cli {
namespace {

// The contract allows ten seconds from SIGTERM to the end.
constexpr Duration kAnswersWithin = seconds(2), kStopWithin = seconds(7);
constexpr unsigned kEndAfterSeconds = 9;
static_assert(kDrainWithin.nanos + kAnswersWithin.nanos < kStopWithin.nanos);
constexpr unsigned kRestartResponseMicros = 200'000;  // for the response to the request to leave

// Signals are waited for, not handled: blocked here before any thread exists, so that every thread inherits it.
sigset_t block_stop_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SelfRestart::signal_number());
  // The terminal is gone. Under nohup it is ignored; blocked, it would be waited for all the same.
  struct sigaction hangup{};
  if (sigaction(SIGHUP, nullptr, &hangup) == 0 && hangup.sa_handler != SIG_IGN) sigaddset(&signals, SIGHUP);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  signal(SIGPIPE, SIG_IGN);
  signal(SIGXFSZ, SIG_IGN);  // a file at the limit of sizes is an error like a full disk
  return signals;
}

// Whatever keeps the node from ending in order: all that was acknowledged is in the log by then, and the next start reads it there.
void end_in_time() {
  signal(SIGALRM, [](int) {
    constexpr std::string_view kWords = "ringlet: shutdown timed out; the next start will replay the commit log\n";
    (void)!write(STDERR_FILENO, kWords.data(), kWords.size());
    SelfRestart::execute();
    _exit(kDone);
  });
  alarm(kEndAfterSeconds);
}

// Large blocks come and go with memtables: they go back to the system at once instead of into the heap.
void tune_allocator() {
  mallopt(M_MMAP_THRESHOLD, 128 << 10);
  mallopt(M_TRIM_THRESHOLD, 256 << 10);
  mallopt(M_MXFAST,
          0);  // fast bins are emptied all at once now and then: a pause for what the thread cache does better
  mallopt(M_ARENA_MAX, 4);
}

struct Serving {
  http::ProcessControl process;
  OsHostProbe probe;
  std::unique_ptr<TlsServer> tls;
  std::unique_ptr<CertificateKeeper> certificates;
  std::unique_ptr<Node> node;
  std::unique_ptr<HealthMonitor> health;
  std::unique_ptr<DataSets> data_sets;
  std::unique_ptr<Rollups> rollups;
  std::unique_ptr<CqlServer> cql;
  std::unique_ptr<http::AdminApi> admin;
  std::unique_ptr<HttpListeners> http;
  bool is_migrated = false;  // the data directory was created by release 49c4b78
  std::unique_ptr<Telemetry> telemetry;
  std::unique_ptr<RingTime> ring_time;
  TaskGroup closing;  // the port for CQL, before the node stops
};

Task<http::CqlCounts> count_clients(CqlServer& cql) {
  http::CqlCounts counts;
  counts.connections = cql.connections();
  counts.requests = co_await cql.requests();
  co_return counts;
}

std::vector<std::string> stopped_rollups(const Rollups& rollups) {
  std::vector<std::string> stopped;
  for (const RollupStatus& rollup : rollups.status())
    if (!rollup.trouble.empty()) stopped.push_back(rollup.keyspace + "." + rollup.target + ": " + rollup.trouble);
  return stopped;
}

std::unique_ptr<HealthMonitor> make_health(Serving& serving) {
  const auto certificate = [&serving] {
    const CertificateState& shown = serving.certificates->state();
    return std::optional(HealthMonitor::Certificate{shown.node.valid_until, shown.brought});
  };
  return std::make_unique<HealthMonitor>(*serving.node, serving.probe, certificate);
}

// Connections wait from now on until their port runs. The port for CQL comes last: scripts wait for that one, and then use the other.
Status open_ports(Machine& machine, const ServeConfig& config, Serving& serving) {
  serving.admin = std::make_unique<http::AdminApi>(
      *serving.node, serving.probe, *serving.health, [&serving] { return count_clients(*serving.cql); },
      *serving.certificates, *serving.data_sets, *serving.rollups, serving.process);
  std::vector<std::string> names = own_names();
  for (std::string& name : host_names(config)) names.push_back(std::move(name));
  serving.admin->know_hosts(std::move(names));
  const auto remote = serving.is_migrated ? http::Exposure::maintenance : http::Exposure::monitoring;
  TRY(serving.http,
      HttpListeners::open(*machine.loops().front(), config, *serving.admin, remote, *serving.tls, machine.env().log));
  TRY(serving.cql, CqlServer::open(*serving.node, machine.loops(), config.listen, config.cql_port, serving.tls.get()));
  return {};
}

std::string absolute(const std::string& path) {
  char here[PATH_MAX];
  return path.empty() || path.front() == '/' || getcwd(here, sizeof here) == nullptr ? path : here + ("/" + path);
}

CertificateOptions certificate_options(const ServeConfig& config) {
  CertificateOptions options;
  options.certificate_file = absolute(config.tls_cert);
  options.key_file = absolute(config.tls_key);
  options.client_authority_file = absolute(config.tls_client_ca);
  options.every_address = config.listen == "0.0.0.0" || config.listen == "::";
  if (!options.every_address) options.hosts.push_back(config.listen);
  for (std::string& name : host_names(config)) options.hosts.push_back(std::move(name));
  options.built = Seconds{build_info().commit_time};
  return options;
}

// Drivers see the node as down: a ring misses one of its nodes here, and this is another one (core/membership/missed_node.h).
Task<void> close_cql(Serving& serving) { co_await serving.cql->stop(serving.node->env().clock.now()); }

void run_cql(Serving& serving) {
  serving.cql->run();
  serving.node->ring_keeper().set_serves_clients(true);
  MissedNode& missed = serving.node->missed_node();
  const auto close = [&serving] { serving.closing.spawn(close_cql(serving)); };
  missed.on_close(close);
  if (missed.is_closed()) close();
}

Task<Status> start(Machine& machine, const ServeConfig& config, NodeOptions options, Serving& serving) {
  machine.env().clock.vouch(config.clock_trusted);
  CO_TRY(serving.node, co_await Node::start(machine.env(), std::move(options)));
  machine.log().keep_in(config.data + "/system.log");  // the node has locked the directory, and nobody can ask yet
  Status opened = co_await meet_ring(machine, config, *serving.node);
  serving.tls =
      std::make_unique<TlsServer>(machine.env().clock, machine.env().log, machine.handshakes(), machine.env().shards);
  if (is_guarded(config)) serving.tls->need();
  CertificateOptions certificates = certificate_options(config);
  certificates.on_renewal = [&machine, &serving] { return renew_peer_certificate(machine, *serving.node); };
  serving.certificates = std::make_unique<CertificateKeeper>(machine.env(), *serving.tls, std::move(certificates));
  if (opened) opened = co_await serving.certificates->start();
  serving.health = make_health(serving);
  serving.data_sets = std::make_unique<DataSets>(*serving.node, open_data_set_source);
  serving.rollups = std::make_unique<Rollups>(*serving.node);
  if (opened) opened = open_ports(machine, config, serving);
  if (!opened) {
    co_await serving.certificates->stop();
    co_await machine.peers().stop();
    (void)co_await serving.node->stop(machine.env().clock.now() + kStopWithin);
    serving.http.reset();
    serving.admin.reset();
    serving.data_sets.reset();
    serving.rollups.reset();
    serving.node.reset();
    co_return opened;
  }
  co_await open_to_others(machine, config, *serving.node);  // before any request, which may be for an invitation
  if (config.telemetry) serving.telemetry = std::make_unique<Telemetry>(*serving.node, serving.probe);
  const bool is_alone = serving.node->is_alone();
  if (serving.telemetry && is_alone) co_await serving.telemetry->start();  // the first query finds something there
  serving.health->watch_rollups([&serving] { return stopped_rollups(*serving.rollups); });
  serving.health->start();
  machine.peers().divert(http::is_relay_message, serving.admin->relay());
  run_cql(serving);
  serving.http->run();
  serving.data_sets->start();
  serving.rollups->start();
  serving.ring_time = std::make_unique<RingTime>(machine, *serving.node);
  if (serving.telemetry && !is_alone) co_await serving.telemetry->start();
  co_await serving.node->uplinks().begin(uplink_dialer(machine, serving.node->info().host_id));
  co_return Status{};
}

// The admin port's long work ends with the node's, so its handlers are waited for after that.
Task<Status> stop(Machine& machine, Serving& serving) {
  const Instant deadline = machine.env().clock.now() + kStopWithin;
  if (!serving.node->is_alone()) co_await serving.cql->announce_shutdown();
  co_await drain(*serving.node, serving.cql->connections() > 0);
  serving.admin->stop();
  serving.http->stop();
  co_await serving.data_sets->stop();
  co_await serving.rollups->stop();
  if (serving.telemetry) co_await serving.telemetry->stop();
  co_await serving.health->stop();
  co_await serving.closing.join();
  co_await serving.cql->stop(machine.env().clock.now() + kAnswersWithin);
  co_await serving.certificates->stop();
  co_await machine.peers().stop();
  co_await serving.ring_time->stop();
  const Status stopped = co_await serving.node->stop(deadline);
  co_await serving.http->join();
  co_await serving.admin->join();
  serving.http.reset();
  serving.admin.reset();
  serving.cql.reset();
  serving.telemetry.reset();
  serving.health.reset();
  serving.data_sets.reset();
  serving.rollups.reset();
  serving.node.reset();
  co_return stopped;
}

bool is_same_file(int one, int other) {
  struct stat a{}, b{};
  return fstat(one, &a) == 0 && fstat(other, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

// Scripts wait for this line: for "is ready: CQL on" in the log (c8fff28), or for "serves CQL on" on standard output (49c4b78).
// Each stream gets its own form. Where both are one file, a script may wait for either, so one line has both.
void print_ready_line(const Serving& serving, const ServeConfig& config) {
  const NodeInfo& info = serving.node->info();
  const std::string cql = join_host_port(config.listen, serving.cql->port());
  const std::string url = "http://" + join_host_port(serving.http->host(), serving.http->port()) + "/";
  const std::string ready = "ringlet " + info.version + " is ready: CQL on " + cql + ", console on " + url + ", with " +
                            counted(info.shards, "shard") + " and " + config.memory + " of memory";
  const std::string serves = "serves CQL on " + cql + " and its page on " + url;
  const bool is_one_stream = is_same_file(STDOUT_FILENO, STDERR_FILENO);
  serving.node->env().log.info("node", is_one_stream ? ready + "; it " + serves : ready);
  if (is_one_stream) return;
  std::printf("ringlet %s %s\n", info.version.c_str(), serves.c_str());
  std::fflush(stdout);
}

void tell_ready(const Serving& serving, const ServeConfig& config) {
  const std::string& code = serving.node->logins().claim_code();
  if (!code.empty() && serving.node->catalog().schema()->access == nullptr)
    std::printf(
        "this node has no administrator yet and rejects all logins: claim it with the code %s in the web console or "
        "with `ringlet role claim`\n",
        code.c_str());
  std::fflush(stdout);
  if (serving.node->missed_node().is_closed()) return serving.node->missed_node().tell();
  print_ready_line(serving, config);
}

const char* why_stop(int signal_number) {
  if (signal_number == SIGHUP) return "the terminal was closed (SIGHUP)";
  return signal_number == SIGINT ? "interrupted (SIGINT)" : "received SIGTERM";
}

void run_until_told(const Env& env, const sigset_t& signals, SelfRestart& restart) {
  const ServiceManager manager(std::getenv("NOTIFY_SOCKET"), std::getenv("WATCHDOG_USEC"));
  manager.tell("READY=1");
  const Watchdog watchdog(manager, env.shards);
  int signal_number = 0;
  do sigwait(&signals, &signal_number);
  while (signal_number == SelfRestart::signal_number() && !restart.is_requested());
  if (signal_number == SelfRestart::signal_number()) {
    env.log.info("node", "shutting down: a restart was requested");
    usleep(kRestartResponseMicros);
    restart.prepare(signals);
    end_in_time();
    return manager.tell(
        "RELOADING=1");  // after STOPPING=1 systemd would wait for the process to exit, and then kill it
  }
  env.log.info("node", std::string("shutting down: ") + why_stop(signal_number));
  end_in_time();
  manager.tell("STOPPING=1");
}

// No node is made that could not begin to serve: --must-exist would take what is left of it for a node.
Status check_before_new(const ServeConfig& config) {
  if (holds_node(config.data)) return {};
  for (const std::string& file : {config.tls_cert, config.tls_key, config.tls_client_ca})
    if (!file.empty()) TRY_STATUS(read_whole_file(file));
  TRY_STATUS(can_listen(config.listen, config.cql_port));
  TRY_STATUS(HttpListeners::check_available(config));
  return config.join.empty() ? Status{} : can_listen(config.listen, config.peer_port);
}

Status check_certificates(const ServeConfig& config) {
  const auto naming = [](const std::string& file, const auto& context) -> Status {
    return context ? Status{} : fail(Errc::config, file + ": " + context.error().detail);
  };
  if (!config.tls_client_ca.empty()) {
    TRY(std::string authority, read_whole_file(config.tls_client_ca));
    TRY_STATUS(naming(config.tls_client_ca, TlsContext::make(TlsContext::Client{std::move(authority), {}})));
  }
  if (config.tls_cert.empty()) return {};
  TlsContext::Server server{{}, {}, TlsContext::PeerCertificate::ignored};
  TRY(server.own.certificate, read_whole_file(config.tls_cert));
  TRY(server.own.key, read_whole_file(config.tls_key.empty() ? config.tls_cert : config.tls_key));
  return naming(config.tls_cert, TlsContext::make(server));
}

// What --check adds to the checks of the settings. It changes nothing, so it may run beside the node.
Status check_files(const ServeConfig& config) {
  for (const std::string& file : {config.tls_cert, config.tls_key, config.tls_client_ca})
    if (!file.empty()) TRY_STATUS(read_whole_file(file));
  TRY_STATUS(check_certificates(config));
  if (!holds_node(config.data)) return {};
  TRY(const auto disk, OsDisk::open(config.data));
  return check_data_format(*disk, kNewestFormat);
}

int serve(ServeConfig config, bool only_checks, SelfRestart& restart) {
  if (const Status named = resolve_addresses(config); !named) return fail_with(named.error());
  const std::optional<uint64_t> host_memory_bytes = OsHostProbe().read_now().memory_total_bytes;
  const bool lacks_peer_port = yield_default_peer_port(config);
  // A node that has data starts even with a --memory that the machine lacks: the limit is rarely reached, and there may be no operator.
  if (const Status status = check(config, holds_node(config.data) ? std::nullopt : host_memory_bytes); !status)
    return fail_with(status.error());
  auto options = node_options(config);
  if (!options) return fail_with(options.error());
  if (only_checks) {
    const Status usable = check_files(config);
    return usable ? kDone : fail_with(usable.error());
  }
  options->versions.slots = std::make_shared<http::GatewaySlots>();
  const sigset_t signals = block_stop_signals();
  tune_allocator();
  raise_descriptor_limit();
  const OsLog::Options log = log_options(config);
  config.data = absolute(config.data);  // a log is read from anywhere
  const auto mended = look_at_data_directory(config.data, config.must_exist);
  if (!mended) return fail_to_serve(mended.error(), log.format);
  if (const Status ready = check_before_new(config); !ready) return fail_to_serve(ready.error(), log.format);
  auto machine = Machine::open(config.data, shard_count(config), log);
  if (!machine) return fail_to_serve(machine.error(), log.format);
  if (!mended->empty()) (*machine)->env().log.warning("node", *mended);
  if (const Status migrated = migrate_at_start(**machine, signals); !migrated) {
    if (migrated.error().code != Errc::cancelled) return fail_to_serve(migrated.error(), log.format);
    (*machine)->env().log.info("migration", migrated.error().detail);
    return kDone;
  }
  if (const Status fits = check(config, host_memory_bytes); !fits)
    (*machine)->env().log.warning("node", fits.error().detail + "; lower it, or the node may run out of memory");
  if (lacks_peer_port)
    (*machine)->env().log.warning(
        "ring", "the default peer port is used for CQL or HTTP; set --peer-port so that other nodes can connect");
  Serving serving;
  serving.process = {running_program(), [&] { return restart.check(config.data); }, [&restart] { restart.request(); }};
  serving.is_migrated = was_migrated_from_49c4b78((*machine)->disk());
  if (serving.is_migrated) lift_limits_for_migrated_data(config, *options);
  LoopExecutor& first = *(*machine)->loops().front();
  const Status started = run_and_wait(first, start(**machine, config, *std::move(options), serving));
  if (!started) return fail_to_serve(started.error(), log.format);
  tell_ready(serving, config);
  run_until_told((*machine)->env(), signals, restart);
  const Status stopped = run_and_wait(first, stop(**machine, serving));
  if (!stopped) return fail_to_serve(stopped.error(), log.format);
  (*machine)->env().log.info("node", "stopped cleanly");
  signal(SIGALRM, [](int) {
    SelfRestart::execute();
    _exit(kDone);
  });  // nothing is left to tell, however long the memory takes to go
  return kDone;
}

}  // namespace

void add_serve(CommandLine& line) {
  Verb* command = line.add_verb("serve", "run a node");
  auto config = std::make_shared<ServeConfig>();
  add_serve_flags(*command, *config);
  command
      ->add_option("--config", &config->config_file,
                   "TOML file with settings named like these flags; flags override the file")
      ->type_name("FILE");
  auto only_checks = std::make_shared<bool>(false);
  command->add_flag("--check", *only_checks,
                    "check the settings and the data directory's format, then exit; safe while the node runs");
  command->add_examples(
      {{"ringlet serve --data mydata",
        "start a node for clients on this machine, with CQL on port 9042 and the web console on port 8080"},
       {"ringlet serve --data second --listen 127.0.0.2 --join 127.0.0.1:7000 --token TOKEN",
        "start a second node that joins the first one's ring; `ringlet invite` on the first node prints the token"},
       {"ringlet serve --config ringlet.toml",
        "read settings from a file, where the line `memory = \"512M\"` means --memory 512M"}});
  command->runs([command, config, only_checks] {
    auto merged = merge_settings(*command, *config);
    if (!merged) return fail_with(merged.error());
    SelfRestart restart;
    const int exit_code = serve(*std::move(merged), *only_checks, restart);
    SelfRestart::execute();  // also after a failed stop: the commit log has every acknowledged write
    return exit_code;
  });
}

}  // namespace ringlet::cli
