// A server's text reaches a message only shortened and with control characters escaped.
#include "net/client/stores.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <ctime>

#include "core/base/utf8.h"
#include "core/features/spec/excerpt.h"
#include "core/features/stores/disk_store.h"
#include "core/os/os_disk.h"
#include "core/os/os_error.h"
#include "net/client/gateway_store.h"
#include "net/client/interrupt.h"
#include "net/client/s3_protocol.h"
#include "net/client/store_retries.h"

namespace ringlet::client {
namespace {

constexpr size_t kErrorBodyBytesMax = size_t{64} << 10, kErrorTextBytesMax = 200, kListingBytesMax = size_t{2} << 20;
constexpr size_t kStoreLeastBytes = 256;  // a server that is slower than this counts as silent
constexpr int kListingPagesMax = 10'000;
constexpr int64_t kClockSkewSecondsMax = 240;  // S3 allows 900, and some compatible servers 300

using Response = std::unique_ptr<HttpResponse>;

std::unexpected<Error> at(const std::string& where, const Error& error) {
  return fail(error.code == Errc::protocol ? Errc::io : error.code, where + ": " + error.detail);
}

// The error for a response whose status is not 2xx.
std::unexpected<Error> rejection(const std::string& where, HttpResponse& response, const StoreAddress& address) {
  const int status = response.head().status;
  const Bytes body = response.loop().run(response.read_all(kErrorBodyBytesMax)).value_or("");
  const std::string code = xml_text(body, "Code");
  if (status == 404 && code != "NoSuchBucket") return fail(Errc::not_found, where + " was not found");
  std::string text = where + ": the server responded with HTTP status " + std::to_string(status);
  Excerpt excerpt;
  excerpt.hide_login(address.user, address.password);
  excerpt.hide(address.token);
  if (!code.empty()) text += " (" + excerpt.of(code + ": " + xml_text(body, "Message")) + ")";
  if (const std::string_view region = response.head().header("x-amz-bucket-region"); !region.empty() && status != 403)
    text += "; the bucket is in the region " + printable(region.substr(0, kErrorTextBytesMax)) + " (--s3-region)";
  if (code == "SecondLevelDomainForbidden" || code == "PathStyleDomainForbidden")  // Alibaba OSS, Tencent COS
    text += "; this store needs the bucket in the host name: use --s3-endpoint 'https://{bucket}.HOST'";
  else if (status == 401 || status == 403)
    text += "; check the credentials (--credentials-file) and their permissions";
  const bool passes = status == 408 || status == 429 || (status >= 500 && status != 501) || code == "RequestTimeout" ||
                      code == "BadDigest";
  return fail(passes ? Errc::unavailable : Errc::io, text);
}

// What web servers and S3 have in common. Every request runs under StoreRetries, and the caller's thread runs the store's loop.
class HttpStore : public ObjectStore {
 public:
  HttpStore(std::shared_ptr<AsioLoop> loop, StoreAddress address, const StoreUse& use, const Proxy& proxy)
      : address_(std::move(address)),
        use_(use),
        http_(std::move(loop), {address_.ca,
                                "--store-ca",
                                {.silent_seconds_max = use.silent_seconds_max,
                                 .cancelled = use.cancelled,
                                 .least_bytes = kStoreLeastBytes},
                                proxy}) {}

  Result<std::unique_ptr<ObjectReader>> get(const std::string& name, uint64_t offset) final {
    auto download = std::make_unique<Download>(*this, name, offset);
    TRY_STATUS(StoreRetries(use_).run([&download] { return download->request(); }));
    return download;
  }

  Status put(const std::string& name, uint64_t bytes, const Pieces& pieces) final {
    HttpRequest request{.method = "PUT", .url = url_of(name), .body_bytes = bytes};
    TRY(request.headers, upload_headers(pieces));
    TRY_STATUS(StoreRetries(use_).run([&] {
      request.body = [&pieces, offset = uint64_t{0}]() mutable -> Result<Bytes> {
        TRY(Bytes piece, pieces(offset));
        offset += piece.size();
        return piece;
      };
      return call(name, request);
    }));
    return {};
  }

 protected:
  virtual Url url_of(const std::string& name) const = 0;
  virtual Result<HttpHeaders> upload_headers(const Pieces&) const { return HttpHeaders{}; }
  virtual Result<Response> send(const HttpRequest& request) = 0;

