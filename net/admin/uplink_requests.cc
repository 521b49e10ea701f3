// One request changes one thing: paused, copy, change, check, skip, noted, whichever comes first in this order; without any of them it makes an uplink.
#include "net/admin/uplink_requests.h"

#include <algorithm>

#include "core/base/ascii.h"
#include "core/base/json.h"
#include "core/catalog/logins/logins.h"
#include "core/catalog/logins/site_logins.h"
#include "core/env/run_on.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/spec/remote_url.h"
#include "core/features/uplink/uplinks.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/setup/setup_kind.h"
#include "net/admin/shapes.h"
#include "net/admin/uplink_url.h"
#include "net/transport/tls_context.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;

struct Level {
  const char* name;
  uint16_t code;  // of the CQL protocol
};
// ANY is missing because the target would acknowledge a row that only a hint holds.
constexpr Level kLevels[] = {{"ONE", 1}, {"TWO", 2},          {"THREE", 3},       {"QUORUM", 4},
                             {"ALL", 5}, {"LOCAL_QUORUM", 6}, {"EACH_QUORUM", 7}, {"LOCAL_ONE", 10}};
constexpr const char* kFindings[] = {"ok", "created", "missing", "different", "unreachable", "denied"};

constexpr Field kTargetMembers[] = {{"host", field::string.required()},
                                    {"port", field::integer.between(1, UINT16_MAX)}};
constexpr Field kForwardedMembers[] = {{"keyspace", field::string},
                                       {"table", field::string},
                                       {"to_keyspace", field::string},
                                       {"to_table", field::string},
                                       {"columns", field::string.list_or_single()},
                                       {"where", field::string}};
constexpr Shape kTargetShape{"UplinkTarget", kTargetMembers}, kForwardedShape{"UplinkTable", kForwardedMembers};

constexpr std::pair<const char*, std::string UplinkSettings::*> kUplinkTexts[] = {
    {"user", &UplinkSettings::user},
    {"password", &UplinkSettings::password},
    {"authority", &UplinkSettings::authority},
    {"certificate", &UplinkSettings::certificate},
    {"key", &UplinkSettings::key}};

bool has_settings(const Json& body) {
  if (body.contains("paused") || is_set(body, "copy")) return false;
  return is_set(body, "change") || (!is_set(body, "check") && !is_set(body, "skip") && !is_set(body, "noted"));
}
constexpr BodyCondition kSetsUp{"to create or change an uplink", has_settings};

void add_counts(const UplinkReport& report, Json& json) {
  json["waiting_rows"] = report.waiting_rows;
  json["waiting_bytes"] = report.waiting_bytes;
  json["waiting_files"] = report.waiting_files;
  json["failing_rows"] = report.failing_rows;
  json["rows_may_be_invalid"] = report.has_suspect_rows;
  json["sent_rows"] = report.sent_rows;
  json["sent_bytes"] = report.sent_bytes;
  json["refused_rows"] = report.refused_rows;
  json["lost_rows"] = report.losses.rows;
  json["expired_rows"] = report.expired_rows;
  json["unsent_deletions"] = report.unsent_deletions;
  json["month_bytes"] = report.month_bytes;
  json["over_budget"] = report.is_over_budget;
  if (report.oldest.raw != INT64_MAX) json["waiting_since_ms"] = report.oldest.raw / 1000;
  if (report.losses.rows > 0) {
    json["lost_from_ms"] = report.losses.first.raw / 1000;
    json["lost_to_ms"] = report.losses.last.raw / 1000;
  }
  if (const std::string why = report.trouble.empty() ? report.stall(false) : report.trouble_with_row(); !why.empty())
    json["trouble"] = why;
  if (report.trouble_since.raw != INT64_MAX) json["trouble_since_ms"] = report.trouble_since.raw / 1000;
}

