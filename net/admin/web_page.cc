// Embeds the files of web/, packed when they were built, and answers them as they lie there.
#include "net/admin/web_page.h"

namespace ringlet::http {
namespace {

struct WebFile {
  std::string_view path, type;
  bool packed;  // with gzip
  const unsigned char* bytes;
  size_t size;
};
#include "net/admin/web_files.inc"

// Every value on the page is hostile text; should one of them ever get past that, this leaves it nothing to run or to reach.
constexpr const char* kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

Task<Response> show(const WebFile& file) {
  Response response = {
      .content_type = std::string(file.type) + (file.type.starts_with("text/") ? "; charset=utf-8" : ""),
      .body = std::string(reinterpret_cast<const char*>(file.bytes), file.size)};
  if (file.packed) response.headers.emplace_back("Content-Encoding", "gzip");
  const bool is_page = file.path == "/";
  response.headers.emplace_back("Cache-Control", is_page ? "no-cache" : "public, max-age=31536000, immutable");
  if (is_page) {
    response.headers.emplace_back("Content-Security-Policy", kPolicy);
    response.headers.emplace_back("Referrer-Policy", "no-referrer");
    response.headers.emplace_back("Cross-Origin-Opener-Policy", "same-origin");
  }
  co_return response;
}

}  // namespace

void add_web_page(Routes& routes) {
  for (const WebFile& file : kWebFiles) routes.add_file(file.path, [&file](const Request&) { return show(file); });
}

}  // namespace ringlet::http
