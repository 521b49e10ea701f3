// Serves the embedded console and manual. Neither holds user data, so neither needs a login.
#include "net/admin/web_page.h"

#include "net/admin/answers.h"
#include "net/admin/manual.h"

namespace ringlet::http {
namespace {

// Every value on the page is hostile text; should one of them ever get past that, this leaves it nothing to run or to reach.
constexpr const char* kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
constexpr const char* kManualPolicy = "default-src 'none'; style-src 'unsafe-inline'";  // an SVG has its own styles

Response file_response(const EmbeddedFile& file, const Request& request) {
  const bool as_gzip = file.gzipped && request.header("accept-encoding").value_or("").contains("gzip");
  Response response = {
      .content_type = std::string(file.type) + (file.type.starts_with("text/") ? "; charset=utf-8" : ""),
      .body = as_gzip ? std::string(file.stored()) : file.content()};
  if (as_gzip) response.headers.emplace_back("Content-Encoding", "gzip");
  if (file.gzipped) response.headers.emplace_back("Vary", "Accept-Encoding");
  return response;
}

Task<Response> show(const EmbeddedFile& file, const Request& request) {
  Response response = file_response(file, request);
  const bool is_page = file.path == "/";
  response.headers.emplace_back("Cache-Control", is_page ? "no-cache" : "public, max-age=31536000, immutable");
  if (is_page) {
    response.headers.emplace_back("Content-Security-Policy", kPolicy);
    response.headers.emplace_back("Referrer-Policy", "no-referrer");
    response.headers.emplace_back("Cross-Origin-Opener-Policy", "same-origin");
  }
  co_return response;
}

Task<Response> show_manual(const Request& request) {
  const bool has_name = request.path.size() > kManualPath.size();
  const std::string name = has_name ? request.path.substr(kManualPath.size()) : std::string(kManualContents) + ".md";
  const EmbeddedFile* file = manual_file(name);
  if (file == nullptr && name.ends_with(".md"))
    if (const auto place = moved_to(name, "")) file = manual_file(place->page + ".md");
  if (file == nullptr) co_return refuse(404, "the manual has no such file; /docs lists its pages");
  Response response = file_response(*file, request);
  response.headers.emplace_back("Cache-Control", "no-cache");
  response.headers.emplace_back("Content-Security-Policy", kManualPolicy);
  co_return response;
}

}  // namespace

void add_web_page(Routes& routes) {
  for (const EmbeddedFile& file : console_files())
    routes.add_file(file.path, [&file](const Request& request) { return show(file, request); });
  routes.add_file("/docs", show_manual);
  routes.add_file(kManualPath, show_manual);
}

}  // namespace ringlet::http
