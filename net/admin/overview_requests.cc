// A change responds with the list that it has changed.
#include "net/admin/overview_requests.h"

#include <string>
#include <utility>

#include "core/base/json.h"
#include "core/catalog/catalog_retry.h"
#include "core/features/overview/board.h"
#include "core/features/overview/display_links.h"
#include "core/node/node.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/overview_json.h"
#include "net/admin/setup/setup_kind.h"

namespace ringlet::http {
namespace {

constexpr const char *kTilesPath = "/api/v1/overview/tiles", *kDisplayLinksPath = "/api/v1/overview/links";

constexpr Field kDisplayLinkMembers[] = {{"name", field::string.required()}, {"created_ms", field::number.required()}};
constexpr Shape kDisplayLinkShape{"DisplayLink", kDisplayLinkMembers};
constexpr Field kDisplayLinksMembers[] = {{"links", field::object(kDisplayLinkShape).list().required()},
                                          {"token", field::string}};
constexpr Shape kDisplayLinksShape{"DisplayLinks", kDisplayLinksMembers};

using OverviewHandler = Task<Response> (*)(Node&, const Call&, RoleId);

Task<Response> show_overview(Node& node, const Call& /*call*/, RoleId role) {
  auto& board = node.service<overview::Board>();
  co_await board.refresh();
  co_return Response{.body = overview_json(board.view(role), node.env().clock.wall().raw / 1000)};
}

Task<Response> show_display(Node& node, const Call& call, RoleId /*role*/) {
  if (!overview::opens_display(*node.catalog().entries(), string_of(call.body, "token")))
    co_return refuse(403, "this display link is unknown or revoked: ask an administrator for a new one");
  co_return co_await show_overview(node, call, kNodeItself);
}

Result<SetEntry> plan_tile_change(const Call& call, const CatalogEntries& entries, FormatVersion active) {
  const std::string name = string_of(call.body, "name");
  if (call.spec.method == "DELETE") return overview::plan_tile_removal(entries, name);
  const bool changes = is_set(call.body, "change");
  TRY(overview::Tile former, changes ? overview::find_tile(entries, name) : overview::Tile{});
  TRY(overview::Tile tile, read_tile_settings(call.body, std::move(former)));
  return overview::plan_tile(entries, active, std::move(tile), changes || is_set(call.body, "replace"));
}

Task<Response> act_on_tiles(Node& node, const Call& call, RoleId role) {
  Catalog& catalog = node.catalog();
  EntryPlan plan = [&](const Schema&, const CatalogEntries& entries) {
    return plan_tile_change(call, entries, catalog.format());
  };
  if (call.spec.method != "GET")
    if (const Status changed = co_await change_entry(catalog, "a tile", std::move(plan)); !changed)
      co_return refuse(changed.error());
  JsonBody json;
  JsonBody& tiles = json["tiles"] = JsonBody::array();
  for (const overview::Tile& tile : overview::tiles_in(*catalog.entries())) {
    if (!overview::may_see(*catalog.schema(), role, tile)) continue;
    const auto reads = overview::plan_reads(tile, *catalog.schema());
    tiles.emplace_back(tile_settings_json(tile))["error"] = reads ? "" : reads.error().detail;
  }
  co_return Response{.body = dump(json)};
}

Task<Response> act_on_display_links(Node& node, const Call& call, RoleId /*role*/) {
  Catalog& catalog = node.catalog();
  const bool creates = call.spec.method == "POST";
  const std::string secret = creates ? to_hex(node.env().rng.secret(overview::kLinkRandomBytes)) : "";
  EntryPlan plan = [&](const Schema&, const CatalogEntries& entries) {
    const std::string name = string_of(call.body, "name");
    if (!creates) return overview::plan_link_removal(entries, name);
    return overview::plan_link(entries, catalog.format(), name, overview::link_for(secret, node.env().clock.wall()));
  };
  if (call.spec.method != "GET")
    if (const Status changed = co_await change_entry(catalog, "a display link", std::move(plan)); !changed)
      co_return refuse(changed.error());
  JsonBody json;
  json["links"] = JsonBody::array();
  for (const auto& [name, link] : overview::links_in(*catalog.entries())) {
    JsonBody& one = json["links"].emplace_back();
    one["name"] = name;
    one["created_ms"] = link.created.raw / 1000;
  }
  if (creates) json["token"] = secret;
  co_return Response{.body = dump(json)};
}

Task<Response> on_node_with_overview(OverviewHandler handler, Node& node, const Call& call, RoleId role) {
  if (node.find_service<overview::Board>() == nullptr)
    co_return refuse(409, "this node has no Overview: open that of a data node");
  co_return co_await handler(node, call, role);
}

RouteSpec overview_change_spec(std::string_view method, std::string_view path, std::string_view help) {
  return RouteSpec(method, path, Need::administrator, help)
      .field("name", field::string.required(), "Up to 64 letters, digits, underscores, hyphens and dots.")
      .strict()
      .example(path == kTilesPath ? R"({"name": "boiler"})" : R"({"name": "hall"})")
      .responds(field::object(path == kTilesPath ? kTilesShape : kDisplayLinksShape))
      .returns("The same as GET.");
}

RouteSpec new_tile_spec() {
  return overview_change_spec("POST", kTilesPath, "Adds a tile. Its table need not exist yet.")
      .field("label", field::string, "Default: the name.")
      .field("unit", field::string, "Shown after the value.")
      .field("position", field::integer.between(1, overview::kPositionMax), "Lower ones come first. Default: the end.")
      .field("kind", field::string.one_of("value|chart"), "`value` (the default) or `chart`.")
      .field("keyspace", field::string, "Required except with `change`.")
      .field("table", field::string, "Required except with `change`.")
      .field("columns", field::string.list(), "The fields to show. A value and a chart of groups have one.")
      .field("series", field::object(kTileSeriesShape).list(),
             "Each has a `key` with the text of its key columns. A value has one, and a chart of groups none.")
      .field("range_seconds", field::integer.between(1, overview::kRangeSecondsMax), "Of a chart. Default: a day.")
      .field(
          "aggregate", field::string.one_of(overview::kAggregates),
          "`avg` (the default), `min`, `max`, `sum`, `count`, `last`, `median`, `percentile` (the 95th) or `increase`.")
      .field("window_seconds", field::integer.between(0, overview::kRangeSecondsMax), "Default: 0, which is automatic.")
      .field("time_zone", field::string, "The zone of the windows. Default: `UTC`.")
      .field("group_by", field::string,
             "A chart without `series` has a line for each value of this column. Default: one line.")
      .field("groups", field::string.list(), "The values to show. Default: the first eight.")
      .field("change", field::boolean, "Change only the given settings of an existing tile.")
      .field("replace", field::boolean, "Replace a tile of this name.")
      .example(R"({"name": "boiler", "keyspace": "plant", "table": "readings", "columns": ["value"], )"
               R"("series": [{"key": {"sensor": "boiler-1"}}]})");
}

JsonBody list_tile_settings(const CatalogState& state) {
  JsonBody all = JsonBody::array();
  for (const overview::Tile& tile : overview::tiles_in(*state.entries)) all.push_back(tile_settings_json(tile));
  return all;
}

Status put_tile(setup::Draft& draft, const JsonBody& body) {
  TRY(overview::Tile tile, read_tile_settings(body, {}));
  return draft.set(overview::plan_tile(draft.entries(), draft.format(), std::move(tile), true));
}

Status remove_tile(setup::Draft& draft, const JsonBody& listed) {
  return draft.set(overview::plan_tile_removal(draft.entries(), string_of(listed, "name")));
}

}  // namespace

SetupKind overview_kind() {
  return {.section = "tile",
          .path = kTilesPath,
          .prefix = overview::tile_entries().prefix,
          .fields = new_tile_spec().fields,
          .key = {"name"},
          .actions = {"change", "replace"},
          .list = list_tile_settings,
          .put = put_tile,
          .remove = remove_tile};
}

void add_overview_requests(Routes& routes, Node& node) {
  const auto add = [&](OverviewHandler handler, const RouteSpec& spec) {
    routes.add_for_caller(spec, [&node, handler](const Call& call, const Identity& who) {
      return on_node_with_overview(handler, node, call, who.role);
    });
  };
  add(act_on_tiles, RouteSpec("GET", kTilesPath, Need::login, "Lists the tiles of the tables that the caller may read.")
                        .responds(field::object(kTilesShape))
                        .returns("`tiles` in the order of the page, each with its settings, and an `error` if it does "
                                 "not fit the schema."));
  add(act_on_tiles, new_tile_spec());
  add(show_overview,
      RouteSpec("GET", "/api/v1/overview", Need::login,
                "Returns what the [Overview](console.md#show-the-plant-on-one-page) shows to the caller.")
          .responds(field::object(kOverviewShape))
          .returns(
              "`now_ms` and `tiles`, each with `name`, `label`, `unit`, `read_ms` (null until it has been read), "
              "`error`, "
              "`warnings`, `alarms`, perhaps `chart`, and `lines`. A line has `series`, `column`, the `time_ms` and "
              "the "
              "`value` or `text` of its latest reading, `pace_ms` and `points`. A point is a list of a time, a value "
              "and perhaps a minimum and a maximum."));
  add(act_on_tiles, overview_change_spec("DELETE", kTilesPath, "Removes a tile."));
  add(act_on_display_links, RouteSpec("GET", kDisplayLinksPath, Need::administrator, "Lists the display links.")
                                .responds(field::object(kDisplayLinksShape))
                                .returns("`links`, each with `name` and `created_ms`."));
  add(act_on_display_links,
      overview_change_spec("POST", kDisplayLinksPath, "Creates a link that shows all tiles without a login.")
          .returns("The same as GET, and `token`, which cannot be shown again. The link is `/#/display/TOKEN`."));
  add(show_display, RouteSpec("POST", "/api/v1/overview/display", Need::nothing, "Returns what a display link shows.")
                        .field("token", field::string.required(), "The link's secret.")
                        .example(R"({"token": "TOKEN"})")
                        .responds(field::object(kOverviewShape))
                        .returns("The same as `GET /api/v1/overview`, or status 403 for an unknown or revoked link."));
  add(act_on_display_links, overview_change_spec("DELETE", kDisplayLinksPath, "Revokes a display link."));
}

}  // namespace ringlet::http