Json uplink_settings_json(const UplinkSettings& settings) {
  Json to = Json::array(), tables = Json::array();
  for (const UplinkHost& host : settings.to) to.push_back({{"host", host.host}, {"port", host.port}});
  for (const UplinkTable& table : settings.tables)
    tables.push_back({{"keyspace", table.keyspace},
                      {"table", table.table},
                      {"to_keyspace", table.route.keyspace},
                      {"to_table", table.route.table},
                      {"columns", table.route.columns},
                      {"where", table.route.where}});
  const Level* const level = std::ranges::find(kLevels, settings.consistency, &Level::code);
  Json json = {{"name", settings.name},

               {"scope", settings.id == 0 ? "node" : "ring"},
               {"to", std::move(to)},
               {"tls", settings.tls},
               {"client_certificate", !settings.certificate.empty()},
               {"consistency", level == std::end(kLevels) ? "" : level->name},
               {"tables", std::move(tables)},

               {"keep_seconds", settings.keep_seconds},
               {"append_only", settings.is_append_only},
               {"adds_columns", settings.adds_columns},
               {"bytes_per_second", settings.bytes_per_second}};
  json["every_seconds"] = settings.every_seconds;
  json["bytes_per_month"] = settings.bytes_per_month;
  json["site"] = settings.site;
  json["gather_seconds"] = settings.gather_seconds;
  json["accept_any_2xx"] = settings.accepts_any_2xx;
  json["omit_text"] = settings.omits_text;
  json["format"] = format_name(settings.format);
  json["url"] = settings.url.empty() ? "" : masked_url(settings.url);
  return json;
}

Json uplink_json(const Uplinks::Line& line) {
  const UplinkSettings& settings = *line.settings;
  Json json = uplink_settings_json(settings);
  json["state"] = line.state();
  json["keep_bytes"] = line.report.keep_bytes;
  json["missing_columns"] = Json::array();
  add_counts(line.report, json);
  if (settings.paused && line.report.trouble.empty()) json.erase("trouble");  // waiting is no stall then
  std::string advice;
  for (const MissingColumns& missing : line.report.missing_columns) {
    json["missing_columns"].push_back(
        {{"to_table", missing.table}, {"columns", missing.columns}, {"statement", missing.statement}});
    advice += (advice.empty() ? "" : "; ") + missing.advice;
  }
  if (!advice.empty())
    json["trouble"] = json.contains("trouble") ? json["trouble"].get<std::string>() + "; " + advice : advice;
  for (const Uplinks::NodeLine& node : line.nodes) {
    Json one = {{"address", node.address}, {"responds", node.report.has_value()}};
    if (node.report) add_counts(*node.report, one);
    json["nodes"].push_back(std::move(one));
  }
  return json;
}

void hide_partition_keys(Uplinks::Line& line) {
  line.report.failing_row.clear();
  for (Uplinks::NodeLine& node : line.nodes)
    if (node.report) node.report->failing_row.clear();
}

// `json`: what the response contains besides the list.
Task<Result<std::string>> list_uplinks(Node& node, Json json = Json::object(), bool shows_keys = true) {
  CO_TRY(auto lines, co_await node.service<Uplinks>().ring_report());
  if (!shows_keys)
    for (Uplinks::Line& line : lines) hide_partition_keys(line);
  json["uplinks"] = Json::array();
  for (const Uplinks::Line& line : lines) json["uplinks"].push_back(uplink_json(line));
  json["in_ring"] = !node.is_alone();
  co_return dump(json);
}

Result<UplinkHost> host_of(const Json& json) {
  UplinkHost host;
  host.host = string_of(json, "host");
  const auto port = count_of(json, "port");
  if (host.host.empty()) return fail(Errc::invalid, "an entry of \"to\" has no host");
  if (port) host.port = static_cast<uint16_t>(*port);
  return host;
}

void read_filters(const Json& json, UplinkRoute& route) {
  if (json.contains("where")) {
    route.where = string_of(json, "where");
    route.key_names.clear();
  }
  if (json.contains("columns")) route.columns = strings_of(json, "columns");
}

// A table that is among `before` keeps the filters that the request does not mention.
UplinkTable table_of(const Json& json, const std::vector<UplinkTable>& before) {
  UplinkTable table;
  table.keyspace = string_of(json, "keyspace");
  table.table = string_of(json, "table");
  if (const auto known = std::ranges::find(before, table.name(), &UplinkTable::name); known != before.end())
    table.route = known->route;
  table.route.keyspace = string_of(json, "to_keyspace");
  table.route.table = string_of(json, "to_table");
  if (table.route.keyspace.empty()) table.route.keyspace = table.keyspace;
  if (table.route.table.empty()) table.route.table = table.table;
  read_filters(json, table.route);
  return table;
}

