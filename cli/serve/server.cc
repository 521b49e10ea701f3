// Shutdown, from first to last: drain and close MQTT and HTTP, the services of core/features, CQL, certificates, the peer port, the node's own parts.
#include "cli/serve/server.h"

#include <sys/stat.h>

#include "cli/client/setup_files.h"
#include "cli/gateway/hub_order.h"
#include "cli/gateway/time_client.h"
#include "cli/serve/broker_dialer.h"
#include "cli/serve/data_directory.h"
#include "cli/serve/listener_share.h"
#include "cli/serve/node_stores.h"
#include "cli/serve/ring_time.h"
#include "cli/serve/serve_settings.h"
#include "cli/serve/uplink_dialer.h"
#include "cli/serve/waiting_port.h"
#include "cli/version.h"
#include "core/data/time_text.h"
#include "core/features/backup/remote_backups.h"
#include "core/features/features.h"
#include "core/features/fleet/updates/update_file.h"
#include "core/features/health/telemetry.h"
#include "core/features/ingest/service/ingest.h"
#include "core/features/rollup/rollups.h"
#include "core/membership/formation.h"
#include "core/membership/membership.h"
#include "core/membership/missed_node.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/ring_keys.h"
#include "core/node/drain.h"
#include "core/node/set_aside.h"
#include "core/os/crash_report.h"
#include "net/admin/relay_message.h"
#include "net/client/alert_sender.h"
#include "net/client/whole_file.h"
#include "net/transport/own_hosts.h"

