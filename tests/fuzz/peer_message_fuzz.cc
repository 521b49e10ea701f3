// Any bytes as another node's message. The checksum is made to hold, or nothing behind it would be reached. What decodes is written and
// read again; a page is merged with itself, as an answer of two replicas would be.
#include <cstdint>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/replication/page_merge.h"
#include "core/replication/rpc/messages.h"
#include "core/replication/series/fold_messages.h"

using namespace ringlet;

namespace {

Bytes sized(const Writes& writes) {
  Bytes all;
  for (const Mutation& mutation : writes.mutations) {
    Bytes one;
    ByteWriter out(one);
    encode_mutation(mutation, out);
    ByteWriter(all).sized_bytes(one);
  }
  return all;
}

Bytes encoded(const PeerMessage& message, bool reversed) {
  if (const auto* mutation = std::get_if<Mutation>(&message.body)) return encode_write(message.known, *mutation);
  if (const auto* writes = std::get_if<Writes>(&message.body)) return encode_writes(message.known, sized(*writes));
  if (const auto* taken = std::get_if<WritesTaken>(&message.body)) return encode_writes_taken(message.known, *taken);
  if (const auto* command = std::get_if<PageCommand>(&message.body)) return encode_read(message.known, *command);
  if (const auto* page = std::get_if<ReplicaPage>(&message.body)) return encode_page(message.known, *page, reversed);
  if (const auto* asked = std::get_if<RowsAsked>(&message.body)) return encode_rows_asked(message.known, *asked);
  if (const auto* told = std::get_if<RowsTold>(&message.body)) return encode_rows_told(message.known, *told);
  if (const auto* error = std::get_if<Error>(&message.body)) return encode_refusal(message.known, *error);
  if (const auto* digest = std::get_if<PageDigest>(&message.body)) return encode_digest(message.known, *digest);
  if (const auto* count = std::get_if<CountCommand>(&message.body)) return encode_count(message.known, *count);
  if (const auto* begun = std::get_if<BatchBegun>(&message.body))
    return encode_batch_message(message.known, encode_batch(begun->id, begun->mutations));
  if (const auto* done = std::get_if<BatchDone>(&message.body))
    return encode_batch_message(message.known, encode_batch_done(done->id));
  if (const auto* welcome = std::get_if<Welcome>(&message.body)) return encode_welcome(message.known, *welcome);
  if (const auto* late = std::get_if<Late>(&message.body)) return encode_late(message.known, *late);
  if (const auto* request = std::get_if<paxos::Request>(&message.body)) return encode_paxos(message.known, *request);
  if (const auto* answer = std::get_if<paxos::Answer>(&message.body)) return encode_agreed(message.known, *answer);
  if (const auto* answers = std::get_if<PaxosAnswers>(&message.body))
    return encode_paxos_answers(message.known, *answers);
  if (const auto* batch = std::get_if<PaxosSteps>(&message.body)) {
    std::vector<Bytes> steps;
    for (const paxos::Request& step : batch->steps) steps.push_back(encode_paxos_step(step));
    return encode_paxos_steps(message.known, std::vector<BytesView>(steps.begin(), steps.end()));
  }
  if (const auto* fold = std::get_if<FoldRequest>(&message.body)) return encode_fold_request(message.known, *fold);
  if (const auto* folded = std::get_if<FoldReply>(&message.body)) return encode_fold_reply(message.known, *folded);
  if (const auto* write = std::get_if<BlockWrite>(&message.body))
    return encode_block_write(message.known, write->table, write->block);
  if (const auto* stored = std::get_if<BlockStored>(&message.body)) return encode_block_stored(message.known, *stored);
  if (std::holds_alternative<Owing>(message.body)) return encode_owing(message.known);
  if (const auto* greeting = std::get_if<Greeting>(&message.body)) return encode_greeting(message.known, *greeting);
  return encode_done(message.known);
}

void check_command(BytesView bytes) {
  const auto command = series::decode_fold_command(bytes);
  if (!command) return;
  const Bytes again = encode_fold_command(*command);
  const auto second = series::decode_fold_command(again);
  MUST(second && encode_fold_command(*second) == again);
}

// Reads each piece as the answer to every kind of scan.
void check_page(BytesView bytes) {
  using namespace series;
  const Table table;
  Scan scan;
  Piece piece;
  if (const auto listed = decode_value_page(bytes); listed && listed->has_index) {
    Bytes values;
    for (const ValuePage::Value& value : listed->values) append_tag_value(value, values);
    const Bytes again = encode_value_page(listed->shards, listed->series, listed->place, values);
    MUST(decode_value_page(again).value().values.size() == listed->values.size());
  }
  const FoldPage page = decode_fold_page(bytes, kFoldRangesMax).value_or(FoldPage{});
  for (const FoldEntry& entry : page.entries)
    for (const Scan::Wants wants : {Scan::Wants::partitions, Scan::Wants::summaries, Scan::Wants::points})
      for (const Kind kind : {Kind::integer, Kind::real, Kind::bytes}) {
        scan.wants = wants;
        (void)decode_piece({.table = table, .scan = scan, .fields = {{.kind = kind, .needs = UINT8_MAX}}}, entry.piece,
                           piece);
      }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  (void)decode_message(BytesView(reinterpret_cast<const char*>(data), size));  // an envelope has its own checksum
  Bytes bytes(4, '\0');
  bytes.append(reinterpret_cast<const char*>(data), size);
  store_little(bytes.data(), checksum32(BytesView(bytes).substr(4), kMessageVersion));
  const auto message = decode_message(bytes);
  if (!message) return 0;
  if (const auto* fold = std::get_if<FoldRequest>(&message->body)) check_command(fold->command);
  if (const auto* folded = std::get_if<FoldReply>(&message->body)) check_page(folded->page);
  bool reversed = false;
  if (const auto* page = std::get_if<ReplicaPage>(&message->body)) {
    reversed = !FragmentPage::checked(page->fragments.packed(), false);
    const ReplicaPage twice[] = {*page, *page};
    for (const auto& lacking : merge_pages({std::begin(twice), std::end(twice)}, TableId{}, reversed).lacking)
      MUST(lacking.empty());
  }
  const Bytes again = encoded(*message, reversed);
  const auto second = decode_message(again);
  MUST(second.has_value());
  MUST(encoded(*second, reversed) == again);
  return 0;
}