Status read_connection(const Json& json, UplinkSettings& settings) {
  if (json.contains("to")) settings.to.clear();
  for (const Json& host : json.value("to", Json::array())) {
    TRY(UplinkHost one, host_of(host));
    settings.to.push_back(std::move(one));
  }
  for (const auto& [name, text] : kUplinkTexts)
    if (json.contains(name)) settings.*text = string_of(json, name);
  if (settings.certificate.empty() != settings.key.empty())
    return fail(Errc::invalid, "a client certificate needs both \"certificate\" and \"key\"");
  const auto tls = flag_of(json, "tls");
  settings.tls = tls.value_or(settings.tls) || !settings.authority.empty() || !settings.certificate.empty();
  const std::string consistency = string_of(json, "consistency");
  if (consistency.empty()) return {};
  for (const Level& level : kLevels) {
    if (upper_case(consistency) != level.name) continue;
    settings.consistency = level.code;
    return {};
  }
  return fail(Errc::invalid,
              "the consistency level must be ONE, TWO, THREE, QUORUM, ALL, LOCAL_ONE, LOCAL_QUORUM or EACH_QUORUM");
}

// Changes the settings that the request mentions.
Status read_settings(const Json& json, UplinkSettings& settings) {
  const UplinkSettings former = settings;
  TRY_STATUS(read_connection(json, settings));
  TRY_STATUS(read_uplink_url(json, former, settings));
  settings.gather_seconds = count_of(json, "gather_seconds").value_or(settings.gather_seconds);
  if (json.contains("tables")) {
    const std::vector<UplinkTable> before = std::exchange(settings.tables, {});
    for (const Json& table : json["tables"]) settings.tables.push_back(table_of(table, before));
  }
  for (UplinkTable& table : settings.tables) read_filters(json, table.route);
  settings.is_keep_bytes_explicit |= json.contains("keep_bytes");
  settings.is_append_only = flag_of(json, "append_only").value_or(settings.is_append_only);
  settings.accepts_any_2xx = flag_of(json, "accept_any_2xx").value_or(settings.accepts_any_2xx);
  settings.omits_text =
      flag_of(json, "omit_text").value_or(settings.omits_text && settings.format == UplinkFormat::line_protocol);
  settings.adds_columns = flag_of(json, "create_tables").value_or(settings.adds_columns);
  settings.keep_bytes = count_of(json, "keep_bytes").value_or(settings.keep_bytes);
  settings.bytes_per_second = count_of(json, "bytes_per_second").value_or(settings.bytes_per_second);
  settings.every_seconds = count_of(json, "every_seconds").value_or(settings.every_seconds);
  settings.bytes_per_month = count_of(json, "bytes_per_month").value_or(settings.bytes_per_month);
  if (json.contains("site")) settings.site = string_of(json, "site");
  if (const auto keep_seconds = count_of(json, "keep_seconds"))
    settings.keep_seconds = static_cast<int64_t>(std::min<uint64_t>(*keep_seconds, INT32_MAX));
  return {};
}

// Blocks for some milliseconds.
Status check_client_certificate(const Json& json) {
  TlsContext::Client client;
  client.own.certificate = string_of(json, "certificate");
  client.own.key = string_of(json, "key");
  if (client.own.certificate.empty() && client.own.key.empty()) return {};
  const auto context = TlsContext::make(client);
  if (context) return {};
  return fail(Errc::invalid, "the client certificate and its key cannot be used: " + context.error().detail);
}

Task<Result<Json>> check_target(Uplinks& uplinks, std::string name, bool creates) {
  CO_TRY(const auto checks, co_await uplinks.check(std::move(name), creates));
  Json all = Json::array();
  for (const Uplinks::TableCheck& check : checks)
    all.push_back({{"table", check.table.name()},
                   {"to_table", check.table.name_there()},
                   {"result", kFindings[static_cast<size_t>(check.finding)]},
                   {"detail", check.detail},
                   {"added_columns", check.added_columns},
                   {"notes", check.notes},
                   {"has_rows", check.has_rows}});
  co_return all;
}