namespace ringlet::cli {
namespace {

constexpr Duration kAnswersWithin = seconds(2);
static_assert(kDrainWithin.nanos + mqtt::kStopWithin.nanos + kAnswersWithin.nanos < kStopWithin.nanos);

Task<http::CqlCounts> count_clients(CqlServer* cql) {
  http::CqlCounts counts;
  if (cql == nullptr) co_return counts;
  counts.connections = cql->connections();
  counts.requests = co_await cql->requests();
  co_return counts;
}

CertificateOptions certificate_options(const ServeConfig& config) {
  CertificateOptions options;
  options.certificate_file = absolute_path(config.tls_cert);
  options.key_file = absolute_path(config.tls_key);
  options.client_authority_file = absolute_path(config.tls_client_ca);
  options.every_address = config.listen == "0.0.0.0" || config.listen == "::";
  if (!options.every_address) options.hosts.push_back(config.listen);
  for (std::string& name : host_names(config)) options.hosts.push_back(std::move(name));
  options.built = Seconds{build_info().commit_time};
  return options;
}

std::string dated_crash(const std::string& path) {
  std::string report = stored_crash(path);
  if (struct stat file{}; !report.empty() && stat(path.c_str(), &file) == 0)
    report += "; at " + timestamp_text(int64_t{file.st_mtime} * 1000);
  return report;
}

}  // namespace

Server::Server(Machine& machine, const ServeConfig& config, http::ProcessControl process, bool is_migrated)
    : machine_(machine),
      config_(config),
      process_(std::move(process)),
      is_migrated_(is_migrated),
      peer_port_(machine, config.listen, config.peer_port) {}

Task<Status> Server::start(NodeOptions options, WaitingPort* waiting) {
  CO_TRY(proxy_, proxy_of(config_));
  machine_.env().clock.vouch(config_.clock_trusted);
  auto node = co_await start_node(machine_.env(), options);
  if (!node && node.error().code == kMembershipLost && waiting != nullptr)
    co_return co_await set_directory_aside(std::move(options), std::move(node).error(), *waiting);
  CO_TRY(node_, std::move(node));
  machine_.log().keep_in(config_.data + "/system.log");  // the node has locked the directory
  const std::string crash = dated_crash(crash_file_in(config_.data));
  if (!crash.empty()) machine_.env().log.error("node", "the previous run crashed: " + crash);
  const Status started = co_await start_services(crash, waiting);
  if (started) clear_stored_crash(crash_file_in(config_.data));
  if (!started) (void)co_await stop();
  co_return started;
}

// Ends with Errc::stale_ring, so that the node starts again as an empty one. The lock keeps the directory as the failed start found it.
Task<Status> Server::set_directory_aside(NodeOptions options, Error cause, WaitingPort& waiting) {
  Env& env = machine_.env();
  CO_TRY(const auto lock, env.disk.lock("LOCK"));
  const std::string& problem = cause.detail;
  Readmission readmission(env, peer_port_, options.members, options.info, options.versions.supported);
  const auto explain = [&](const std::string& reason) {
    waiting.set_reason(problem + ". It keeps its data directory until the ring admits it again, but " + reason);
    env.log.warning("ring", "waiting for the ring: " + waiting.reason());
  };
  readmission_ = &readmission;
  const Status admitted = co_await readmission.wait(explain);
  readmission_ = nullptr;
  co_await machine_.peers().stop();
  if (!admitted && admitted.error().code == Errc::not_found)
    co_return fail(Errc::config,
                   problem + ". It does not rejoin by itself, because " + admitted.error().detail +
                       ". `serve --export-only` reads its rows. To join again, start it with an empty --data");
  CO_TRY_STATUS(admitted);
  CO_TRY_STATUS(begin_setting_aside(env.disk));
  CO_TRY_STATUS(finish_setting_aside(env.disk));
  env.log.warning("ring", problem + ". It has moved its files into " + config_.data + "/" + kSetAsideFolder +
                              ", and returns as an empty member");
  co_return fail(Errc::stale_ring, problem);
}

Task<void> Server::cancel_join() {
  if (Readmission* const readmission = std::exchange(readmission_, nullptr)) {
    machine_.cancel_peer_lookups();
    readmission->stop();
    co_await machine_.peers().stop();  // ends a request
  }
  if (!std::exchange(is_joining_, false)) co_return;
  node_->membership().cancel_join();
  machine_.cancel_peer_lookups();
  if (node_->is_alone()) co_await machine_.peers().stop();  // ends a request for admission
}

Task<Status> Server::start_services(const std::string& crash, WaitingPort* waiting) {
  NodeServices& services = node_->services();
  services.add_steps({.stop = [this] { return machine_.peers().stop(); }});
  node_->invitations().keep_time_while(has_time_of_peer);
  if (waiting != nullptr)
    node_->membership().formation().on_wait([waiting](const std::string& reason) { waiting->set_reason(reason); });
  // A joining node receives the authority for its certificates, so this comes before they are read.
  is_joining_ = true;
  const Status joined = co_await node_->membership().join_ring(peer_port_, node_->membership().entry().token);
  is_joining_ = false;
  CO_TRY_STATUS(joined);
  CO_TRY_STATUS(co_await start_certificates());
  if (RingTime::is_possible() && !config_.export_only) services.add(std::make_unique<RingTime>(machine_, *node_));
  services.add_steps({.stop = [this] { return stop_cql(); }});

  const auto certificate = [this] {
    const CertificateState& shown = certificates_->state();
    return std::optional(HealthMonitor::Certificate{shown.node.valid_until, shown.brought});
  };
  const std::string update_key = read_whole_file(kTrustedKeyFile).value_or("");
  CO_TRY(const uint64_t verify_every, verify_every_seconds(config_));
  add_services(*node_, {.probe = probe_,
                        .telemetry = config_.telemetry,
                        .certificate = certificate,
                        .open_store = node_stores(config_.data, proxy_),
                        .dial_uplink = uplink_dialer(machine_, *node_, proxy_),
                        .store_threads = &machine_.store_threads(),
                        .alert_sender = client::make_alert_sender(machine_.env().clock, proxy_),
                        .update_key = update_key,
                        .hub_setup_key = public_key_pem(config_.hub_setup_key).value_or(""),
                        .hub_offline_key = public_key_pem(config_.hub_offline_key).value_or(""),
                        .allows_hub_diagnosis = config_.hub_diagnose,
                        .shown_settings = shown_settings(config_),
                        .broker_client = network_broker_client(machine_, proxy_),
                        .verify_every_seconds = verify_every});
  node_->service<HealthMonitor>().note_crash(crash);
  if (!update_key.empty()) add_hub_order_service(*node_);
  node_->service<ingest::Ingest>().settings() = {.shares_syncs = config_.shared_syncs,
                                                 .tables_max = config_.ingest_tables_max};
  if (!node_->info().is_witness && !config_.export_only) {
    http::SetupSources sources =
        setup_sources(absolute_path(config_.setup), absolute_path(config_.setup_secrets), config_.hub_setup_admin);
    sources.reach_destination = [this](const alerts::Destination& to) { return client::reach_destination(to, proxy_); };
    http::add_setup(*node_, std::move(sources));
  }
  if (waiting != nullptr) co_await waiting->close();
  CO_TRY_STATUS(bind_ports());
  co_await let_others_join();  // before the first request, which may ask for an invitation
  services.add_steps({.start = [this] { return accept_clients(); }, .stop = [this] { return drain_clients(); }});
  CO_TRY_STATUS(co_await services.start());
  if (auto* const telemetry = node_->find_service<Telemetry>()) co_await telemetry->wait_for_first_reading();
  co_return Status{};
}

Task<Status> Server::start_certificates() {
  Env& env = machine_.env();
  tls_ = std::make_unique<TlsServer>(env.clock, env.log, machine_.handshakes(), env.shards);
  if (is_guarded(config_)) tls_->need();
  if (auto subnet = parse_subnet(config_.device_subnet)) tls_->set_device_subnet(*std::move(subnet));
  CertificateOptions options = certificate_options(config_);
  options.is_signer = node_->membership().keys().is_signer();
  options.on_renewal = [this, is_signer = options.is_signer] {
    return peer_port_.renew_certificate(node_->info().host_id, is_signer);
  };
  certificates_ = std::make_unique<CertificateKeeper>(env, *tls_, std::move(options));
  peer_port_.on_authorities([this] { return certificates_->reload(); });
  node_->services().add_steps(
      {.start = [this] { return certificates_->start(); }, .stop = [this] { return certificates_->stop(); }});
  return node_->services().start();
}

// Connections wait in the backlog until accept_clients(). The CQL port is bound last, because scripts wait for it and then use the other.
Status Server::bind_ports() {
  mqtt_ = std::make_unique<MqttListener>(*node_, *machine_.loops().front(), config_, *tls_);
  if (auto* const backups = node_->find_service<RemoteBackups>()) backups->add_share(listener_share(mqtt_, config_));
  admin_ = std::make_unique<http::AdminApi>(
      *node_, probe_, node_->service<HealthMonitor>(), [this] { return count_clients(cql_.get()); }, *certificates_,
      node_->service<DataSets>(), node_->service<Rollups>(), *mqtt_, process_);
  std::vector<std::string> names = own_names();
  for (std::string& name : host_names(config_)) names.push_back(std::move(name));
  admin_->know_hosts(std::move(names));
  const auto remote = is_migrated_ ? http::Exposure::maintenance : http::Exposure::monitoring;
  TRY_STATUS(mqtt_->bind_configured());
  TRY(http_, HttpListeners::open(*machine_.loops().front(), config_, *admin_, remote, *tls_, machine_.env().log));
  if (node_->info().is_witness) return {};
  TRY(cql_, CqlServer::open(*node_, machine_.loops(), config_.listen, config_.cql_port, tls_.get()));
  const auto holder = [this](const LoginRequest& login) { return ticket_.holder(login); };
  cql_->accept_ticket(holder);
  if (config_.strict_cassandra) cql_->reject_extensions();
  admin_->accept_ticket(holder);
  uploads_ = std::make_unique<Uploads>(*node_, ticket_, config_.data,
                                       OwnPorts{config_.listen, http_->host(), cql_->port(), http_->port()});
  uploads_->add_to(admin_->routes());
  return {};
}

// A lone node serves its clients even if its peer port cannot be opened.
Task<void> Server::let_others_join() {
  if (!node_->is_alone() || config_.export_only) co_return;
  Membership& membership = node_->membership();
  const Status opened =
      co_await (config_.peer_port == 0 ? membership.keys().open(peer_port_) : membership.open_peer_port(peer_port_));
  if (!opened) machine_.env().log.info("ring", "other nodes cannot join this one: " + opened.error().detail);
}

Task<Status> Server::accept_clients() {
  co_await mqtt_->run();
  node_->peer_router().add(PeerTag::relay, admin_->relay(), PeerRouter::Fencing::exempt);
  if (cql_) cql_->run();
  node_->ring_keeper().set_serves_clients(true);
  // Drivers must not mistake this node for a ring's missing node at the same address (core/membership/missed_node.h).
  const auto follow = [this] {
    if (closing_cql_.running() == 0) closing_cql_.spawn(follow_missed_node());
  };
  node_->missed_node().on_change(follow);
  follow();
  if (uploads_) uploads_->run();
  http_->run();
  co_return Status{};
}

Task<void> Server::drain_clients() {
  if (uploads_) co_await uploads_->stop();
  if (cql_ && !node_->is_alone()) co_await cql_->announce_shutdown();
  co_await drain(*node_, cql_ && cql_->connections() > 0);
  co_await mqtt_->stop();
  admin_->stop();
  http_->stop();
}

Task<void> Server::close_cql(Duration grace) { return cql_->stop(machine_.env().clock.now() + grace); }

Task<void> Server::follow_missed_node() {
  while (is_cql_closed_ != node_->missed_node().is_closed()) {
    if (!is_cql_closed_) {
      co_await close_cql(Duration{});
    } else if (const Status opened = cql_->reopen(config_.listen); !opened) {
      machine_.env().log.error("node", opened.error().detail + ", then restart this node");
      co_return;
    }
    is_cql_closed_ = !is_cql_closed_;
  }
}

Task<void> Server::stop_cql() {
  node_->missed_node().on_change({});
  co_await closing_cql_.join();
  if (cql_) co_await close_cql(kAnswersWithin);
}

Task<Status> Server::stop() {
  machine_.cancel_peer_lookups();
  const Status stopped = co_await node_->stop(machine_.env().clock.now() + kStopWithin);
  // An admin request may be waiting for long work, such as a compaction, that only the node's shutdown cancels.
  if (http_) co_await http_->join();
  if (admin_) co_await admin_->join();
  if (mqtt_) co_await mqtt_->join();
  mqtt_.reset();
  http_.reset();
  admin_.reset();
  uploads_.reset();
  cql_.reset();
  node_.reset();
  co_return stopped;
}

}  // namespace ringlet::cli
