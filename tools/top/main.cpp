// SPDX-License-Identifier: GPL-2.0-or-later
// systole-top, which `systole top` runs: draws the screen with ncurses, and passes the keys on.
#include <fmt/format.h>
#include <unistd.h>

#include <clocale>
#include <cstdlib>

#include "common/base/exit_codes.hpp"
#include "common/os/clock.hpp"
#include "tools/top/screen.hpp"

#define NCURSES_NOMACROS  // they have names such as move and erase
#include <curses.h>

namespace {

using namespace systole;
using top::Tone;

void set_up_terminal() {
  ::cbreak();
  ::noecho();
  ::keypad(stdscr, true);
  ::curs_set(0);
  ::set_escdelay(50);
  if (!::has_colors() || std::getenv("NO_COLOR") != nullptr) return;
  ::start_color();
  ::use_default_colors();
  ::init_pair(static_cast<short>(Tone::good), COLOR_GREEN, -1);
  ::init_pair(static_cast<short>(Tone::warning), COLOR_YELLOW, -1);
  ::init_pair(static_cast<short>(Tone::bad), COLOR_RED, -1);
}

void show(top::Screen& screen) {
  ::erase();
  int row = 0;
  for (const top::Line& line : screen.draw(static_cast<std::size_t>(COLS), static_cast<std::size_t>(LINES))) {
    const bool has_colour = line.tone != Tone::bar && line.tone != Tone::heading;
    const attr_t style = line.selected || line.tone == Tone::bar                ? A_REVERSE
                         : line.tone == Tone::heading || line.tone == Tone::bad ? A_BOLD
                                                                                : A_NORMAL;
    ::mvaddstr(row, 0, line.text.c_str());
    ::mvchgat(row++, 0, -1, style, static_cast<short>(has_colour ? line.tone : Tone::plain), nullptr);
  }
  ::refresh();
}

}  // namespace

int main() {
  std::setlocale(LC_CTYPE, "");
  if (::isatty(STDIN_FILENO) != 1 || ::isatty(STDOUT_FILENO) != 1 || ::newterm(nullptr, stdout, stdin) == nullptr) {
    fmt::print(stderr, "systole top: this needs a terminal of a known type (TERM); use 'systole status' instead\n");
    return exit_code::usage;
  }
  set_up_terminal();
  SocketLink daemon;
  daemon.set_timeout(10s);
  top::Screen screen(daemon);
  for (Time next{}; ::isatty(STDIN_FILENO) == 1;) {  // the terminal may hang up without a signal
    if (boot_time() >= next) {
      screen.update();
      next = boot_time() + 1s;
    }
    show(screen);
    ::timeout(poll_ms(next));
    const int key = ::getch();
    if (!screen.press(key == KEY_UP ? top::key_up : key == KEY_DOWN ? top::key_down : key)) break;
  }
  ::endwin();
  return exit_code::ok;
}
