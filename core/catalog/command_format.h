// Keeps out of the catalog what the nodes of an earlier release could not read. Pure.
#pragma once

#include "core/catalog/catalog_command.h"

namespace ringlet {

// Errc::invalid names what needs a later format version.
Status check_command_format(const CatalogCommand& command, FormatVersion format);

}  // namespace ringlet
