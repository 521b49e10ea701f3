// Types by the name of their Java class, as old schemas and object mappers write them: 'Int32Type', 'ListType(UTF8Type)',
// 'org.apache.cassandra.db.marshal.CompositeType(Int32Type, UTF8Type)'.
//
// What CQL has a type for becomes that type. Composite types and LexicalUUIDType stay custom types, whose values are bytes here.
#pragma once

#include <string_view>

#include "core/data/type.h"

namespace ringlet::cql {

Result<TypeRef> type_of_class(std::string_view text);  // Errc::syntax with Cassandra's words
// As Cassandra's files name types: user types, too, with all that they are made of.
Result<TypeRef> type_of_stored_class(std::string_view text);

}  // namespace ringlet::cql