Task<Result<uint64_t>> lost_rows_of(Uplinks& uplinks, std::string name) {
  CO_TRY(const auto lines, co_await uplinks.ring_report());
  for (const Uplinks::Line& line : lines)
    if (line.settings->name == name) co_return line.report.losses.rows;
  co_return uint64_t{0};
}

// Adds the tables that the change leaves out to `more`, with the number of their rows that were still waiting.
Task<Status> change_settings(Uplinks& uplinks, std::string name, const Json& json, Json& more) {
  uint64_t lost_before = 0;
  if (json.contains("tables")) {
    CO_TRY(lost_before, co_await lost_rows_of(uplinks, name));
  }
  std::vector<std::string> omitted;
  const Uplinks::Edit edit = [&](UplinkSettings& settings) -> Status {
    const std::vector<UplinkTable> before = settings.tables;
    TRY_STATUS(read_settings(json, settings));
    if (const std::string_view user = settings.user; json.contains("site") && user.starts_with(kSiteLoginPrefix) &&
                                                     user.substr(kSiteLoginPrefix.size()) != settings.site)
      return fail(Errc::invalid,
                  "the hub accepts only the site name of the invitation: to change it, run `ringlet hub leave` and "
                  "join with a new token");
    omitted.clear();  // the edit runs again after a conflict
    for (const UplinkTable& table : before)
      if (!forwarding_of(settings, table.name())) omitted.push_back(table.name());
    return {};
  };
  CO_TRY_STATUS(co_await uplinks.change(name, edit));
  if (omitted.empty()) co_return Status{};
  CO_TRY(const uint64_t lost, co_await lost_rows_of(uplinks, name));
  more["omitted_tables"] = omitted;
  more["omitted_rows"] = lost - std::min(lost, lost_before);
  co_return Status{};
}

Task<Result<std::string>> change_uplink(const JsonBody& json, Node& node) {
  const std::string name = string_of(json, "name");
  const auto paused = flag_of(json, "paused");
  const auto check_certificate = [&json] { return check_client_certificate(json); };
  if (json.contains("certificate") || json.contains("key"))
    CO_TRY_STATUS(co_await run_on(node.env().asked, check_certificate));

  Uplinks& uplinks = node.service<Uplinks>();
  Json more = Json::object();
  bool checks = false;
  if (paused) {
    CO_TRY_STATUS(co_await uplinks.pause(name, *paused));
  } else if (is_set(json, "copy")) {
    CO_TRY_STATUS(co_await uplinks.copy(name));
  } else if (is_set(json, "change")) {
    CO_TRY_STATUS(co_await change_settings(uplinks, name, json, more));
    checks = true;
  } else if (is_set(json, "check")) {
    checks = true;
  } else if (is_set(json, "skip")) {
    CO_TRY_STATUS(co_await uplinks.skip(name));
  } else if (is_set(json, "noted")) {
    CO_TRY_STATUS(co_await uplinks.forget_losses(name));
  } else {
    UplinkSettings settings{.name = name};
    CO_TRY_STATUS(read_settings(json, settings));
    CO_TRY(const Uplinks::Added added, co_await uplinks.add(std::move(settings)));
    more["existed"] = added != Uplinks::Added::created;
    more["settings_differ"] = added == Uplinks::Added::exists_with_other_settings;
    checks = true;
  }
  if (checks) {
    CO_TRY(Json found, co_await check_target(uplinks, name, is_set(json, "create_tables")));
    more["checks"] = std::move(found);
  }
  co_return co_await list_uplinks(node, std::move(more));
}

Task<Result<std::string>> remove_uplink(const JsonBody& json, Node& node) {
  std::string name = string_of(json, "name");
  if (name == fleet::kHubUplink && node.service<fleet::HubClient>().is_joined())
    co_return fail(Errc::invalid,
                   "the uplink hub holds this site's login: `ringlet uplink pause hub` stops sending, and `ringlet hub "
                   "leave` removes it, after which the site needs a new token");
  CO_TRY_STATUS(co_await node.service<Uplinks>().remove(std::move(name)));
  co_return co_await list_uplinks(node);
}

