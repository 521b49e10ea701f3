// One request changes one thing: paused, copy, change, check, skip, noted, whichever comes first in this order; without any of them it makes an uplink.
#include "net/admin/uplink_requests.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/catalog/logins/logins.h"
#include "core/catalog/logins/site_logins.h"
#include "core/env/run_on.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/uplink/uplinks.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/rules/put.h"
#include "net/admin/rules/uplink.h"
#include "net/transport/tls_context.h"

namespace ringlet::http {

template <class Archive>
void serialize(Archive& archive, MissingColumns& missing) {
  archive(shown("to_table", missing.table), shown("columns", missing.columns), shown("statement", missing.statement));
}

template <class Archive>
void serialize(Archive& archive, Uplinks::TableCheck& check) {
  constexpr const char* kFindings[] = {"ok", "created", "missing", "different", "unreachable", "denied"};
  archive(shown("table", check.table.name()), shown("to_table", check.table.name_there()),
          shown("result", kFindings[static_cast<size_t>(check.finding)]), shown("detail", check.detail),
          shown("added_columns", check.added_columns), shown("notes", check.notes), shown("has_rows", check.has_rows));
}

namespace {

std::string uplink_trouble(const UplinkReport& report) {
  return report.trouble.empty() ? report.stall(false) : report.trouble_with_row();
}

// `responds` is set for one node's counts, which it lacks if it did not respond.
template <class Archive>
void show_uplink_counts(Archive& archive, const UplinkReport& report, const std::string& trouble,
                        std::optional<bool> responds) {
  const auto count = [responds](std::string_view name, auto value) {
    auto member = shown(name, std::move(value));
    return responds ? std::move(member).only_if(*responds) : std::move(member);
  };
  const auto time = [](std::string_view name, Timestamp at, bool has_one) {
    return shown(name, at.raw / 1000).only_if(has_one);
  };
  archive(count("waiting_rows", report.waiting_rows), count("waiting_bytes", report.waiting_bytes),
          count("waiting_files", report.waiting_files), count("failing_rows", report.failing_rows),
          count("rows_may_be_invalid", report.has_suspect_rows), count("sent_rows", report.sent_rows),
          count("sent_bytes", report.sent_bytes), count("refused_rows", report.refused_rows),
          count("lost_rows", report.losses.rows), count("expired_rows", report.expired_rows),
          count("unsent_deletions", report.unsent_deletions), count("month_bytes", report.month_bytes),
          count("over_budget", report.is_over_budget),
          time("waiting_since_ms", report.oldest, report.oldest.raw != INT64_MAX),
          time("lost_from_ms", report.losses.first, report.losses.rows > 0),
          time("lost_to_ms", report.losses.last, report.losses.rows > 0),
          shown("trouble", trouble).only_if(!trouble.empty()),
          time("trouble_since_ms", report.trouble_since, report.trouble_since.raw != INT64_MAX));
}

}  // namespace

template <class Archive>
void serialize(Archive& archive, Uplinks::NodeLine& node) {
  archive(shown("address", node.address), shown("responds", node.report.has_value()));
  show_uplink_counts(archive, node.report.value_or(UplinkReport{}), node.report ? uplink_trouble(*node.report) : "",
                     node.report.has_value());
}

template <class Archive>
void serialize(Archive& archive, Uplinks::Line& line) {
  UplinkSettings settings = line.settings ? *line.settings : UplinkSettings{};
  const UplinkReport& report = line.report;
  // Waiting is no stall while the uplink is paused.
  std::string trouble = settings.paused && report.trouble.empty() ? "" : uplink_trouble(report);
  for (const MissingColumns& missing : report.missing_columns)
    trouble += (trouble.empty() ? "" : "; ") + missing.advice;
  archive(settings, shown("state", line.settings ? line.state() : ""), shown("keep_bytes", report.keep_bytes),
          shown("missing_columns", report.missing_columns).shape("MissingColumns"),
          shown("nodes", line.nodes).shape("UplinkNode").only_if(!line.nodes.empty()));
  show_uplink_counts(archive, report, trouble, std::nullopt);
}

namespace {

using Json = JsonBody;

struct UplinksListing {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(shown("existed", added != Uplinks::Added::created).only_if(added.has_value()),
            shown("settings_differ", added == Uplinks::Added::exists_with_other_settings).only_if(added.has_value()),
            shown("omitted_tables", omitted_tables).only_if(!omitted_tables.empty()),
            shown("omitted_rows", omitted_rows).only_if(!omitted_tables.empty()),
            shown("notes", notes).only_if(!notes.empty()),
            shown("checks", checks).shape("UplinkCheck").only_if(is_checked), shown("uplinks", lines).shape("Uplink"),
            shown("in_ring", is_in_ring));
  }
  std::optional<Uplinks::Added> added;
  std::vector<std::string> omitted_tables, notes;
  uint64_t omitted_rows = 0;
  std::vector<Uplinks::TableCheck> checks;
  std::vector<Uplinks::Line> lines;
  bool is_checked = false, is_in_ring = false;
};

bool has_settings(const Json& body) {
  if (body.contains("paused") || is_set(body, "copy")) return false;
  return is_set(body, "change") || (!is_set(body, "check") && !is_set(body, "skip") && !is_set(body, "noted"));
}
constexpr BodyCondition kSetsUp{"to create or change an uplink", has_settings};

void hide_partition_keys(Uplinks::Line& line) {
  line.report.failing_row.clear();
  for (Uplinks::NodeLine& node : line.nodes)
    if (node.report) node.report->failing_row.clear();
}

Task<Result<std::string>> list_uplinks(Node& node, UplinksListing listing = {}, bool shows_keys = true) {
  CO_TRY(listing.lines, co_await node.service<Uplinks>().ring_report());
  if (!shows_keys)
    for (Uplinks::Line& line : listing.lines) hide_partition_keys(line);
  listing.is_in_ring = !node.is_alone();
  co_return dump(json_of(listing));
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

Task<Result<uint64_t>> lost_rows_of(Uplinks& uplinks, std::string name) {
  CO_TRY(const auto lines, co_await uplinks.ring_report());
  for (const Uplinks::Line& line : lines)
    if (line.settings->name == name) co_return line.report.losses.rows;
  co_return uint64_t{0};
}

// Adds the tables that the change leaves out to `more`, with the number of their rows that were still waiting.
Task<Status> change_settings(Uplinks& uplinks, std::string name, const Json& json, UplinksListing& more) {
  uint64_t lost_before = 0;
  if (json.contains("tables")) {
    CO_TRY(lost_before, co_await lost_rows_of(uplinks, name));
  }
  std::vector<std::string>& omitted = more.omitted_tables;
  const Uplinks::Edit edit = [&](UplinkSettings& settings) -> Status {
    const std::vector<UplinkTable> before = settings.tables;
    more.notes.clear();  // the edit runs again after a conflict
    TRY(settings, put_uplink(json, settings, &more.notes));
    if (const std::string_view user = settings.user; json.contains("site") && user.starts_with(kSiteLoginPrefix) &&
                                                     user.substr(kSiteLoginPrefix.size()) != settings.site)
      return fail(Errc::invalid,
                  "the hub accepts only the site name of the invitation: to change it, run `ringlet hub leave` and "
                  "join with a new token");
    omitted.clear();
    for (const UplinkTable& table : before)
      if (!forwarding_of(settings, table.name())) omitted.push_back(table.name());
    return {};
  };
  CO_TRY_STATUS(co_await uplinks.change(name, edit));
  if (omitted.empty()) co_return Status{};
  CO_TRY(const uint64_t lost, co_await lost_rows_of(uplinks, name));
  more.omitted_rows = lost - std::min(lost, lost_before);
  co_return Status{};
}

Task<Result<std::string>> change_uplink(const JsonBody& json, Node& node) {
  const std::string name = string_of(json, "name");
  const auto paused = flag_of(json, "paused");
  const auto check_certificate = [&json] { return check_client_certificate(json); };
  if (json.contains("certificate") || json.contains("key"))
    CO_TRY_STATUS(co_await run_on(node.env().asked, check_certificate));

  Uplinks& uplinks = node.service<Uplinks>();
  UplinksListing more;
  if (paused) {
    CO_TRY_STATUS(co_await uplinks.pause(name, *paused));
  } else if (is_set(json, "copy")) {
    CO_TRY_STATUS(co_await uplinks.copy(name));
  } else if (is_set(json, "change")) {
    CO_TRY_STATUS(co_await change_settings(uplinks, name, json, more));
    more.is_checked = true;
  } else if (is_set(json, "check")) {
    more.is_checked = true;
  } else if (is_set(json, "skip")) {
    CO_TRY_STATUS(co_await uplinks.skip(name));
  } else if (is_set(json, "noted")) {
    CO_TRY_STATUS(co_await uplinks.forget_losses(name));
  } else {
    CO_TRY(UplinkSettings settings, put_uplink(json));
    CO_TRY(more.added, co_await uplinks.add(std::move(settings)));
    more.is_checked = true;
  }
  if (more.is_checked) {
    CO_TRY(more.checks, co_await uplinks.check(name, is_set(json, "create_tables")));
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

// --- in a setup file --------------------------------------------------------------------------------------------------

bool is_sites_uplink(const UplinkSettings& settings) {
  return settings.name == fleet::kHubUplink && settings.user.starts_with(kSiteLoginPrefix);
}

Json list_uplink_setups(const CatalogState& state) {
  std::vector<UplinkSettings> all;
  for (const auto& [name, bytes] : entries_under(*state.entries, kUplinkEntryPrefix))
    if (const Result<UplinkSettings> settings = decode_uplink_entry(bytes); settings && !is_sites_uplink(*settings))
      all.push_back(*settings);
  return stored_json(all);
}

Status put_uplink_setup(setup::Draft& draft, const Json& body) {
  UplinkSettings former;
  const CatalogEntries existing = entries_under(draft.entries(), kUplinkEntryPrefix);
  if (const auto found = existing.find(string_of(body, "name")); found != existing.end()) {
    TRY(former, decode_uplink_entry(found->second));
  } else if (existing.size() >= kUplinksMax) {
    return invalid("there can be at most " + std::to_string(kUplinksMax) + " uplinks: remove one first");
  }
  if (is_sites_uplink(former)) return invalid("the uplink hub holds this site's login: choose another name");
  TRY_STATUS(check_client_certificate(body));
  TRY(UplinkSettings settings, put_uplink(body));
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
  if (changed.is_null()) return true;
  UplinkSettings before, after;
  read_into(before, listed);
  read_into(after, changed);
  before.is_keep_bytes_explicit = listed.contains("keep_bytes");
  after.is_keep_bytes_explicit = changed.contains("keep_bytes");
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
  SetupKind kind = declared_kind<UplinkSettings>(
      {.section = "uplink",
       .noun = "the uplink",
       .path = "/api/v1/uplinks",
       .prefix = kUplinkEntryPrefix,
       .example =
           R"({"name": "cloud", "to": [{"host": "db.example.com"}], "tables": [{"keyspace": "plant", "table": "readings"}]})",
       .key_example = R"({"name": "cloud"})",
       .listing = object_type<UplinksListing>("Uplinks"),
       .repeat = SetupKind::Repeat::is_ignored,
       .list = list_uplink_setups,
       .put = put_uplink_setup,
       .remove = remove_uplink_setup,
       .discards = discards_uplink_rows,
       .follow_up = create_uplink_tables});
  // The route also acts on an uplink, and then ignores a setting of the wrong type, except for these three.
  for (Field& one : kind.fields)
    if (!one.type.is(FieldType::kKey) && !one.type.is(FieldType::kAction) && one.name != "certificate" &&
        one.name != "key" && one.name != "create_tables")
      one.type = one.type.used(kSetsUp);
  return kind;
}

void add_uplink_requests(Routes& routes, Node& node) {
  const SetupKind kind = uplink_kind();
  routes.add_for_caller(
      RouteSpec("GET", "/api/v1/uplinks", Need::login,
                "Lists the uplinks. Passwords, keys and the paths of URLs are not shown.")
          .responds(kind.listing)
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
        return answered(list_uplinks(node, {}, shows_keys));
      });
  routes.add(
      kind.add_route(
              "With `paused`, `copy`, `change`, `check`, `skip` or `noted`, acts on an uplink; only the first of these "
              "applies. Otherwise creates an uplink and checks its target.")
          .returns(
              "The same as GET. After a check, `checks` has each table's `result` (`ok`, `created`, `missing`, "
              "`different`, `denied` or `unreachable`, which includes a rejected login), `detail`, `notes`, "
              "`added_columns` and `has_rows`. A request "
              "to "
              "create an uplink adds `existed` and `settings_differ`. A change that leaves out tables adds "
              "`omitted_tables`, and `omitted_rows`: their waiting rows, which now count as lost. `notes` says if the "
              "stored password goes to a new node."),
      [&node](const Call& call) { return answered(change_uplink(call.body, node)); });
  routes.add(kind.remove_route("Removes an uplink and its backlog."),
             [&node](const Call& call) { return answered(remove_uplink(call.body, node)); });
  routes.add(RouteSpec("GET", "/api/v1/uplinks/refused", Need::administrator,
                       "Returns the rows that the target rejected or keeps failing.")
                 .parameter("name", field::string.required(), "Name of the uplink.")
                 .returns("`refused`: the rows in the uplink's format, in one string."),
             [&node](const Call& call) { return answered(show_refused(string_of(call.query, "name"), node)); });
}

}  // namespace ringlet::http
