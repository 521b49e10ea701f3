// The setting: through, token, cluster name and ring, each vint length and bytes.
#include "core/membership/ring_entry.h"

#include "core/base/fields.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

constexpr const char* kSetting = "ring-entry";

static void ring_entry_fields(Fields& f, RingEntry& entry) {
  f(entry.through, entry.token, entry.cluster_name, entry.ring);
}

static Result<RingEntry> decode(BytesView bytes) {
  return decode_record<RingEntry>(bytes, ring_entry_fields, "metadata.db: the record of how this node joined its ring");
}

Task<Status> store_ring_entry(LocalStore& local, const RingEntry& entry) {
  co_return co_await local.set_setting(kSetting, encode_record(entry, ring_entry_fields));
}

static Task<Result<bool>> has_catalog(LocalStore& local) {
  CO_TRY(const LocalStore::RaftLog log, co_await local.raft_log());
  CO_TRY(const LocalStore::Catalog catalog, co_await local.catalog());
  co_return !log.raft.empty() || catalog.snapshot || !catalog.commands.empty();
}

Task<Result<RingEntry>> load_ring_entry(LocalStore& local, RingEntry asked) {
  CO_TRY(const auto stored, co_await local.setting(kSetting));
  RingEntry known;
  if (stored) {
    CO_TRY(known, decode(*stored));
  }
  if (known.is_let_in() && !asked.through.empty() && asked.through != known.through) {
    known.through = std::move(asked.through);
    CO_TRY_STATUS(co_await store_ring_entry(local, known));
  }
  if (asked.asks_members && !known.is_let_in()) {
    if (known.has_to_ask()) CO_TRY_STATUS(co_await store_ring_entry(local, RingEntry{}));  // forgets an unused token
    CO_TRY(const bool is_used, co_await has_catalog(local));
    co_return RingEntry{.asks_members = !is_used};
  }
  if (known.is_let_in() || asked.through.empty()) co_return known;
  if (known.through.empty()) {
    CO_TRY(const auto is_in_ring, co_await local.setting("in-ring"));
    if (is_in_ring && asked.token.empty()) co_return known;  // the node that began the ring looks for the others
    if (is_in_ring)
      co_return fail(Errc::config,
                     "--token: this node founded its ring and already has its data. To find the other nodes at a new "
                     "address, use --join without --token");
    CO_TRY(const bool is_used, co_await has_catalog(local));
    if (is_used && !asked.token.empty())
      co_return fail(Errc::config,
                     "--join: this node already has its own ring and data: keyspaces, roles, rules or snapshots. To "
                     "join another ring, keep this directory and start with another --data; `ringlet export` and "
                     "`ringlet import` move the rows");
  }
  if (asked.token.empty()) asked.token = known.token;
  if (asked.token.empty())
    co_return fail(Errc::config, "--join requires --token: run `ringlet invite` on a node of that ring to get one");
  CO_TRY_STATUS(co_await store_ring_entry(local, asked));
  co_return asked;
}

}  // namespace ringlet