Task<Result<std::string>> show_refused(std::string name, Node& node) {
  CO_TRY(const Bytes rows, co_await node.service<Uplinks>().refused(std::move(name)));
  co_return dump(Json{{"refused", rows}});
}

Task<Response> answered(Task<Result<std::string>> work) { co_return answer(co_await work); }

RouteSpec uplink_post_spec() {
  return RouteSpec("POST", "/api/v1/uplinks", Need::administrator,
                   "Creates an uplink and checks its target; repeating that succeeds. With `paused`, `copy`, `change`, "
                   "`check`, `skip` or `noted`, acts on an existing one instead; only the first of these applies.")
      .field("name", field::string.required(), "Name of the uplink.")
      .field("to", field::object(kTargetShape).list_or_single().used(kSetsUp),
             "Nodes of the target, each with `host` and `port` (default: 9042).")
      .field("url", field::string.used(kSetsUp), "HTTP or HTTPS URL to post to, in place of `to`.")
      .field("format", field::string.one_of("cql|line-protocol|json").used(kSetsUp),
             "`cql`, `line-protocol` or `json`. A URL needs one of the last two.")
      .field("authorization", field::string.used(kSetsUp),
             "Value of the `Authorization` header for a URL. An empty one removes the login.")
      .field("accept_any_2xx", field::boolean.used(kSetsUp),
             "Count every 2xx response of the URL as a confirmation, even a web page.")
      .field("omit_text", field::boolean.used(kSetsUp), "Leave text that is not a number out of line protocol.")
      .field("tables", field::object(kForwardedShape).list_or_single().used(kSetsUp),
             "Each with `keyspace` and `table`, and optionally `to_keyspace`, `to_table`, `columns` and `where`. "
             "The table `*` means all present and future ones.")
      .field("user", field::string.used(kSetsUp), "Role for the target.")
      .field("password", field::string.used(kSetsUp), "Its password.")
      .field("tls", field::boolean.used(kSetsUp), "Use TLS.")
      .field("authority", field::string.used(kSetsUp), "CA certificate to trust, in PEM. Implies `tls`.")
      .field("certificate", field::string, "Client certificate, in PEM. Implies `tls`.")
      .field("key", field::string, "Its private key, in PEM.")
      .field("consistency", field::string.used(kSetsUp),
             "Consistency level of the writes to the target. Default: `LOCAL_QUORUM`.")
      .field("columns", field::string.list_or_single().used(kSetsUp), "Replaces `columns` of every table.")
      .field("where", field::string.used(kSetsUp), "Replaces `where` of every table.")
      .field("create_tables", field::boolean,
             "When the target is checked, create the tables and columns that it lacks. A new or changed uplink "
             "stores this as `adds_columns`, and adds later columns too.")
      .field("append_only", field::boolean.used(kSetsUp),
             "Nobody deletes these rows, so `keep_seconds` does not apply.")
      .field("keep_bytes", field::integer.used(kSetsUp),
             "Size limit of each node's backlog. Default: 1 GiB, or a quarter of the disk if that is less.")
      .field("keep_seconds", field::integer.used(kSetsUp), "Age limit of the backlog. Default: 10 days.")
      .field("bytes_per_second", field::integer.used(kSetsUp), "Limit on the send rate. Default: 0, no limit.")
      .field("every_seconds", field::integer.used(kSetsUp),
             "Collect rows and send them at this interval. Default: 0, at once.")
      .field("gather_seconds", field::integer.between(0, kUplinkGatherSecondsMax).used(kSetsUp),
             "Gather steady traffic for this long. Default: 1 for a URL, otherwise 0.")
      .field("bytes_per_month", field::integer.used(kSetsUp),
             "Limit on the ring's traffic with the target. Default: 0, no limit.")
      .field("site", field::string.used(kSetsUp), "Value of a column `site` that leads the target's partition keys.")
      .field("paused", field::boolean, "Pause or resume the uplink.")
      .field("copy", field::boolean, "Also send the rows that are already stored.")
      .field("change", field::boolean, "Change the settings that the request contains, and keep the backlog.")
      .field("check", field::boolean, "Connect to the target and compare its tables.")
      .field("skip", field::boolean, "Set aside the rows that keep failing, as rejected.")
      .field("noted", field::boolean, "Clear the record of rejected and lost rows.")
      .example(
          R"({"name": "cloud", "to": [{"host": "db.example.com"}], "tables": [{"keyspace": "plant", "table": "readings"}]})")
      .responds(field::object(kUplinksShape))
      .returns(
          "The same as GET. After a check, `checks` has each table's `result` (`ok`, `created`, `missing`, "
          "`different`, `denied` or `unreachable`), `detail`, `notes`, `added_columns` and `has_rows`. A request to "
          "create an uplink adds "
          "`existed` and `settings_differ`. A change that leaves out tables adds `omitted_tables`, and "
          "`omitted_rows`: their waiting rows, which now count as lost.");
}

