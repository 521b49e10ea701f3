// bcrypt, the form in which Cassandra stores passwords: checked here, so that its roles can be taken over; never made.
#pragma once

#include <string_view>

namespace ringlet {

bool is_bcrypt_hash(std::string_view stored, int cost_most);  // $2a$, $2b$ or $2y$, 60 characters
// Takes 60 ms and more, twice as long for each step of the cost. Only the first 72 bytes of a password count.
bool is_bcrypt_password(std::string_view password, std::string_view stored);

}  // namespace ringlet
