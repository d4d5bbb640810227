// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/jobs/copy.hpp"

#include "agents/mysql/jobs/copy_places.hpp"
#include "agents/mysql/jobs/copy_stream.hpp"
#include "agents/mysql/server/owner.hpp"
#include "agents/mysql/server/private_server.hpp"

namespace systole::mysql {
namespace {

Result<CopyPosition> copy_by_clone(const Settings& settings, const std::string& workspace,
                                   const CopyTransport& transport) {
  const Owner owner(settings);
  const std::string home = workspace + "/.clone", clone = home + "/clone";
  if (const auto made = owner.provide_folder(home, 0700); !made) return made.error();
  if (const auto cloned = transport.clone(clone); !cloned) return cloned.error();
  if (const auto moved = move_up(clone, database_in(workspace), owner); !moved) return moved.error();
  return CopyPosition{};
}

Result<CopyPosition> copy_by_backup(const Settings& settings, const std::string& folder, const CopyTransport& transport,
                                    Deadline deadline) {
  if (const auto written = transport.back_up(folder); !written) return written.error();
  const auto place = place_of_backup(settings, folder);
  if (!place) return place.error();
  // Ask before prepare_copy(), which may take long: the server deletes old logs.
  auto position = transport.locate(*place);
  if (!position) return position;
  if (const auto ready = prepare_copy(settings, folder, deadline.at()); !ready) return ready.error();
  if (const auto labelled = copy_label(settings.datadir, folder); !labelled) return labelled.error();
  return position;
}

}  // namespace

Result<CopyPosition> make_copy(const Settings& settings, const std::string& workspace, const CopyTransport& transport,
                               Deadline deadline) {
  if (const auto made = create_workspace(settings, workspace); !made) return made.error();
  auto copied = settings.traits().clones ? copy_by_clone(settings, workspace, transport)
                                         : copy_by_backup(settings, database_in(workspace), transport, deadline);
  if (copied) return copied;
  const auto gone = remove_tree(workspace);
  return gone ? copied.error() : Error{copied.error().code, copied.error().what + "; " + gone.error().what};
}

}  // namespace systole::mysql
