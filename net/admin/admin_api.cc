// Adds every group's routes.
#include "net/admin/admin_api.h"

#include "net/admin/alert_requests.h"
#include "net/admin/audit.h"
#include "net/admin/certificate_requests.h"
#include "net/admin/clock_requests.h"
#include "net/admin/data_set_requests.h"
#include "net/admin/firmware_requests.h"
#include "net/admin/health_requests.h"
#include "net/admin/influx_startup_requests.h"
#include "net/admin/influxql/influxql_requests.h"
#include "net/admin/job_requests.h"
#include "net/admin/log_requests.h"
#include "net/admin/mqtt_preview_requests.h"
#include "net/admin/mqtt_requests.h"
#include "net/admin/mqtt_source_requests.h"
#include "net/admin/overview_requests.h"
#include "net/admin/query_requests.h"
#include "net/admin/readings/readings_requests.h"
#include "net/admin/reference_requests.h"
#include "net/admin/rejection_requests.h"
#include "net/admin/remote_backup_requests.h"
#include "net/admin/report/report_requests.h"
#include "net/admin/ring_health.h"
#include "net/admin/ring_requests.h"
#include "net/admin/rollout_requests.h"
#include "net/admin/rollup_requests.h"
#include "net/admin/schema_requests.h"
#include "net/admin/session_requests.h"
#include "net/admin/setup/setup_requests.h"
#include "net/admin/site_requests.h"
#include "net/admin/status_requests.h"
#include "net/admin/table_requests.h"
#include "net/admin/token_requests.h"
#include "net/admin/trace_requests.h"
#include "net/admin/uplink_requests.h"
#include "net/admin/web_page.h"
#include "net/admin/write_requests.h"

namespace ringlet::http {

AdminApi::AdminApi(Node& node, HostProbe& probe, HealthMonitor& health, Reporter::CqlCounter cql,
                   CertificateKeeper& certificates, DataSets& data_sets, Rollups& rollups, MqttSwitch& mqtt,
                   ProcessControl process)
    : reporter_(node, probe, health, std::move(cql)),
      gate_(node),
      commands_(reporter_, data_sets),
      snapshots_(node),
      process_(std::move(process)),
      relay_(node),
      routes_([this](const Request& request, Need need) { return gate_.let_in(request, need); },
              [&node](const Identity& who) { return is_limited(*node.catalog().schema(), who.role); }) {
  const auto audit = [&log = node.env().log](const RouteSpec& spec, const Request& request, const Identity& who,
                                             const Response& response) {
    const std::string text = audit_text(spec, request, who, response);
    if (!text.empty()) log.write(response.status < 400 ? LogLevel::info : LogLevel::warning, "audit", text);
  };
  routes_.on_change(audit);
  routes_.begin_section("Queries");
  add_query_requests(routes_, node);
  add_trace_requests(routes_, node);
  add_schema_requests(routes_, node);
  const auto pace = std::make_shared<ReadPace>();
  add_report_requests(routes_, pace, node);
  add_readings_requests(routes_, node);
  routes_.begin_section("Line protocol and MQTT");
  add_mqtt_listener_requests(routes_, mqtt);
  add_write_requests(routes_, pace, node);
  add_influxql_requests(routes_, pace, node);
  add_influx_startup_requests(routes_, node);
  add_mqtt_preview_requests(routes_, node);
  add_mqtt_requests(routes_, node.service<ingest::MqttIngest>());
  add_mqtt_source_requests(routes_, node);
  add_rejection_requests(routes_, node.service<ingest::Ingest>().kept_rejections(), node.service<ingest::MqttIngest>());
  routes_.begin_section("Monitoring");
  add_status_requests(routes_, reporter_, commands_);
  add_health_requests(routes_, reporter_, health);
  add_table_requests(routes_, reporter_);
  add_log_requests(routes_, node);
  add_reference_requests(routes_);
  routes_.begin_section("Alerts");
  add_alert_requests(routes_, node);
  routes_.begin_section("Overview");
  add_overview_requests(routes_, node);
  routes_.begin_section("Maintenance");
  add_setup_requests(routes_, node);
  commands_.add_to(routes_);
  commands_.add_background_routes(routes_);
  add_clock_requests(routes_, reporter_);
  routes_.begin_section("Snapshots and backups");
  snapshots_.add_to(routes_);
  add_remote_backup_requests(routes_, node);
  routes_.begin_section("Jobs");
  add_job_requests(routes_, node, relay_);
  routes_.begin_section("Ring");
  add_ring_requests(routes_, relay_.routes(), node);
  add_ring_health_requests(routes_, relay_.routes(), reporter_, health);
  add_restart_lock(routes_, node);
  add_restart_requests(routes_, node, health, process_);
  relay_.add_to(routes_);
  routes_.begin_section("Uplinks and roll-ups");
  add_uplink_requests(routes_, node);
  add_rollup_requests(routes_, relay_.routes(), node, rollups);
  routes_.begin_section("Data sets");
  add_data_set_requests(routes_, data_sets);
  routes_.begin_section("Sessions, tokens and certificates");
  add_session_requests(routes_, gate_);
  add_token_requests(routes_, node);
  add_certificate_requests(routes_, certificates, node, health);
  routes_.begin_section("Sites and their hub");
  add_site_requests(routes_, node, certificates);
  add_rollout_requests(routes_, node);
  routes_.begin_section("Gateway firmware");
  add_firmware_requests(routes_, node.env());
  add_web_page(routes_);
  std::vector<std::string> without_rows{
      "/api/v1/query",  "/api/v1/session",  "/api/v1/clock",        "/api/v1/restart",
      "/api/v1/nodes/", "/api/v1/firmware", "/api/v1/certificates", std::string(kRestartLockPath)};
  std::vector<std::string> of_features{"/api/v1/alerts", "/api/v1/backups",  "/api/v1/datasets",  "/api/v1/hub",
                                       "/api/v1/mqtt",   "/api/v1/overview", "/api/v1/rollouts",  "/api/v1/rollups",
                                       "/api/v1/sites",  "/api/v1/uplinks",  "/api/v1/rejections"};
  if (node.info().is_witness) {
    of_features.emplace_back("/api/v1/jobs");  // it cannot read how jobs have ended
    routes_.warn_of_reads(of_features, "this node is a witness, so its answer may be incomplete: ask a data node");
    without_rows.emplace_back(kCancelJobPath);
    routes_.limit_changes(std::move(without_rows),
                          "this node is a witness and stores no rows: send the request to a data node");
  } else if (node.info().is_export_only) {
    routes_.warn_of_reads(of_features,
                          "this node runs with --export-only, so its answer may be incomplete: ask another data node");
    without_rows.emplace_back("/query");
    without_rows.emplace_back("/api/v1/report");
    without_rows.emplace_back("/api/v1/readings/");
    routes_.limit_changes(std::move(without_rows), "this node runs with --export-only and accepts no changes");
  }

  relay_.routes().on_change(audit);
  add_restart_requests(relay_.routes(), node, health, process_);
  add_restart_lock(relay_.routes(), node);
  if (!node.info().is_witness) commands_.add_background_routes(relay_.routes());
  add_firmware_requests(relay_.routes(), node.env());
}

Task<void> AdminApi::join() {
  co_await commands_.join();
  co_await snapshots_.join();
  co_await reporter_.join();
}

}  // namespace ringlet::http
