// It neither upgrades nor rebuilds the directory, because the start that follows must report that.
#include "core/node/offline/listed_address.h"

#include "core/catalog/applied_commands.h"
#include "core/catalog/data_format.h"
#include "core/catalog/member_names.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

Task<Result<std::string>> read_listed_address(Env& env, std::string name, uint16_t peer_port) {
  const Error unlisted{Errc::not_found, "the catalog lists no member " + name, {}};
  CO_TRY(const auto lock, env.disk.lock("LOCK"));
  CO_TRY(const auto format, read_data_format(env.disk));
  CO_TRY(const bool has_metadata, env.disk.exists(std::string(LocalStore::kFile)));
  if (!has_metadata || !format || *format < kMemberNamesFormat || *format > kNewestFormat) co_return fail(unlisted);
  CO_TRY(const auto local, co_await LocalStore::open(env));
  const auto stored = co_await local->catalog();
  CO_TRY_STATUS(co_await local->close());
  if (!stored) co_return fail(stored.error());
  CO_TRY(const CatalogState catalog, replay(*stored));
  const RingNode* const node = catalog.ring ? find_named(*catalog.ring, *catalog.entries, name, peer_port) : nullptr;
  if (node == nullptr) co_return fail(unlisted);
  co_return node->address;
}

}  // namespace ringlet
