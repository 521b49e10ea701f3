// The advice that is replaced is the one in parentheses at the end of a system error (core/os/os_error.cc).
#include "net/client/gateway_store.h"

namespace ringlet::client {
namespace {

void advise(Error& error, const std::string& directory) {
  std::string& text = error.detail;
  if (error.code != Errc::io && error.code != Errc::no_space) return;
  if (text.ends_with(')')) text = text.substr(0, text.rfind(" ("));
  if (!is_on_stick(directory))
    text += std::string(". On a gateway, use ") + kGatewayStick + " for a USB stick";
  else if (error.code == Errc::no_space)
    text += ". Delete old backups with `ringlet backup remove`, or use a larger stick";
  else
    text += ". Check that the stick is plugged in and not write-protected, and repeat the command";
}

template <class T>
T advised(T result, const std::string& directory) {
  if (!result) advise(result.error(), directory);
  return result;
}

class GatewayReader final : public ObjectReader {
 public:
  GatewayReader(std::unique_ptr<ObjectReader> reader, std::string directory)
      : reader_(std::move(reader)), directory_(std::move(directory)) {}
  Result<Bytes> read() override { return advised(reader_->read(), directory_); }

 private:
  const std::unique_ptr<ObjectReader> reader_;
  const std::string directory_;
};

class GatewayStore final : public ObjectStore {
 public:
  GatewayStore(std::unique_ptr<ObjectStore> store, std::string directory)
      : store_(std::move(store)), directory_(std::move(directory)) {}

  Result<std::unique_ptr<ObjectReader>> get(const std::string& name, uint64_t offset) override {
    TRY(auto reader, advised(store_->get(name, offset), directory_));
    return std::make_unique<GatewayReader>(std::move(reader), directory_);
  }
  Status put(const std::string& name, uint64_t bytes, const Pieces& pieces) override {
    bool has_source_failed = false;  // then the directory is not at fault
    const Status stored = store_->put(name, bytes, [&](uint64_t offset) {
      Result<Bytes> piece = pieces(offset);
      has_source_failed = !piece;
      return piece;
    });
    return has_source_failed ? stored : advised(stored, directory_);
  }
  Status list(const std::string& folder, const Visitor& visit) override {
    Status visited;
    const Status listed =
        store_->list(folder, [&](std::string_view name, uint64_t bytes) { return visited = visit(name, bytes); });
    return visited ? advised(listed, directory_) : listed;
  }
  Status remove(const std::string& name) override { return advised(store_->remove(name), directory_); }

 private:
  const std::unique_ptr<ObjectStore> store_;
  const std::string directory_;
};

}  // namespace

bool is_on_stick(const std::string& directory) {
  return (directory + "/").starts_with(std::string(kGatewayStick) + "/");
}

Result<std::unique_ptr<ObjectStore>> with_gateway_advice(Result<std::unique_ptr<ObjectStore>> store,
                                                         std::string directory) {
  if (store) return std::make_unique<GatewayStore>(*std::move(store), std::move(directory));
  advise(store.error(), directory);
  return store;
}

}  // namespace ringlet::client
