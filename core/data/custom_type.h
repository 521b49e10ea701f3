// The custom types whose values Ringlet understands: LexicalUUIDType, CompositeType and DynamicCompositeType. Pure.
//
// A custom type is a blob with the name of a Java class, and sorts as bytes; stored sets, map keys and indexes depend on that. The type of
// a clustering column is the "class-ordered" variant instead, which sorts as the class does in Cassandra. It needs format version 2.
//
// A composite value is, for each component: [dynamic only: u16 0x8000 + alias, or u16 length and a class name], u16 length, the bytes,
// and an end byte of -1, 0 or 1.
#pragma once

#include <optional>

#include "core/data/type.h"

namespace ringlet {

// The bytes of a literal such as 'xy:5', 's@text:i@7' or a UUID. Errc::invalid says what does not fit.
Result<Bytes> parse_custom(const Type& type, std::string_view text);
bool has_text_form(const Type& type);  // parse_custom() knows the type
bool is_lexical_uuid(const Type& type);

TypeRef class_ordered(const Type& type);  // null if the order of the class is not known
inline bool is_class_ordered(const Type& type) { return type.kind == TypeKind::blob && type.dimension != 0; }

// Bytes whose memcmp order is the order of the class. Any bytes are safe input: a malformed value sorts after the valid part of it.
Bytes class_order_key(const Type& type, BytesView value);

}  // namespace ringlet
