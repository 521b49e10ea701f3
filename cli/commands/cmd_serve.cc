// ringlet serve: checks the settings, starts the server (cli/serve/server.h), and waits to be told to stop.
#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "cli/client/descriptor_limit.h"
#include "cli/command.h"
#include "cli/serve/data_directory.h"
#include "cli/serve/machine.h"
#include "cli/serve/member_settings.h"
#include "cli/serve/member_start.h"
#include "cli/serve/migrate_at_start.h"
#include "cli/serve/own_address.h"
#include "cli/serve/self_restart.h"
#include "cli/serve/serve_log.h"
#include "cli/serve/serve_settings.h"
#include "cli/serve/server.h"
#include "cli/serve/service_manager.h"
#include "cli/serve/test_defaults.h"
#include "cli/serve/watchdog.h"
#include "cli/version.h"
#include "core/base/numbers.h"
#include "core/catalog/data_format.h"
#include "core/legacy/migration_mark.h"
#include "core/membership/missed_node.h"
#include "core/os/crash_report.h"
#include "core/os/os_host_probe.h"
#include "core/os/run_and_wait.h"
#include "net/admin/gateway_slots.h"
#include "net/client/node_address.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

// The contract allows ten seconds from SIGTERM to the end.
constexpr unsigned kEndAfterSeconds = 9;
static_assert(kStopWithin < seconds(kEndAfterSeconds));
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

