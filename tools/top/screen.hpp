// SPDX-License-Identifier: GPL-2.0-or-later
// What `systole top` shows, and what its keys do. It knows no terminal: main.cpp draws the lines and reads the keys.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "common/client/daemon_link.hpp"
#include "health/incidents.hpp"
#include "health/status.hpp"
#include "services/control/what_if.hpp"

namespace systole::top {

enum class Tone { plain, good, warning, bad, heading, bar };

struct Line {
  std::string text = {};
  Tone tone = Tone::plain;
  bool selected = false;
};
using Lines = std::vector<Line>;

/// Keys are characters. The arrow keys are passed as these.
inline constexpr int key_up = 'k', key_down = 'j', key_escape = 27;

class Screen {
 public:
  /// `daemon` must outlive this object.
  explicit Screen(DaemonLink& daemon) : daemon_(daemon) {}

  /// Asks crmd for the present state. If it does not answer, the screen says so instead of showing an old state.
  void update();
  /// Returns false if the user wants to quit. Only 'y' after a dry run changes the cluster.
  bool press(int key);
  /// Returns exactly `height` lines of at most `width` bytes, without control characters.
  Lines draw(std::size_t width, std::size_t height);

 private:
  /// A line that can be selected. One of the names is empty.
  struct Item {
    std::string node = {}, resource = {};
    bool operator==(const Item&) const = default;
  };
  struct Dialog {
    std::string title, text;
    std::optional<control::Interaction> waits = {};  // for confirmation
    std::vector<control::Interaction> choices = {};  // of a node, by the keys 1 to 9
    std::size_t first_line = 0;
  };

  std::vector<Item> items() const;
  void move_selection(int by);
  void press_in_dialog(int key);
  void open(const control::Interaction& interaction);
  void choose_destination();
  Lines table() const;
  Lines overview(std::size_t width, std::size_t height) const;
  std::string keys() const;

  DaemonLink& daemon_;
  Result<health::StatusView> view_ = Error{};
  wire::ipc::ChronicleReply chronicle_;
  std::vector<health::Incident> incidents_;
  Item selected_;
  std::optional<Dialog> dialog_;
};

}  // namespace systole::top
