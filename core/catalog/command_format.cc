// Entries have their own check where they are applied.
#include "core/catalog/command_format.h"

#include <variant>

#include "core/catalog/sites/site_role.h"
#include "core/data/custom_type.h"
#include "core/data/keyspace_retention.h"
#include "core/data/retention_limits.h"

namespace ringlet {
namespace {

Status check_clustering_types(const CatalogCommand& command, FormatVersion format) {
  for (const CatalogChange& change : command.changes)
    if (const auto* put = std::get_if<PutTable>(&change))
      for (const Column& column : put->table->clustering)
        if (is_class_ordered(*column.type))
          TRY_STATUS(require_format(format, FormatVersion{2}, "a clustering column of a custom type"));
  return {};
}

Status check_keyspace_options(const CatalogCommand& command, FormatVersion format) {
  for (const CatalogChange& change : command.changes) {
    const auto* keyspace = std::get_if<PutKeyspace>(&change);
    const auto* put = std::get_if<PutTable>(&change);
    if ((keyspace != nullptr && keyspace->options != KeyspaceOptions{}) ||
        (put != nullptr && retention_limits(put->table->options).is_shared))
      return require_format(format, kKeyspaceOptionsFormat, "the retention or InfluxDB name of a keyspace");
  }
  return {};
}

}  // namespace

Status check_command_format(const CatalogCommand& command, FormatVersion format) {
  TRY_STATUS(check_clustering_types(command, format));
  TRY_STATUS(check_keyspace_options(command, format));
  for (const CatalogChange& change : command.changes)
    if (std::holds_alternative<PutSite>(change)) TRY_STATUS(require_format(format, kSiteRolesFormat, "a site"));
  for (const CatalogChange& change : command.changes)
    if (const auto* put = std::get_if<PutRole>(&change); put != nullptr && put->role.only.is_set())
      TRY_STATUS(require_format(format, kTagLimitFormat, "a role that is limited to tag values"));
  return {};
}

}  // namespace ringlet
