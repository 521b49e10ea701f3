// Each error names the flag to correct.
#include "core/features/uplink/service/settings_check.h"

#include <algorithm>
#include <string>

#include "core/features/uplink/url/point_encoder.h"

namespace ringlet {
namespace {

Status check_wildcard(const UplinkTable& wanted) {
  if (!wanted.is_wildcard() || wanted.route.table != kAllTables)
    return fail(Errc::invalid,
                wanted.name() + " cannot be sent to " + wanted.name_there() + ": use * on both sides or on neither");
  for (const std::string& keyspace : {wanted.keyspace, wanted.route.keyspace})
    if (!is_uplink_name(keyspace) || keyspace.contains('-') || is_system_keyspace(keyspace))
      return fail(Errc::invalid,
                  "'" + keyspace + "' cannot be forwarded: name one keyspace that is not a system keyspace");
  if (!wanted.route.columns.empty() || !wanted.route.where.empty())
    return fail(
        Errc::invalid,
        wanted.name() + " cannot have --columns or --where, because its tables differ: name the tables instead");
  return {};
}

Status check_settings(const UplinkSettings& settings, const Schema& schema, const std::vector<UplinkTable>& before) {
  if (!is_uplink_name(settings.name))
    return fail(Errc::invalid, "an uplink name may contain only letters, digits, - and _, and at most 48 characters");
  if ((settings.format == UplinkFormat::cql) != settings.url.empty() ||
      (settings.url.empty() && !settings.authorization.empty()))
    return fail(
        Errc::invalid,
        "an uplink to a URL needs --format line-protocol or json, and no other uplink has them or an authorization");
  if (settings.accepts_any_2xx && settings.format == UplinkFormat::cql)
    return fail(Errc::invalid, "--accept-any-2xx applies only to an uplink to a URL");
  if (settings.omits_text && settings.format != UplinkFormat::line_protocol)
    return fail(Errc::invalid, "--omit-text needs --format line-protocol: choose the columns with --columns instead");
  if (settings.to.empty()) return fail(Errc::invalid, "an uplink needs an address to send to");
  if (settings.tables.empty() || settings.tables.size() > kUplinkTablesMax)
    return fail(Errc::invalid, "an uplink must have 1 to " + std::to_string(kUplinkTablesMax) + " tables");
  if (!settings.site.empty() && !is_uplink_name(settings.site))
    return fail(Errc::invalid, "a site's name may contain only letters, digits, - and _, and at most 48 characters");
  if (settings.every_seconds > kUplinkEverySecondsMax ||
      (!settings.is_append_only && static_cast<int64_t>(settings.every_seconds) * 2 > settings.keep_seconds))
    return fail(Errc::invalid, "--every can be at most 12h, and at most half of --keep-days");
  if (settings.gather_seconds > kUplinkGatherSecondsMax)
    return fail(Errc::invalid, "--gather can be at most 60s: use --every for longer times");
  for (const UplinkTable& wanted : settings.tables) {
    if (std::ranges::count(before, wanted) > 0) continue;
    if (std::ranges::count(settings.tables, wanted.name(), &UplinkTable::name) > 1)
      return fail(Errc::invalid,
                  wanted.name() + " is listed twice: to send a table to two places, add a second uplink");
    if (wanted.is_wildcard() || wanted.route.table == kAllTables) {
      TRY_STATUS(check_wildcard(wanted));
      continue;
    }
    const TableRef table = schema.table(wanted.keyspace, wanted.table);
    if (!table) return fail(Errc::invalid, "there is no table " + wanted.name());
    TRY_STATUS(check_route(*table, wanted.route));
    TRY_STATUS(check_url_table(settings.format, *table));
  }
  return {};
}

// --create-table is older than the record of it, and still acts once where it cannot be recorded.
Status fit_to_format(UplinkSettings& settings, FormatVersion format) {
  if (settings.has_response_options())
    return require_format(format, kResponseOptionsFormat, "an uplink with --accept-any-2xx or --omit-text");
  if (settings.has_url_options()) return require_format(format, kUrlUplinksFormat, "an uplink with a URL or --gather");
  if (format >= kBackfillFormat) return {};
  if (settings.has_fleet_options())
    return require_format(format, kBackfillFormat, "an uplink with --every, --monthly-bytes, --site or KEYSPACE.*");
  settings.adds_columns = false;
  return settings.is_append_only ? require_format(format, kBackfillFormat, "an append-only uplink") : Status{};
}

}  // namespace

Status prepare_uplink(UplinkSettings& settings, const Schema& schema, FormatVersion format,
                      const std::vector<UplinkTable>& before) {
  TRY_STATUS(fit_to_format(settings, format));
  TRY_STATUS(check_settings(settings, schema, before));
  note_key_names(settings, schema);
  return {};
}

Status check_fits_node_record(const UplinkSettings& settings, FormatVersion format) {
  if (settings.certificate.empty() && settings.consistency == kUplinkConsistency && !settings.adds_columns &&
      !settings.is_append_only && !settings.has_fleet_options() && !settings.has_url_options())
    return {};
  TRY_STATUS(require_format(format, kRingUplinksFormat, "a client certificate or a consistency level for an uplink"));
  return fail(Errc::busy, "the uplink " + settings.name +
                              " is still becoming an uplink of the ring: try again when a majority of the nodes is up");
}

}  // namespace ringlet
