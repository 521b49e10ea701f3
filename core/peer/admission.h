// How a stranger becomes a node of a ring: what it asks a node of that ring, and what that answers. One encode and one decode; a
// stranger's bad bytes are an error.
//
// The stranger has a token, which `ringlet invite` printed: 64 hexadecimal digits, of which 32 begin the fingerprint of the ring's
// authority, and 32 are a secret that the inviting node gave out. It first asks whose certificate the authority has, and compares; the
// secret goes only over a connection that this authority vouches for.
//
// A node of a ring that finds a stranger at another one's address is a guest itself, and says so.
//
// Question, version 2: u8 version, u8 kind (1 who is your authority? 2 let me in, 3 my ring misses a node at your address,
// 4 what time is it?), then 16 bytes secret, a node (ring.h) and a signed vint wall clock; or the address and where that is said, HOST:PORT.
// Answer, version 2: u8 version, u8 kind (0 refused, 1 authority, 2 let in, 3 the time), then a text: why, or its certificate; or certificate,
// key, name of the cluster and ring, each vint length and bytes; or a signed vint wall clock.
// From format version 2 on, question 5 asks which format version a new node must support, answer 4 has it as a vint, and question 6 is
// question 2 followed by that vint. Release 0.1.0 rejects question 5, which means version 1, and is then sent question 2.
// Question 6 may end with the node's sized key, and answer 2 then ends with the sized entries of node_keys.h if the ring lists keys.
// From format version 4 on, the node's sized name may follow its key. Question 7 has the three sized texts of AskMissed, and answer 5 one
// byte. Earlier releases reject that question.
// Their checksums are the connection's.
#pragma once

#include <string>
#include <variant>

#include "core/catalog/format_version.h"
#include "core/catalog/ring.h"

namespace ringlet {

inline constexpr size_t kInvitationSecretBytes = 16;

struct JoinToken {
  std::string fingerprint;  // of the ring's authority: its first half
  Bytes secret;
};
std::string join_token_text(const std::string& fingerprint, BytesView secret);  // of the whole fingerprint
Result<JoinToken> parse_join_token(const std::string& text);                    // Errc::config

struct AskAuthority {};
struct AskEntry {
  Bytes secret;
  RingNode node;                        // without tokens
  Timestamp wall{0};                    // its clock
  FormatVersion format = kFirstFormat;  // the ring's, which the node supports
  std::string key = {};                 // as NodeKey has it; sent from format version 2 on
  std::string name = {};                // its host name; sent from format version 4 on
};
struct TellMissed {
  std::string address;  // of the node that is missed
  std::string there;    // HOST:PORT of who says so
};
struct AskTime {};  // refused by a node whose clock is not trusted
struct AskFormat {};
// Does the ring still expect a member where the asking node is?
struct AskMissed {
  std::string missed;         // TellMissed::address; empty if the asking node has moved since
  std::string address, name;  // of the asking node
};
using AdmissionQuestion = std::variant<AskAuthority, AskEntry, TellMissed, AskTime, AskFormat, AskMissed>;

struct AuthorityCertificate {
  std::string certificate;  // PEM
};
struct Admission {
  std::string certificate, key;  // of the ring's CA; the key is empty unless holds_signing_key()
  std::string cluster_name;
  Bytes ring;       // as it is now, with the new node in it
  Bytes keys = {};  // the catalog's entries of node_keys.h; empty: the ring lists no keys yet
};
struct StillMissed {
  bool is_missed = true;
};
using AdmissionAnswer = std::variant<Error, AuthorityCertificate, Admission, Timestamp, FormatVersion, StillMissed>;

Bytes encode_question(const AdmissionQuestion& question);
Result<AdmissionQuestion> decode_question(BytesView bytes);  // Errc::corrupt
Bytes encode_answer(const AdmissionAnswer& answer);
Result<AdmissionAnswer> decode_answer(BytesView bytes);  // Errc::corrupt

}  // namespace ringlet
