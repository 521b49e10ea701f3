// How a hub's schema grows for a site's list of columns. Pure.
//
// Always holds
//   - tables and user types only grow, and nobody is granted anything. A type grows only if all of its tables are sites' tables
//   - a name that is taken by something different is never an error. The site gets another: "v::text" for a column, and a hash as a
//     suffix for a table or a user type. So no site can stop another by being first
//   - a table without the option `series` takes that of the site that created it
//   - what a site adds is charged to it in the table's extensions, in the same command. Dropping the table returns the charge.
//     Version 1 (core/base/fields.h): the version, the site that created the table, and each site's number of columns
#pragma once

#include "core/data/rollup_note.h"
#include "core/features/fleet/intake/column_list.h"
#include "core/query/ddl/schema_statements.h"

namespace ringlet {

// What one site may add. A column counts once more for each 16 bytes of its type's definition.
inline constexpr size_t kSiteTablesMax = 200, kSiteColumnsMax = 4000, kSiteColumnsOfTableMax = 1024;

struct SiteCharges {
  std::string creator;
  std::map<std::string, uint64_t> columns;
};
Bytes encode_site_charges(const SiteCharges& charges);
Result<SiteCharges> decode_site_charges(BytesView bytes);

struct SiteSchemaPlan {
  HubTable table;          // once the command is applied
  CatalogCommand command;  // plan again after it; without changes if the hub has all that it will take
  std::vector<SchemaChange> events;
  std::string unmerged;  // why queries, roll-ups and alerts miss some of this site's readings; empty: they do not
};

// REQUIRES: the site may use the keyspace. Errc::config: the table cannot be created.
Result<SiteSchemaPlan> plan_site_schema(ColumnList list, const SchemaRef& schema, const std::string& site,
                                        const SchemaPlanning& planning, size_t memory_bytes);

}  // namespace ringlet