  std::string where(const std::string& name) const { return address_.url + "/" + name; }
  Result<Response> call(const std::string& name, const HttpRequest& request) {
    auto response = send(request);
    if (!response) return at(where(name), response.error());
    if ((*response)->head().status / 100 != 2) return rejection(where(name), **response, address_);
    return response;
  }

  const StoreAddress address_;
  const StoreUse use_;
  HttpClient http_;

 private:
  // After a broken connection it requests the rest of the object.
  class Download final : public ObjectReader {
   public:
    Download(HttpStore& store, std::string name, uint64_t offset)
        : store_(store), name_(std::move(name)), offset_(offset) {}

    Status request() {
      HttpRequest request{.url = store_.url_of(name_)};
      const std::string from = std::to_string(offset_) + "-";
      if (offset_ > 0) request.headers.emplace_back("range", "bytes=" + from);
      TRY(Response response, store_.call(name_, request));
      const bool is_partial = response->head().status == 206;
      if (is_partial && !response->head().header("content-range").starts_with("bytes " + from))
        return fail(Errc::io, store_.where(name_) + ": the server sent another range of the file than was requested");
      response_ = std::move(response);
      skip_ = is_partial ? 0 : offset_;
      return {};
    }

    Result<Bytes> read() override {
      return StoreRetries(store_.use_).run([this] { return read_once(); });
    }

   private:
    Result<Bytes> read_once() {
      if (!response_) TRY_STATUS(request());
      while (true) {
        auto piece = response_->loop().run(response_->read());
        if (!piece) {
          response_.reset();
          return at(store_.where(name_), piece.error());
        }
        const auto skipped = static_cast<size_t>(std::min<uint64_t>(skip_, piece->size()));
        skip_ -= skipped;
        offset_ += piece->size() - skipped;
        if (piece->empty() || skipped < piece->size()) return std::move(piece->erase(0, skipped));
      }
    }

    HttpStore& store_;
    const std::string name_;
    Response response_;  // null after a failure
    uint64_t offset_;    // of the next byte that read() returns
    uint64_t skip_ = 0;  // for a server that ignores Range
  };
};

class WebStore final : public HttpStore {
 public:
  WebStore(std::shared_ptr<AsioLoop> loop, const StoreAddress& address, const StoreUse& use, const Proxy& proxy,
           Url folder)
      : HttpStore(std::move(loop), address, use, proxy), folder_(std::move(folder)) {}

  Status list(const std::string&, const Visitor&) override { return unsupported(); }
  Status remove(const std::string&) override { return unsupported(); }

 private:
  Status unsupported() const {
    return fail(Errc::config, address_.url +
                                  " is a web server, which cannot list or remove files: use a directory, or " +
                                  "s3://BUCKET/PREFIX with --s3-endpoint");
  }
  Url url_of(const std::string& name) const override {
    Url url = folder_;
    url.path += (url.path.ends_with('/') ? "" : "/") + percent_encoded(name, true);
    return url;
  }
  Result<Response> send(const HttpRequest& plain) override {
    HttpRequest request = plain;
    if (!address_.user.empty()) request.authorization = basic_authorization(address_.user, address_.password);
    if (!address_.token.empty()) request.authorization = "Bearer " + address_.token;
    return http_.loop().run(request.body_bytes ? http_.send(request) : http_.send_and_follow(request));
  }

  const Url folder_;
};

class S3Store final : public HttpStore {
 public:
  S3Store(std::shared_ptr<AsioLoop> loop, const StoreAddress& address, const StoreUse& use, const Proxy& proxy,
          S3Bucket bucket)
      : HttpStore(std::move(loop), address, use, proxy), bucket_(std::move(bucket)) {}

  Status list(const std::string& folder, const Visitor& visit) override {
    const std::string prefix = bucket_.prefix + folder + "/";
    std::string page;
    for (int pages = 0; pages < kListingPagesMax; ++pages) {
      TRY(const S3Listing listing, StoreRetries(use_).run([&] { return list_page(folder, prefix, page); }));
      for (const auto& [key, bytes] : listing.objects)
        if (key.size() > prefix.size() && key.starts_with(prefix) && key.find('/', prefix.size()) == std::string::npos)
          TRY_STATUS(visit(std::string_view(key).substr(prefix.size()), bytes));
      if (listing.next_page.empty()) return {};
      page = listing.next_page;
    }
    return fail(Errc::io, where(folder) + ": the server's listing does not end");
  }

  Status remove(const std::string& name) override {
    const HttpRequest request{.method = "DELETE", .url = url_of(name)};
    const auto removed = StoreRetries(use_).run([&] { return call(name, request); });
    return removed || removed.error().code == Errc::not_found ? Status{} : fail(removed.error());
  }