// --- in a setup file --------------------------------------------------------------------------------------------------

bool is_sites_uplink(const UplinkSettings& settings) {
  return settings.name == fleet::kHubUplink && settings.user.starts_with(kSiteLoginPrefix);
}

Json list_uplink_setups(const CatalogState& state) {
  Json all = Json::array();
  for (const auto& [name, bytes] : entries_under(*state.entries, kUplinkEntryPrefix)) {
    const Result<UplinkSettings> settings = decode_uplink_entry(bytes);
    if (!settings || is_sites_uplink(*settings)) continue;
    Json one = uplink_settings_json(*settings);
    one["id"] = settings->id;
    one["create_tables"] = settings->adds_columns;
    if (!settings->has_default_keep_bytes()) one["keep_bytes"] = settings->keep_bytes;
    for (const auto& [member, text] : kUplinkTexts) one[member] = (*settings).*text;
    one["url"] = settings->url;
    one["authorization"] = settings->authorization;
    for (const char* member : {"accept_any_2xx", "omit_text"})
      if (one[member] == false) one.erase(member);  // a site of an earlier release would reject it
    if (!settings->url.empty())
      for (const char* member : {"to", "tls", "consistency", "create_tables"}) one.erase(member);
    all.push_back(std::move(one));
  }
  return all;
}

Status put_uplink_setup(setup::Draft& draft, const Json& body) {
  UplinkSettings settings{.name = string_of(body, "name")}, former;
  const CatalogEntries existing = entries_under(draft.entries(), kUplinkEntryPrefix);
  if (const auto found = existing.find(settings.name); found != existing.end()) {
    TRY(former, decode_uplink_entry(found->second));
  } else if (existing.size() >= kUplinksMax) {
    return invalid("there can be at most " + std::to_string(kUplinksMax) + " uplinks: remove one first");
  }
  if (is_sites_uplink(former)) return invalid("the uplink hub holds this site's login: choose another name");
  TRY_STATUS(check_client_certificate(body));
  TRY_STATUS(read_settings(body, settings));
  TRY_STATUS(check_same_protocol(former, settings));
  for (UplinkTable& table : settings.tables)
    for (const UplinkTable& known : former.tables)
      if (known.name() == table.name() && known.route.where == table.route.where)
        table.route.key_names = known.route.key_names;
  TRY_STATUS(prepare_uplink(settings, draft.schema(), draft.format(), former.tables));
  settings.id = former.id != 0 ? former.id : draft.new_id();
  settings.paused = former.paused;
  settings.copies = former.copies;
  return draft.change(SetEntry{std::string(kUplinkEntryPrefix) + settings.name, encode_uplink_entry(settings)});
}

Status remove_uplink_setup(setup::Draft& draft, const Json& listed) {
  return draft.change(SetEntry{std::string(kUplinkEntryPrefix) + string_of(listed, "name"), std::nullopt});
}

