// FormatVersion: one number for all stored formats, catalog commands and peer messages together (core/FORMATS.md lists them).
//
// A ring has one active format version, which the catalog stores. A program accepts every version that it supports, and sends and writes
// only the active one. Nodes of different releases can therefore share a ring, and each can go back until the ring is finalized.
//
//   1   release 0.1.0. That release knows no format versions, so a catalog without an entry and a peer that reports nothing mean 1
//   2   release 0.2.0: the catalog stores the active version, and a joining node states its own
//   3   release 0.3.0: core/FORMATS.md names the records that need it
//   4   release 0.4.0: likewise
//   5   release 0.5.0: likewise
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/base/types.h"

namespace ringlet {

using FormatVersion = Strong<uint32_t, struct FormatVersionTag>;

// firmware/update.py reads the next two lines.
inline constexpr FormatVersion kFirstFormat{1};
inline constexpr FormatVersion kNewestFormat{5};

inline constexpr uint32_t kFormatVersionMax = 1u << 20;  // a larger number in a file or a message is corruption

std::string to_string(FormatVersion version);

// The gate of a feature that older releases cannot read. Errc::invalid names the feature and the command that enables it.
Status require_format(FormatVersion active, FormatVersion needed, std::string_view feature);

// Errc::unauthorized if a node that supports versions up to `supported` is too old to join a ring of version `required`.
Status check_joining_format(FormatVersion supported, FormatVersion required);

}  // namespace ringlet
