// A change responds with the list that it has changed.
#include "net/admin/overview_requests.h"

#include <string>
#include <utility>

#include "core/base/json.h"
#include "core/catalog/catalog_retry.h"
#include "core/features/overview/board.h"
#include "core/features/overview/display_links.h"
#include "core/node/node.h"
#include "core/query/limit_warnings.h"
#include "core/replication/rules/node_info.h"
#include "net/admin/answers.h"
#include "net/admin/overview_json.h"
#include "net/admin/rules/put.h"
#include "net/admin/rules/tile.h"

namespace ringlet::http {
namespace {

constexpr const char *kTilesPath = "/api/v1/overview/tiles", *kDisplayLinksPath = "/api/v1/overview/links";

constexpr Field kDisplayLinkMembers[] = {{"name", field::string.required()},
                                         {"created_ms", field::number.required()},
                                         {"only", field::string.list().required()}};
constexpr Shape kDisplayLinkShape{"DisplayLink", kDisplayLinkMembers};
constexpr Field kDisplayLinksMembers[] = {{"links", field::object(kDisplayLinkShape).list().required()},
                                          {"token", field::string},
                                          {"warnings", field::string.list()}};
constexpr Shape kDisplayLinksShape{"DisplayLinks", kDisplayLinksMembers};

struct ListedTile {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(tile, shown("error", error));
  }
  overview::Tile tile;
  std::string error;
};

struct TilesListing {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(shown("tiles", tiles).shape("Tile"));
  }
  std::vector<ListedTile> tiles;
};

Status drop_chart_settings(JsonBody& /*body*/, const overview::Tile& /*former*/, overview::Tile& tile) {
  if (tile.is_chart) return {};
  overview::Tile kept{tile.name,     tile.label, tile.unit,    tile.position,
                      tile.keyspace, tile.table, tile.columns, tile.series};
  kept.is_total = tile.is_total;
  if (tile.is_total) {
    kept.group_by = tile.group_by;
    kept.groups = tile.groups;
  }
  tile = std::move(kept);
  return {};
}

constexpr Editing<overview::Tile> kTileEditing{
    .complete = drop_chart_settings, .unused_member = R"(is only for charts: omit it, or set "kind" to chart)"};

using OverviewHandler = Task<Response> (*)(Node&, const Call&, RoleId);

Task<Response> show_board(Node& node, RoleId role, TagLimit only) {
  auto& shared = node.service<overview::Board>();
  const auto limited = only.is_set() ? shared.limited_to(only) : std::shared_ptr<overview::Board>();
  if (!limited) co_return refuse(limited.error());
  overview::Board& board = only.is_set() ? **limited : shared;
  co_await board.refresh();
  co_return Response{.body = overview_json(board.view(role), node.env().clock.wall().raw / 1000)};
}

Task<Response> show_overview(Node& node, const Call& /*call*/, RoleId role) {
  return show_board(node, role, limit_of(*node.catalog().schema(), role));
}

Task<Response> show_display(Node& node, const Call& call, RoleId /*role*/) {
  const auto link = overview::link_of_secret(*node.catalog().entries(), string_of(call.body, "token"));
  if (!link) co_return refuse(403, "this display link is unknown or revoked: ask an administrator for a new one");
  co_return co_await show_board(node, kNodeItself, link->only);
}

Result<SetEntry> plan_tile_change(const Call& call, const CatalogEntries& entries, const EntryRoom& room) {
  const std::string name = string_of(call.body, "name");
  if (call.spec.method == "DELETE") return overview::plan_tile_removal(entries, name);
  const bool changes = is_set(call.body, "change");
  TRY(const overview::Tile former, changes ? overview::find_tile(entries, name) : overview::Tile{});
  TRY(overview::Tile tile, put(kTileEditing, call.body, former));
  return overview::plan_tile(entries, room.active, std::move(tile), changes || is_set(call.body, "replace"),
                             room.memory_bytes);
}

Task<Response> act_on_tiles(Node& node, const Call& call, RoleId role) {
  Catalog& catalog = node.catalog();
  EntryPlan plan = [&](const Schema&, const CatalogEntries& entries) {
    return plan_tile_change(call, entries, {catalog.format(), node.info().memory_bytes});
  };
  if (call.spec.method != "GET")
    if (const Status changed = co_await change_entry(catalog, "a tile", std::move(plan)); !changed)
      co_return refuse(changed.error());
  TilesListing listing;
  for (const overview::Tile& tile : overview::tiles_in(*catalog.entries())) {
    if (!overview::may_see(*catalog.schema(), role, tile)) continue;
    const auto reads = overview::plan_reads(tile, *catalog.schema());
    listing.tiles.push_back({reads ? reads->tile : tile, reads ? "" : reads.error().detail});
  }
  co_return Response{.body = dump(json_of(listing))};
}