bool discards_uplink_rows(const Json& listed, const Json& changed) {
  UplinkSettings before, after;
  if (changed.is_null() || !read_settings(listed, before) || !read_settings(changed, after)) return true;
  const auto is_narrowed = [&](const UplinkTable& table) {
    const auto was = forwarding_of(before, table.name()), is = forwarding_of(after, table.name());
    if (!was || !is) return was.has_value();
    const auto is_left_out = [&](const std::string& name) { return std::ranges::count(is->route.columns, name) == 0; };
    return (!is->route.where.empty() && is->route.where != was->route.where) ||
           (!is->route.columns.empty() &&
            (was->route.columns.empty() || std::ranges::any_of(was->route.columns, is_left_out)));
  };
  // The default size limit also depends on the disk.
  return (after.omits_text && !before.omits_text) || after.keep_bytes < before.keep_bytes ||
         (after.has_default_keep_bytes() && !before.has_default_keep_bytes()) ||
         (!after.is_append_only && (before.is_append_only || after.keep_seconds < before.keep_seconds)) ||
         std::ranges::any_of(before.tables, is_narrowed) || std::ranges::any_of(after.tables, is_narrowed);
}

Task<Status> create_uplink_tables(Node& node, const Json& body) {
  if (!is_set(body, "create_tables")) co_return Status{};
  CO_TRY(const auto checks, co_await node.service<Uplinks>().check(string_of(body, "name"), true));
  for (const Uplinks::TableCheck& check : checks)
    if (check.finding > Uplinks::TableCheck::Finding::created) co_return fail(Errc::unavailable, check.detail);
  co_return Status{};
}

}  // namespace

SetupKind uplink_kind() {
  return {.section = "uplink",
          .path = "/api/v1/uplinks",
          .prefix = kUplinkEntryPrefix,
          .fields = uplink_post_spec().fields,
          .key = {"name"},
          .actions = {"paused", "copy", "change", "check", "skip", "noted"},
          .secrets = {"password", "key", "authorization"},
          .sensitive = {"url", "site"},
          .addresses = {"to", "url", "tls", "authority"},
          .list = list_uplink_setups,
          .put = put_uplink_setup,
          .remove = remove_uplink_setup,
          .discards = discards_uplink_rows,
          .follow_up = create_uplink_tables};
}

void add_uplink_requests(Routes& routes, Node& node) {
  routes.add_for_caller(
      RouteSpec("GET", "/api/v1/uplinks", Need::login,
                "Lists the uplinks. Passwords, keys and the paths of URLs are not shown.")
          .responds(field::object(kUplinksShape))
          .returns("`in_ring` and `uplinks`, each with its settings, `scope` (`ring` or `node`), `state` (`up to "
                   "date`, `sending`, `collecting`, `waiting` or `paused`), `waiting_rows`, `waiting_bytes`, "
                   "`failing_rows`, `rows_may_be_invalid`, "
                   "`sent_rows`, `sent_bytes`, `refused_rows`, `lost_rows`, `expired_rows`, `month_bytes`, "
                   "`unsent_deletions`, `over_budget`, `missing_columns` (each "
                   "with `to_table`, `columns` and `statement`) and, after an error, "
                   "`trouble`. In a ring these are totals, and `nodes` has each node's own."),
      [&node](const Request&, const Identity& who) {
        // A partition key is data, which not every role may read.
        const SchemaRef schema = node.catalog().schema();
        const bool shows_keys = !node.logins().wanted(*schema) || is_superuser(*schema, who.role);
        return answered(list_uplinks(node, Json::object(), shows_keys));
      });
  routes.add(uplink_post_spec(), [&node](const Call& call) { return answered(change_uplink(call.body, node)); });
  routes.add(RouteSpec("DELETE", "/api/v1/uplinks", Need::administrator, "Removes an uplink and its backlog.")
                 .field("name", field::string.required(), "Name of the uplink.")
                 .example(R"({"name": "cloud"})")
                 .responds(field::object(kUplinksShape))
                 .returns("The same as GET."),
             [&node](const Call& call) { return answered(remove_uplink(call.body, node)); });
  routes.add(RouteSpec("GET", "/api/v1/uplinks/refused", Need::administrator,
                       "Returns the rows that the target rejected or keeps failing.")
                 .parameter("name", field::string.required(), "Name of the uplink.")
                 .returns("`refused`: the rows in the uplink's format, in one string."),
             [&node](const Call& call) { return answered(show_refused(string_of(call.query, "name"), node)); });
}

}  // namespace ringlet::http