bool is_same_file(int one, int other) {
  struct stat a{}, b{};
  return fstat(one, &a) == 0 && fstat(other, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

// Scripts wait for this line: for "is ready: CQL on" in the log (c8fff28), or for "serves CQL on" on standard output (49c4b78).
// Each stream gets its own form. Where both are one file, a script may wait for either, so one line has both. A person at a terminal
// needs only one.
void print_ready_line(const Server& server, const ServeConfig& config) {
  const NodeInfo& info = server.node().info();
  const std::string url = "http://" + join_host_port(server.http().host(), server.http().port()) + "/";
  if (info.is_witness)
    return server.node().env().log.info("node", "ringlet " + info.version + " is ready: a witness on " +
                                                    join_host_port(config.listen, info.peer_port) + ", console on " +
                                                    url);
  const std::string cql = join_host_port(config.listen, server.cql().port());
  const std::string ready = "ringlet " + info.version + " is ready: CQL on " + cql + ", console on " + url + ", with " +
                            counted(info.shards, "shard") + " and " + config.memory + " of memory";
  const std::string serves = "serves CQL on " + cql + " and its page on " + url;
  const bool is_one_stream = is_same_file(STDOUT_FILENO, STDERR_FILENO);
  server.node().env().log.info("node", is_one_stream && isatty(STDOUT_FILENO) != 1 ? ready + "; it " + serves : ready);
  if (is_one_stream) return;
  std::printf("ringlet %s %s\n", info.version.c_str(), serves.c_str());
  std::fflush(stdout);
}

void tell_ready(const Server& server, const ServeConfig& config) {
  const std::string& code = server.node().logins().claim_code();
  if (!code.empty() && server.node().catalog().schema()->access == nullptr)
    std::printf(
        "this node has no administrator yet and rejects all logins: claim it with the code %s in the web console or "
        "with `ringlet role claim`\n",
        code.c_str());
  std::fflush(stdout);
  if (server.node().missed_node().is_closed()) return server.node().missed_node().tell();
  print_ready_line(server, config);
  if (config.for_tests)  // Testcontainers for Python waits for the first two words, which Cassandra logs
    server.node().env().log.info("node", "Startup complete. This node is for tests, and not for production");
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
  if (config.export_only)
    return fail(Errc::config, "--export-only: " + config.data + " is not a node's data directory");
  if (config.witness && config.join.empty() && config.members.empty())
    return fail(Errc::config,
                "--witness requires --join HOST:PORT and a --token from `ringlet invite` on that node, or --members");
  for (const std::string& file : {config.tls_cert, config.tls_key, config.tls_client_ca})
    if (!file.empty()) TRY_STATUS(read_whole_file(file));
  if (!config.witness) TRY_STATUS(can_listen(config.listen, config.cql_port));
  TRY_STATUS(HttpListeners::check_available(config));
  if (config.mqtt_port != 0) TRY_STATUS(can_listen(config.listen, config.mqtt_port));
  return config.join.empty() && config.members.empty() ? Status{} : can_listen(config.listen, config.peer_port);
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

bool waits_for_members(const ServeConfig& config) { return !config.members.empty() && !config.export_only; }

// With --members, a name that does not resolve yet is no error.
Result<ServeConfig> with_addresses(const ServeConfig& given, bool only_checks) {
  if (!waits_for_members(given)) return resolve_addresses(given, !only_checks);
  TRY_STATUS(read_member_list(given));
  if (!holds_node(given.data)) TRY_STATUS(check_is_listed(given));
  if (!only_checks) return wait_for_own_address(given, block_stop_signals());
  auto resolved = resolve_addresses(given, false);
  return resolved || resolved.error().code != Errc::not_found ? resolved : given;
}

Error with_export_advice(Error error, const ServeConfig& config) {
  if (!config.export_only && !config.witness && holds_node(config.data) && is_read_only(config.data))
    error.detail += ". To save its rows from the read-only disk, start it with `ringlet serve --export-only`";
  return error;
}

// Returns the exit code, or none if the node must start again.
std::optional<int> serve(const ServeConfig& given, bool only_checks, SelfRestart& restart) {
  tune_allocator();
  auto resolved = with_addresses(given, only_checks);
  if (!resolved) return resolved.error().code == Errc::cancelled ? kDone : fail_with(resolved.error());
  ServeConfig& config = *resolved;
  const std::optional<uint64_t> host_memory_bytes = OsHostProbe().read_now().memory_total_bytes;
  const std::string cgroup_warning = fit_memory_to_cgroup(config);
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
  options->trim_heap = [] { malloc_trim(0); };
  raise_descriptor_limit();
  const OsLog::Options log = log_options(config);
  config.data = absolute_path(config.data);  // a log is read from anywhere
  const bool only_reads = config.export_only && is_read_only(config.data);
  if (only_reads) options->compaction = false;  // its files would fill the memory
  const auto mended = only_reads ? Result<std::string>("the data directory is read-only, so nothing is written to it")
                                 : look_at_data_directory(config.data, config.must_exist);
  if (!mended) return fail_to_serve(mended.error(), log.format);
  if (const Status ready = check_before_new(config); !ready) return fail_to_serve(ready.error(), log.format);
  store_crashes_in(crash_file_in(config.data));
  auto machine = Machine::open(config.data, shard_count(config), log, only_reads ? options->memory_bytes : 0);
  if (!machine) return fail_to_serve(machine.error(), log.format);
  if (!mended->empty()) (*machine)->env().log.warning("node", *mended);
  if (const Status migrated = migrate_at_start(**machine, signals); !migrated) {
    if (migrated.error().code != Errc::cancelled)
      return fail_to_serve(with_export_advice(migrated.error(), config), log.format);
    (*machine)->env().log.info("migration", migrated.error().detail);
    return kDone;
  }
  if (const Status fits = check(config, host_memory_bytes); !fits)
    (*machine)->env().log.warning("node", fits.error().detail + "; lower it, or the node may run out of memory");
  if (!cgroup_warning.empty()) (*machine)->env().log.warning("node", cgroup_warning);
  if (const Status listed = check_is_listed(config); !listed)
    (*machine)->env().log.warning("ring", listed.error().detail);
  if (lacks_peer_port)
    (*machine)->env().log.warning(
        "ring", "the default peer port is used for CQL or HTTP; set --peer-port so that other nodes can connect");
  const bool is_migrated = was_migrated_from_49c4b78((*machine)->disk());
  if (is_migrated) lift_limits_for_migrated_data(config, *options);
  http::ProcessControl process{running_program(), [&] { return restart.check(config.data); },
                               [&restart] { restart.request(); }};
  Server server(**machine, config, std::move(process), is_migrated);
  LoopExecutor& first = *(*machine)->loops().front();
  const bool waits = waits_for_members(config);
  const Status started = waits ? start_member(server, **machine, *std::move(options), given, signals)
                               : run_and_wait(first, server.start(*std::move(options)));
  if (waits && !started && started.error().code == Errc::stale_ring) return std::nullopt;
  if (waits && !started && started.error().code == Errc::cancelled) return kDone;
  if (!started) return fail_to_serve(with_export_advice(started.error(), config), log.format);
  tell_ready(server, config);
  {
    const AddressWatch watch(given, config, [&](const std::string& why) {
      (*machine)->env().log.warning("ring", why);
      restart.request();
    });
    run_until_told((*machine)->env(), signals, restart);
  }
  const Status stopped = run_and_wait(first, server.stop());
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
                   "TOML file with settings named like these flags; RINGLET_SERVE_ variables override the file, and "
                   "flags override both")
      ->type_name("FILE");
  auto only_checks = std::make_shared<bool>(false);
  command->add_flag("--check", *only_checks,
                    "check the settings and the data directory's format, then exit; safe while the node runs");
  command->add_examples(
      {{"ringlet serve --data mydata",
        "start a node for clients on this machine, with CQL on port 9042 and the web console on port 8080"},
       {"ringlet serve --data second --listen 127.0.0.2 --join 127.0.0.1:7000 --token TOKEN",
        "start a second node that joins the first one's ring; `ringlet invite` on the first node prints the token"},
       {"ringlet serve --data mydata --listen 0.0.0.0 --members db-0,db-1,db-2 --ring-secret-file ring.secret",
        "run this on the machines db-0, db-1 and db-2 to form a ring"},
       {"ringlet serve --config ringlet.toml",
        "read settings from a file, where the line `memory = \"512M\"` means --memory 512M"}});
  command->runs([command, config, only_checks] {
    auto merged = merge_settings(*command, *config);
    if (!merged) return fail_with(merged.error());
    if (merged->for_tests) apply_test_defaults(*merged);
    SelfRestart restart;
    std::optional<int> exit_code;
    while (!exit_code) exit_code = serve(*merged, *only_checks, restart);
    SelfRestart::execute();  // also after a failed stop: the commit log has every acknowledged write
    return *exit_code;
  });
}

}  // namespace ringlet::cli
