// SPDX-License-Identifier: GPL-2.0-or-later
// See switch_over.hpp.
#include "tools/web/switch_over.hpp"

#include <fmt/format.h>
#include <stdlib.h>
#include <unistd.h>

#include <utility>

#include "common/base/handles.hpp"
#include "common/base/text.hpp"
#include "tools/commands.hpp"
#include "tools/continuity.hpp"
#include "tools/simulate/what_if.hpp"
#include "tools/status.hpp"

namespace systole::web {
namespace {

/// How long the cluster prefers the node. After that, the database stays where it is.
constexpr Duration preferred_for = 120s;

/// A file that is deleted with this object.
class Draft {
 public:
  explicit Draft(std::string_view text) {
    const Fd file(::mkstemp(path_.data()));
    complete_ = file && ::write(file.get(), text.data(), text.size()) == std::ssize(text);
  }
  ~Draft() { ::unlink(path_.c_str()); }
  Draft(const Draft&) = delete;
  Draft& operator=(const Draft&) = delete;
  const std::string& path() const { return path_; }
  bool is_complete() const { return complete_; }

 private:
  std::string path_ = "/tmp/systole-XXXXXX";
  bool complete_ = false;
};

/// Adds a constraint to the CIB. libxml2 prints an empty element as <constraints/>.
std::string with_constraint(std::string cib, const std::string& constraint) {
  constexpr std::string_view empty = "<constraints/>", end = "</constraints>";
  if (const auto at = cib.find(empty); at != std::string::npos)
    return cib.replace(at, empty.size(), fmt::format("<constraints>{}</constraints>", constraint));
  if (const auto at = cib.find(end); at != std::string::npos) cib.insert(at, constraint);
  return cib;
}

}  // namespace

int switch_over(tools::Surroundings& here, const std::string& resource, const std::string& node) {
  return tools::move_resource(here, {.resource = resource, .node = node, .lasts = preferred_for}, {});
}

int show_switch_over(tools::Surroundings& here, const std::string& resource, const std::string& node) {
  const auto situation = tools::gather_situation(*here.daemon);
  if (!situation) return tools::fail(here, "systole", situation.error());
  const cib::Resource* const top = cib::find_top(situation->configuration, ResourceId{resource});
  if (top == nullptr) return tools::fail(here, "systole", {Errc::not_found, "there is no resource " + resource});
  const auto cib = here.daemon->ask(wire::ipc::QueryCib{});
  if (!cib) return tools::fail(here, "systole", cib.error());
  const Draft draft(with_constraint(
      cib->text,
      fmt::format(R"(<rsc_location id="systole-web-switch" rsc="{}" role="Promoted" node="{}" score="INFINITY"/>)",
                  escape_xml(cib::id_of(*top).value), escape_xml(node))));
  if (!draft.is_complete()) return tools::fail(here, "systole", errno_error("cannot write a temporary file"));
  const int code = tools::what_if(here, {.steps = {{tools::Step::What::apply, draft.path()}}});
  const std::string event = fmt::format("the configuration of {} is applied", draft.path());
  if (const auto at = here.out.find(event); at != std::string::npos)
    here.out.replace(at, event.size(), fmt::format("{} should be promoted on {}", resource, node));
  return code;
}

}  // namespace systole::web
