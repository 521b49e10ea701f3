// A response may have more members than its shape lists. The suite `openapi` compares real responses with these shapes.
#include "net/admin/shapes.h"

namespace ringlet::http {

constexpr Field kSiteFindingMembers[] = {{"code", field::string.required()},
                                         {"level", field::string.required()},
                                         {"title", field::string.required()},
                                         {"cause", field::string}};
constexpr Shape kSiteFindingShape{"SiteFinding", kSiteFindingMembers};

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
                                  {"setup_on_trial", field::boolean},
                                  {"setup_differences", field::string},
                                  {"setup_key", field::string},
                                  {"has_offline_key", field::boolean},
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
                                      {"detail", field::string.required()},
                                      {"on_trial", field::boolean}};
constexpr Shape kProgressShape{"Progress", kProgressMembers};

constexpr Field kRolloutMembers[] = {{"id", field::string.required()},
                                     {"board", field::string.required()},
                                     {"version", field::string.required()},
                                     {"share", field::integer.required()},
                                     {"listed", field::string.list().required()},
                                     {"max_failed", field::integer.required()},
                                     {"silent_s", field::integer.required()},
                                     {"trial_s", field::integer.or_null()},
                                     {"on_trial", field::integer},
                                     {"stopped", field::string.required()},
                                     {"counts", field::integer.map().required()},
                                     {"sites", field::object(kProgressShape).list().required()}};
constexpr Shape kRolloutShape{"Rollout", kRolloutMembers};

constexpr Field kRolloutsMembers[] = {{"rollouts", field::object(kRolloutShape).list().required()}};
constexpr Shape kRolloutsShape{"Rollouts", kRolloutsMembers};

constexpr Field kScopeMembers[] = {{"keyspace", field::string}, {"table", field::string}};
constexpr Shape kScopeShape{"Scope", kScopeMembers};

}  // namespace ringlet::http
