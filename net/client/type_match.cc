// Any four bytes are an int, a float and a date: the other side cannot tell, so the sender has to.
#include "net/client/type_match.h"

#include <algorithm>

namespace ringlet::client {

static bool means_the_same(const Type& here, const Type& there) {
  if (here.kind != there.kind)
    return (here.kind == TypeKind::ascii && there.kind == TypeKind::text) ||
           (here.kind == TypeKind::timeuuid && there.kind == TypeKind::uuid);
  if (here.kind == TypeKind::vector && here.dimension != there.dimension) return false;
  if (here.parameters.size() > there.parameters.size()) return false;
  for (size_t i = 0; i < here.parameters.size(); ++i)
    if (!means_the_same(*here.parameters[i], *there.parameters[i])) return false;
  return std::ranges::mismatch(here.field_names, there.field_names).in1 == here.field_names.end();
}

Status check_type_there(const std::string& column, const Type& here, const Type& there) {
  if (means_the_same(here, there)) return {};
  const std::string ours = to_cql(here), theirs = to_cql(there);
  return fail(Errc::config, "the column " + column + " is " + ours + " here and " + theirs + " on the target" +
                                (ours == theirs ? ", with different fields" : ""));
}

}  // namespace ringlet::client