Task<Response> act_on_display_links(Node& node, const Call& call, RoleId /*role*/) {
  Catalog& catalog = node.catalog();
  const bool creates = call.spec.method == "POST";
  const std::string secret = creates ? to_hex(node.env().rng.secret(overview::kLinkRandomBytes)) : "";
  EntryPlan plan = [&](const Schema&, const CatalogEntries& entries) -> Result<SetEntry> {
    const std::string name = string_of(call.body, "name");
    if (!creates) return overview::plan_link_removal(entries, name);
    overview::DisplayLink link = overview::link_for(secret, node.env().clock.wall());
    TRY(link.only, limit_of_pairs(strings_of(call.body, "only")));
    return overview::plan_link(entries, catalog.format(), name, link, node.info().memory_bytes);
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
    one["only"] = link.only.pairs();
  }
  if (creates) {
    json["token"] = secret;
    json["warnings"] =
        limit_warnings(*catalog.schema(), limit_of_pairs(strings_of(call.body, "only")).value_or(TagLimit{}));
  }
  co_return Response{.body = dump(json)};
}

Task<Response> on_node_with_overview(OverviewHandler handler, Node& node, const Call& call, RoleId role) {
  if (node.find_service<overview::Board>() == nullptr)
    co_return refuse(409, "this node has no Overview: open that of a data node");
  co_return co_await handler(node, call, role);
}

RouteSpec display_link_spec(std::string_view method, std::string_view help) {
  return RouteSpec(method, kDisplayLinksPath, Need::administrator, help)
      .field("name", field::string.required(), "Up to 64 letters, digits, underscores, hyphens and dots.")
      .strict()
      .example(R"({"name": "hall"})")
      .responds(field::object(kDisplayLinksShape))
      .returns("The same as GET.");
}

Status put_tile(setup::Draft& draft, const JsonBody& body) {
  TRY(overview::Tile tile, put(kTileEditing, body));
  return draft.set(
      overview::plan_tile(draft.entries(), draft.format(), std::move(tile), true, draft.room().memory_bytes));
}

Status remove_tile(setup::Draft& draft, const JsonBody& listed) {
  return draft.set(overview::plan_tile_removal(draft.entries(), string_of(listed, "name")));
}

}  // namespace

SetupKind overview_kind() {
  return declared_kind<overview::Tile>(
      {.section = "tile",
       .noun = "the tile",
       .path = kTilesPath,
       .prefix = overview::tile_entries().prefix,
       .example = R"({"name": "boiler", "keyspace": "plant", "table": "readings", "columns": ["value"], )"
                  R"("series": [{"key": {"sensor": "boiler-1"}}]})",
       .key_example = R"({"name": "boiler"})",
       .listing = object_type<TilesListing>("Tiles"),
       .list = [](const CatalogState& state) { return stored_json(overview::tiles_in(*state.entries)); },
       .put = put_tile,
       .remove = remove_tile});
}

void add_overview_requests(Routes& routes, Node& node) {
  const SetupKind kind = overview_kind();
  const auto add = [&](OverviewHandler handler, const RouteSpec& spec) {
    routes.add_for_caller(spec, [&node, handler](const Call& call, const Identity& who) {
      return on_node_with_overview(handler, node, call, who.role);
    });
  };
  add(act_on_tiles, RouteSpec("GET", kTilesPath, Need::login, "Lists the tiles of the tables that the caller may read.")
                        .responds(kind.listing)
                        .for_limited_logins()
                        .returns("`tiles` in the order of the page, each with its settings, and an `error` if it does "
                                 "not fit the schema."));
  add(act_on_tiles, kind.add_route("Adds a tile. Its table need not exist yet.").strict());
  add(show_overview,
      RouteSpec("GET", "/api/v1/overview", Need::login,
                "Returns what the [Overview](console.md#show-the-plant-on-one-page) shows to the caller.")
          .responds(field::object(kOverviewShape))
          .for_limited_logins()
          .returns(
              "`now_ms` and `tiles`, each with `name`, `label`, `unit`, `read_ms` (null until it has been read), "
              "`error`, "
              "`warnings`, `alarms`, perhaps `chart` or `total`, and `lines`. A line has `series`, `column`, the "
              "`time_ms` and "
              "the "
              "`value` or `text` of its latest reading, `pace_ms` and `points`. A point is a list of a time, a value "
              "and perhaps a minimum and a maximum."));
  add(act_on_tiles, kind.remove_route("Removes a tile.").strict());
  add(act_on_display_links, RouteSpec("GET", kDisplayLinksPath, Need::administrator, "Lists the display links.")
                                .responds(field::object(kDisplayLinksShape))
                                .returns("`links`, each with `name`, `created_ms` and `only`."));
  add(act_on_display_links,
      display_link_spec("POST", "Creates a link that shows tiles without a login.")
          .field("only", field::string.list(),
                 "[Limits the link](security.md#keep-customers-apart) to these tag values, each as `TAG=VALUE`. "
                 "Default: all series.")
          .returns("The same as GET, `warnings` about the limit, and `token`, which cannot be shown again. The link is "
                   "`/#/display/TOKEN`."));
  add(show_display, RouteSpec("POST", "/api/v1/overview/display", Need::nothing, "Returns what a display link shows.")
                        .field("token", field::string.required(), "The link's secret.")
                        .example(R"({"token": "TOKEN"})")
                        .responds(field::object(kOverviewShape))
                        .returns("The same as `GET /api/v1/overview`, or status 403 for an unknown or revoked link."));
  add(act_on_display_links, display_link_spec("DELETE", "Revokes a display link."));
}

}  // namespace ringlet::http