 private:
  Result<S3Listing> list_page(const std::string& folder, const std::string& prefix, const std::string& page) {
    HttpRequest request{.url = bucket_.url};
    if (request.url.path.size() > 1) request.url.path.pop_back();
    request.url.query = (page.empty() ? "" : "continuation-token=" + percent_encoded(page, false) + "&") +
                        "list-type=2&prefix=" + percent_encoded(prefix, false);
    const auto response = call(folder, request);
    if (!response && response.error().code == Errc::not_found)
      return fail(Errc::io, address_.url +
                                ": the server has no such bucket; check its name and --s3-endpoint, which needs "
                                "{bucket} where a host name contains the bucket");
    if (!response) return fail(response.error());
    const auto xml = http_.loop().run((*response)->read_all(kListingBytesMax));
    const auto listing = xml ? parse_s3_listing(*xml) : fail(xml.error());
    return listing ? listing : at(where(folder), listing.error());
  }

  Url url_of(const std::string& name) const override {
    Url url = bucket_.url;
    url.path += percent_encoded(bucket_.prefix + name, true);
    return url;
  }

  // The server rejects a body that was corrupted on its way, and a bucket with Object Lock accepts none without a checksum.
  Result<HttpHeaders> upload_headers(const Pieces& pieces) const override {
    TRY(std::string digest, content_md5(pieces));
    return HttpHeaders{{"content-md5", std::move(digest)}};
  }

  // A signature contains the time, and a gateway's clock may be wrong by decades. The server's Date header corrects it for the retry.
  Result<Response> send(const HttpRequest& plain) override {
    HttpRequest request = plain;
    if (!address_.user.empty()) sign_s3_request(request, address_, bucket_.region, std::time(nullptr) + skew_seconds_);
    TRY(Response response, http_.loop().run(http_.send(request)));
    const int64_t now = std::time(nullptr);
    const auto date = parse_http_date(response->head().header("date"));
    if (!date || std::abs(*date - now - skew_seconds_) < kClockSkewSecondsMax) return response;
    skew_seconds_ = *date - now;
    if (response->head().status / 100 != 4) return response;
    return fail(Errc::unavailable, "this machine's clock differs from the server's");
  }

  const S3Bucket bucket_;
  int64_t skew_seconds_ = 0;
};

Result<std::unique_ptr<ObjectStore>> open_directory(const std::string& path, const StoreUse& use) {
  if (!path.starts_with('/') || path.contains('\0'))
    return fail(Errc::config, "the directory must be an absolute path, not '" + path + "'");
  struct stat about{};
  if (::stat(path.c_str(), &about) != 0 && !use.creates_directory)
    return fail(Errc::io, "cannot open the directory " + path + ": " + std::strerror(errno));
  if (about.st_mode != 0 && !S_ISDIR(about.st_mode)) return fail(Errc::config, path + " is not a directory");
  TRY(auto disk, OsDisk::open(path, {.io_threads = 0}));
  return std::make_unique<DiskStore>(std::move(disk));
}

Result<std::unique_ptr<ObjectStore>> open_on_gateway(const std::string& path, const StoreUse& use) {
  if (is_on_stick(path) && access(kGatewayStick, F_OK) != 0)
    return fail(Errc::io,
                "cannot open " + path + ": plug a FAT or exFAT stick with a folder ringlet-backup into the gateway");
  return with_gateway_advice(open_directory(path, use), path);
}

}  // namespace

Result<std::unique_ptr<ObjectStore>> open_store(const StoreAddress& address, const StoreUse& use, const Proxy& proxy) {
  if (address.is_directory())
    return host_kind() == HostKind::gateway ? open_on_gateway(address.url, use) : open_directory(address.url, use);
  TRY(auto loop, AsioLoop::open(cli::is_interrupting));
  if (address.is_s3()) {
    TRY(S3Bucket bucket, s3_bucket_of(address));
    return std::make_unique<S3Store>(std::move(loop), address, use, proxy, std::move(bucket));
  }
  if (!address.url.starts_with("http"))
    return fail(Errc::config, "'" + address.url +
                                  "' is neither a directory nor a URL such as s3://BUCKET/PREFIX or https://HOST/PATH");
  TRY(Url folder, parse_url(address.url + (address.query.empty() ? "" : "?" + address.query)));
  return std::make_unique<WebStore>(std::move(loop), address, use, proxy, std::move(folder));
}

}  // namespace ringlet::client
