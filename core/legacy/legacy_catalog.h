// Tables, schemas and catalog commands of release 49c4b78, converted to the bytes of data format 1. Pure.
//
//   what              49c4b78                     data format 1
//   table             version 1                   version 2: the same fields, and a flag for compact storage that is never set here
//   schema            version 1                   version 1, around such tables
//   command           version 1, kinds 1 to 6     version 3: the same kinds, around such tables
//   catalog snapshot  a schema                    version 2: a schema, no roles and no ring (core/catalog/catalog_command.h)
//
// Only version bytes change, so each result is checked by the node's own decoder. Bytes that are not of 49c4b78 are Errc::corrupt.
#pragma once

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet::migrate {

Result<Bytes> convert_table(BytesView table);
Result<Bytes> convert_schema(BytesView schema);
Result<Bytes> convert_command(BytesView command);
Result<Bytes> convert_catalog_snapshot(BytesView schema);

// Tells by the first table. A schema without tables has the same bytes in both formats, and is not legacy.
bool is_legacy_schema(BytesView schema);

}  // namespace ringlet::migrate
