// Passwords as they are stored, and how one is checked. Where a password goes in, a call computes for a fraction of a second: on
// Env::hashing only.
//
//   $pbkdf2-sha256$i=ROUNDS$SALT$HASH   our own: PBKDF2 with HMAC-SHA-256, 16 bytes of salt and 32 of hash in hex
//   $2a$10$...                          bcrypt, as Cassandra stores it: taken over from there, never made here
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/env/clock.h"

namespace ringlet {

inline constexpr uint32_t kHashRoundsLeast = 100000, kHashRoundsMost = 10000000;
inline constexpr int kBcryptCostMost = 12;  // each step doubles the time of a login
inline constexpr size_t kHashSaltBytes = 16;

bool is_password_hash(std::string_view stored);  // one of these forms, and within these bounds
bool same_bytes(BytesView a, BytesView b);       // takes as long whatever they hold
Bytes hmac_sha256(BytesView key, BytesView text);

// True if it has far fewer rounds than a new one gets, or is a bcrypt hash that is no harder to guess than a new one.
bool wants_new_hash(std::string_view stored, uint32_t rounds);
// As many rounds as take about a quarter of a second of this machine's CPU time.
uint32_t measured_hash_rounds(const Clock& clock);
std::string hash_password(std::string_view password, BytesView salt, uint32_t rounds);
// False as well where `stored` is empty or no hash, after as much work as for the right one.
bool is_password(std::string_view password, std::string_view stored, uint32_t rounds_of_others);

}  // namespace ringlet
