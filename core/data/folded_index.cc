// Options are read as Cassandra reads booleans: in either case.
#include "core/data/folded_index.h"

#include "core/base/ascii.h"
#include "core/data/letter_forms.h"
#include "core/data/value.h"

namespace ringlet {

Folding folding_of(const TableIndex& index) {
  const auto is = [&index](const char* name, const char* value) {
    const auto found = index.options.find(name);
    return found != index.options.end() && equal_ignoring_case(found->second, value);
  };
  return {is("case_sensitive", "false"), is("normalize", "true"), is("ascii", "true")};
}

IndexedPart part_of_entries(const TableIndex& index, const Column& column) {
  const Type& whole = *column.type;
  const Type& indexed = index.part == IndexedPart::keys     ? *whole.parameters.front()
                        : index.part == IndexedPart::values ? *whole.parameters.back()
                                                            : whole;
  const bool is_text = indexed.kind == TypeKind::text || indexed.kind == TypeKind::ascii;
  if (!is_text || !folding_of(index).any()) return index.part;
  return index.part == IndexedPart::keys ? kFoldedKeys : kFoldedValues;
}

Bytes folded_form(BytesView text) {
  Bytes form;
  append_ordered(*native_type(TypeKind::text), plainest_letters(text), false, form);
  return form;
}

}  // namespace ringlet
