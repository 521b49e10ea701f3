// AES-256-GCM of TLS records, several blocks at a time. mbedTLS takes them one by one, which made encryption the dearest part of a small
// request; libsodium needs a seventh of that time. The linker puts these functions before mbedTLS's own (--wrap), which do the rest:
// other keys, processors without the instructions. With mbedTLS 4 they are left out.
#pragma once

namespace ringlet {

bool has_aes_instructions();

}  // namespace ringlet
