// Endorsements, with which an offline key replaces the key that signs setups. Pure.
//
// An endorsement is one word: the Base64 of its record, version 1, whose fields signing_keys.cc lists. The signature covers the line
// "ringlet-key 1" and the record without the signature, so it can pass neither for a setup nor for firmware.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/features/fleet/updates/update_file.h"

namespace ringlet {

// Keys are lines, as public_key_line() gives them. `offline_key` is the private one.
Result<Endorsement> endorse_key(const std::string& key, uint64_t revision, const std::vector<std::string>& sites,
                                const std::string& offline_key);
bool is_endorsed_by(const Endorsement& endorsement, const std::string& offline_key);  // the public one, in PEM

std::string endorsement_text(const Endorsement& endorsement);
Result<Endorsement> parse_endorsement(std::string_view text);  // Errc::invalid

std::string line_of_public_key(const std::string& pem);  // the same for all spellings of a key; empty if it is none
std::string key_fingerprint(std::string_view line);      // 16 hexadecimal digits

}  // namespace ringlet
