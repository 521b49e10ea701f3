// Refused with the address: redirections, and answers that do not tell their length.
#include "cli/transfer/dataset/web_file.h"

#include <algorithm>
#include <charconv>

#include "core/base/ascii.h"
#include "net/client/node_address.h"

namespace ringlet::cli {
namespace {

constexpr size_t kHeadBytesMax = 64u << 10;

std::unexpected<Error> wrong(const std::string& url, const std::string& what) {
  return fail(Errc::io, url + ": " + what);
}

Result<ClientSocket> reach(const WebAddress& server) {
  auto socket = ClientSocket::connect(server.host, server.port, {.wanted = server.tls}, kServerSilentSecondsMax);
  if (socket || socket.error().code == Errc::timeout) return socket;
  return fail(Errc::io, "cannot reach " + join_host_port(server.host, server.port));
}

std::string request(const char* method, const WebAddress& folder, const std::string& name, const std::string& more) {
  return std::string(method) + " " + folder.path + "/" + name +
         " HTTP/1.1\r\nHost: " + join_host_port(folder.host, folder.port) + "\r\nConnection: close\r\n" + more + "\r\n";
}

struct Head {
  int status = 0;
  std::optional<uint64_t> length;
};

// Reads the head of the answer; what came behind it stays in `read`.
Result<Head> read_head(ClientSocket& socket, const std::string& url, Bytes& read) {
  size_t end;
  while ((end = read.find("\r\n\r\n")) == Bytes::npos) {
    char piece[4096];
    TRY(const size_t got, socket.receive(piece));
    if (got == 0 || read.size() > kHeadBytesMax) return wrong(url, "the response is not HTTP");
    read.append(piece, got);
  }
  Head head;
  if (read.starts_with("HTTP/1.") && read.size() > 12) (void)std::from_chars(&read[9], &read[12], head.status);
  const std::string lines = lower_case(read.substr(0, end + 2));
  constexpr std::string_view kLength = "\r\ncontent-length:";
  if (const size_t at = lines.find(kLength); at != std::string::npos) {
    const size_t digits = std::min(lines.find_first_not_of(' ', at + kLength.size()), lines.size());
    uint64_t length = 0;
    if (std::from_chars(&lines[digits], lines.data() + lines.size(), length).ec == std::errc{}) head.length = length;
  }
  read.erase(0, end + 4);
  return head;
}

}  // namespace

Result<WebAddress> WebAddress::parse(std::string_view text) {
  WebAddress address;
  address.tls = text.starts_with("https://");
  if (!address.tls && !text.starts_with("http://"))
    return fail(Errc::config, "'" + std::string(text) + "' is neither a directory nor a URL such as https://HOST/PATH");
  text.remove_prefix(address.tls ? 8 : 7);
  while (text.ends_with('/')) text.remove_suffix(1);
  const size_t slash = std::min(text.find('/'), text.size());
  if (text.find_first_of(" \r\n\t") != std::string_view::npos)
    return fail(Errc::config, "spaces in a URL must be written as %20");
  TRY(const HostPort named, parse_host_port(text.substr(0, slash)));
  address.host = named.host;
  address.port = named.port.value_or(address.tls ? 443 : 80);
  address.path = text.substr(slash);
  return address;
}

std::string WebAddress::url(const std::string& name) const {
  return (tls ? "https://" : "http://") + join_host_port(host, port) + path + "/" + name;
}

Result<std::unique_ptr<WebFile>> WebFile::get(const WebAddress& folder, const std::string& name) {
  auto file = std::make_unique<WebFile>();
  file->url_ = folder.url(name);
  TRY(file->socket_, reach(folder));
  TRY_STATUS(file->socket_.send_all(request("GET", folder, name, "")));
  TRY(const Head head, read_head(file->socket_, file->url_, file->read_));
  if (head.status == 404) return fail(Errc::not_found, file->url_ + " was not found");
  if (head.status != 200)
    return wrong(file->url_, "the server responded with HTTP status " + std::to_string(head.status));
  if (!head.length) return wrong(file->url_, "the server sent no Content-Length");
  file->left_ = *head.length;
  return file;
}

Result<Bytes> WebFile::read(size_t most) {
  most = static_cast<size_t>(std::min<uint64_t>(most, left_));
  Bytes piece = read_.substr(0, most);
  read_.erase(0, piece.size());
  if (piece.empty() && most > 0) {  // what has come: a server that trickles must not keep a node from stopping
    resize_for_overwrite(piece, most);
    TRY(const size_t got, socket_.receive(piece));
    piece.resize(got);
    if (got == 0) return wrong(url_, "the server closed the connection before the end of the file");
  }
  left_ -= piece.size();
  return piece;
}

Status WebFile::put(const WebAddress& folder, const std::string& name, uint64_t bytes,
                    const std::function<Result<Bytes>()>& read) {
  TRY(ClientSocket socket, reach(folder));
  TRY_STATUS(socket.send_all(request("PUT", folder, name, "Content-Length: " + std::to_string(bytes) + "\r\n")));
  while (true) {
    TRY(const Bytes piece, read());
    if (piece.empty()) break;
    TRY_STATUS(socket.send_all(piece));
  }
  Bytes rest;
  TRY(const Head head, read_head(socket, folder.url(name), rest));
  if (head.status / 100 == 2) return {};
  return wrong(folder.url(name), "the server rejected the upload with HTTP status " + std::to_string(head.status));
}

}  // namespace ringlet::cli
