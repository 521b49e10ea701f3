// A response may have more members than its shape lists. The suite `openapi` compares real responses with these shapes.
#include "net/admin/shapes.h"

namespace ringlet::http {

constexpr Field kSiteFindingMembers[] = {{"code", field::string.required()},
                                         {"level", field::string.required()},
                                         {"title", field::string.required()},
                                         {"cause", field::string}};
constexpr Shape kSiteFindingShape{"SiteFinding", kSiteFindingMembers};

constexpr Field kHostMembers[] = {{"host", field::string.required()}, {"port", field::integer.required()}};
constexpr Shape kHostShape{"Host", kHostMembers};

constexpr Field kMuteMembers[] = {{"tags", field::string.map().required()}, {"until_ms", field::integer.required()}};
constexpr Shape kMuteShape{"Mute", kMuteMembers};

constexpr Field kRuleMembers[] = {{"name", field::string.required()},
                                  {"kind", field::string.required()},
                                  {"to", field::string.list().required()},
                                  {"keyspace", field::string},
                                  {"table", field::string},
                                  {"tags", field::string.map()},
                                  {"column", field::string},
                                  {"limit", field::number},
                                  {"clear", field::number.or_null()},
                                  {"lower", field::number},
                                  {"lower_clear", field::number.or_null()},
                                  {"text", field::string},
                                  {"tag_lists", field::any.map()},
                                  {"remind_seconds", field::integer.required()},
                                  {"skipped_rows", field::integer.required()},
                                  {"mutes", field::object(kMuteShape).list().required()},
                                  {"level", field::string},
                                  {"for_seconds", field::integer.required()},
                                  {"every_seconds", field::integer.required()},
                                  {"late_seconds", field::integer},
                                  {"muted_until_ms", field::integer.or_null().required()},
                                  {"evaluated_ms", field::integer.or_null().required()},
                                  {"series", field::integer.required()},
                                  {"pending", field::integer.required()},
                                  {"firing", field::integer.required()},
                                  {"error", field::string.required()}};
constexpr Shape kRuleShape{"Rule", kRuleMembers};

constexpr Field kChangeMembers[] = {
    {"rule", field::string.required()},       {"series", field::string.required()},
    {"tags", field::string.map().required()}, {"state", field::string.required()},
    {"time_ms", field::integer.required()},   {"since_ms", field::integer.or_null().required()},
    {"text", field::string.required()},       {"muted", field::boolean.required()},
    {"past", field::boolean.required()},      {"unconfirmed", field::boolean.required()}};
constexpr Shape kChangeShape{"Change", kChangeMembers};

constexpr Field kAttemptMembers[] = {
    {"time_ms", field::integer.required()},   {"took_ms", field::integer.required()},
    {"changes", field::integer.required()},   {"status", field::integer.or_null().required()},
    {"delivered", field::boolean.required()}, {"error", field::string.required()}};
constexpr Shape kAttemptShape{"Attempt", kAttemptMembers};

constexpr Field kDestinationMembers[] = {{"name", field::string.required()},
                                         {"url", field::string.required()},
                                         {"format", field::string.required()},
                                         {"mail_from", field::string},
                                         {"mail_to", field::string.list()},
                                         {"mail_user", field::string},
                                         {"mail_tls", field::string},
                                         {"chat_id", field::string},
                                         {"hold_seconds", field::integer},
                                         {"accept_any_2xx", field::boolean},
                                         {"every_seconds", field::integer},
                                         {"paused", field::boolean.required()},
                                         {"waiting", field::integer.required()},
                                         {"delivered", field::integer.required()},
                                         {"dropped", field::integer.required()},
                                         {"attempts", field::object(kAttemptShape).list().required()}};
constexpr Shape kDestinationShape{"Destination", kDestinationMembers};

constexpr Field kAlertsMembers[] = {{"rules", field::object(kRuleShape).list().required()},
                                    {"firing", field::object(kChangeShape).list().required()},
                                    {"destinations", field::object(kDestinationShape).list().required()}};
constexpr Shape kAlertsShape{"Alerts", kAlertsMembers};

constexpr Field kSiteMembers[] = {{"name", field::string.required()},
                                  {"state", field::string.required()},
                                  {"level", field::string.required()},
                                  {"keyspaces", field::string.list().required()},
                                  {"last_contact_ms", field::integer.or_null().required()},
                                  {"newest_reading_ms", field::integer.or_null().required()},
                                  {"backlog_rows", field::integer.required()},
                                  {"lost_rows", field::integer.required()},
                                  {"findings", field::object(kSiteFindingShape).list().required()},
                                  {"setup_revision", field::integer.or_null()},
                                  {"setup_error", field::string},
                                  {"allows_diagnosis", field::boolean},
                                  {"disk_free_bytes", field::integer.required()},
                                  {"disk_total_bytes", field::integer.required()},
                                  {"version", field::string.required()},
                                  {"month_bytes", field::integer.required()},
                                  {"lacks_ca", field::boolean.required()},
                                  {"invitation_expires_ms", field::integer.or_null().required()}};
constexpr Shape kSiteShape{"Site", kSiteMembers};

constexpr Field kSitesMembers[] = {{"sites", field::object(kSiteShape).list().required()},
                                   {"states", field::integer.map().required()},
                                   {"unknown", field::string.list()},
                                   {"needs_review", field::boolean},
                                   {"restored_to_ms", field::integer.or_null()}};
constexpr Shape kSitesShape{"Sites", kSitesMembers};

constexpr Field kProgressMembers[] = {{"site", field::string.required()},
                                      {"state", field::string.required()},
                                      {"percent", field::integer.required()},
                                      {"detail", field::string.required()}};
constexpr Shape kProgressShape{"Progress", kProgressMembers};

constexpr Field kRolloutMembers[] = {{"id", field::string.required()},
                                     {"board", field::string.required()},
                                     {"version", field::string.required()},
                                     {"share", field::integer.required()},
                                     {"listed", field::string.list().required()},
                                     {"max_failed", field::integer.required()},
                                     {"silent_s", field::integer.required()},
                                     {"stopped", field::string.required()},
                                     {"counts", field::integer.map().required()},
                                     {"sites", field::object(kProgressShape).list().required()}};
constexpr Shape kRolloutShape{"Rollout", kRolloutMembers};

constexpr Field kTableNameMembers[] = {{"keyspace", field::string.required()}, {"table", field::string.required()}};
constexpr Shape kTableNameShape{"TableName", kTableNameMembers};

constexpr Field kUplinkMembers[] = {{"name", field::string.required()},
                                    {"to", field::object(kHostShape).list().required()},
                                    {"tables", field::object(kTableNameShape).list().required()},
                                    {"url", field::string.required()},
                                    {"format", field::string.required()},
                                    {"tls", field::boolean.required()},
                                    {"adds_columns", field::boolean.required()},
                                    {"append_only", field::boolean.required()},
                                    {"accept_any_2xx", field::boolean.required()},
                                    {"omit_text", field::boolean.required()},
                                    {"every_seconds", field::integer.required()},
                                    {"bytes_per_month", field::integer.required()},
                                    {"site", field::string.required()}};
constexpr Shape kUplinkShape{"Uplink", kUplinkMembers};

constexpr Field kAlertHistoryMembers[] = {{"history", field::object(kChangeShape).list().required()}};
constexpr Shape kAlertHistoryShape{"AlertHistory", kAlertHistoryMembers};

constexpr Field kRolloutsMembers[] = {{"rollouts", field::object(kRolloutShape).list().required()}};
constexpr Shape kRolloutsShape{"Rollouts", kRolloutsMembers};

constexpr Field kUplinksMembers[] = {{"uplinks", field::object(kUplinkShape).list().required()},
                                     {"in_ring", field::boolean.required()}};
constexpr Shape kUplinksShape{"Uplinks", kUplinksMembers};

constexpr Field kScopeMembers[] = {{"keyspace", field::string}, {"table", field::string}};
constexpr Shape kScopeShape{"Scope", kScopeMembers};

constexpr Field kStoreMembers[] = {{"endpoint", field::string}, {"region", field::string}, {"user", field::string},
                                   {"password", field::string}, {"token", field::string},  {"ca", field::string},
                                   {"key", field::string}};
constexpr Shape kStoreShape{"Store", kStoreMembers};

}  // namespace ringlet::http
