// A secret is asked of /dev/tty: standard input may be a file of statements.
#include "cli/shell/terminal/terminal.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <cstdlib>
#include <string_view>

namespace ringlet::cli {

size_t terminal_width() {
  winsize size{};
  return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

size_t terminal_height() {
  winsize size{};
  return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 ? size.ws_row : 24;
}

bool can_edit() {
  const char* kind = std::getenv("TERM");
  return isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1 && kind != nullptr && *kind != '\0' &&
         std::string_view(kind) != "dumb";
}

std::optional<std::string> ask_secret(const std::string& prompt) {
  const int terminal = ::open("/dev/tty", O_RDWR | O_CLOEXEC);
  termios before{};
  if (terminal < 0 || tcgetattr(terminal, &before) != 0) {
    if (terminal >= 0) ::close(terminal);
    return std::nullopt;
  }
  termios silent = before;
  silent.c_lflag |= ICANON | ISIG;
  silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
  silent.c_iflag |= ICRNL;
  tcsetattr(terminal, TCSADRAIN, &silent);
  (void)!::write(terminal, prompt.data(), prompt.size());
  char line[4096];
  const ssize_t got = ::read(terminal, line, sizeof line);
  (void)!::write(terminal, "\n", 1);
  tcsetattr(terminal, TCSADRAIN, &before);
  ::close(terminal);
  if (got <= 0) return std::nullopt;
  std::string secret(line, static_cast<size_t>(got));
  if (secret.ends_with('\n')) secret.pop_back();
  return secret;
}

}  // namespace ringlet::cli
