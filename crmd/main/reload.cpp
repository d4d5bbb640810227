// SPDX-License-Identifier: GPL-2.0-or-later
// Reads cluster.conf and the keys again, after a SIGHUP or `systole reload`. The worker reads the files; then the core
// says whether the list of nodes may change; only then are the changes applied, all of them.
// Also edits these files for the tools of any node (ADR 65).
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <csignal>

#include "common/base/exit_codes.hpp"
#include "common/base/names.hpp"
#include "common/base/result.hpp"
#include "common/config/change_lock.hpp"
#include "common/config/reload.hpp"
#include "crmd/main/daemon.hpp"

namespace systole {

namespace ipc = wire::ipc;

void Daemon::reload(Answer answer) {
  worker_.run([this, answer]() -> io::WorkerThread::AtHome {
    return [this, answer, read = read_again(options_)] {
      if (!read) return refuse_reload(answer, read.error());
      propose(answer, *read);
    };
  });
}

void Daemon::refuse_reload(const Answer& answer, const Failure& why) {
  log_.warning("reload: {}; nothing was changed", why.what);
  answer(ipc::Reply{why.exit_code, why.what + "; nothing was changed", {}, {}});
}

/// Checks the new configuration and proposes it to the core. If a single change needs a restart, all changes are
/// refused, because the administrator has not written a configuration with only a part of them.
void Daemon::propose(const Answer& answer, const Setting& read) {
  const config::NodeConf& self = setting_.conf.nodes[setting_.self];
  const config::Differences differences = config::compare(setting_.conf, read.conf, self.id);
  if (!differences.need_restart.empty())
    return refuse_reload(
        answer, {exit_code::configuration,
                 fmt::format("{} cannot be reloaded, because it changes {}. Restart crmd on one node after the other",
                             options_.config, fmt::join(differences.need_restart, ", "))});
  // Do everything that may fail before the core applies the list of nodes.
  if (pinger_)
    if (const auto done = pinger_->set_targets(read.conf.ping_targets); !done)
      return refuse_reload(answer, {exit_code::permission, done.error().what});
  Proposal proposal{answer, read, differences.live};
  proposal.setting.timing = setting_.timing;
  if (read.keys != setting_.keys)
    proposal.news.push_back(read.keys.front() == setting_.keys.front()
                                ? fmt::format("{} key(s), sealing with the same one", read.keys.size())
                                : fmt::format("{} key(s), sealing with another one", read.keys.size()));
  controller::Config core = core_config(proposal.setting, options_);
  proposals_.push_back(std::move(proposal));
  put(controller::Reconfigure{std::move(core.membership.nodes)});
}

void Daemon::perform(const controller::Reconfigured& effect) {
  const Proposal proposal = std::move(proposals_.front());
  proposals_.pop_front();
  if (effect.refused) {
    if (pinger_) ensure(pinger_->set_targets(setting_.conf.ping_targets).has_value());
    return refuse_reload(proposal.answer, {exit_code::error, *effect.refused});
  }
  take_over(proposal.setting);
  const std::string text = proposal.news.empty()
                               ? fmt::format("{} and its keys have not changed", options_.config)
                               : fmt::format("{} was reloaded: {}", options_.config, fmt::join(proposal.news, "; "));
  log_.notice("reload: {}", text);
  proposal.answer(ipc::Reply{exit_code::ok, text, {}, {}});
}

void Daemon::perform(const controller::ApplySettings& effect) {
  const Answer answer = [this, asker = effect.asker, client = effect.client](const ipc::Reply& reply) {
    put(controller::SettingsApplied{asker, client, reply});
  };
  if (effect.edit.request) return store_request(*effect.edit.request, answer);
  ipc::EditSettings edit = effect.edit;
  const auto keys = edit.keys.empty() ? edit.keys : key_receiver_.open(edit.keys);
  if (!keys) return answer({exit_code::not_connected, "the keys were not sealed for this process"});
  edit.keys = *keys;
  worker_.run(
      [this, answer, edit, public_key = key_receiver_.public_key(), running = setting_]() -> io::WorkerThread::AtHome {
        const auto says = [&](int code, std::string text) -> io::WorkerThread::AtHome {
          return [answer, code, text] { answer({code, text, {}, {}}); };
        };
        const auto failed = [&](const Error& error) { return says(exit_code::configuration, error.what); };
        if (edit.asks_for_turn) {
          const auto busy = config::is_locked(config::change_lock_in(options_.run_directory));
          if (!busy) return failed(busy.error());
          if (*busy) return says(exit_code::exists, "another command is changing the settings there");
          return says(may_have_request(options_.config) ? exit_code::needs_force : exit_code::ok, "");
        }
        if (edit.removed == running.conf.nodes[running.self].name) {
          if (edit.dry_run) return says(exit_code::needs_force, "");
          if (const auto done = set_settings_aside(options_.config); !done) return failed(done.error());
          return [this, answer] {
            answer({exit_code::needs_force, "", {}, {}});
            if (!leaving_) signalled(SIGTERM);
          };
        }
        const auto before = SettingsFiles::read(options_.config);
        const auto after = before ? before->edited(edit) : before;
        if (!after) return failed(after.error());
        if (*after == *before && after->are_in_force(running)) return says(exit_code::ok, public_key);
        if (edit.dry_run) return says(exit_code::needs_force, public_key);
        if (const auto written = after->write(); !written) return failed(written.error());
        const auto wanted = read_again(options_);
        const auto fit = wanted ? try_successor(options_.command_line) : Error{Errc::invalid, wanted.error().what};
        if (fit) return [this, answer, before = *before, wanted = *wanted] { put_into_force(before, wanted, answer); };
        const auto restored = before->write();
        return failed(restored ? fit.error() : restored.error());
      });
}

void Daemon::store_request(const std::string& bytes, const Answer& answer) {
  worker_.run([this, bytes, answer]() -> io::WorkerThread::AtHome {
    // If the command has died meanwhile, another node may have got the turn.
    const auto locked = config::is_locked(config::change_lock_in(options_.run_directory));
    const auto stored = locked && *locked ? write_request(options_.config, bytes)
                                          : Error{Errc::refused, "the command does not hold the lock"};
    return [this, answer, stored, exists = may_have_request(options_.config)] {
      follow_request(exists);
      answer(stored ? ipc::Reply{} : ipc::Reply{exit_code::io, stored.error().what});
    };
  });
}

/// The companion waits for the command's lock, so it takes over when the command ends, for whatever reason.
void Daemon::follow_request(bool exists) {
  ipc::SetAttribute published{settings_request_attribute, "", {}, {}, true};
  if (exists) {
    published.value = "true";
    resumer_.want(std::vector<std::string>{"config", "resume"});
  } else {
    resumer_.end();
  }
  put(controller::ClientRequest{0, published, "root"});
}

/// Files that a reload refuses are restored: the next start would take them without its checks.
void Daemon::put_into_force(const SettingsFiles& before, const Setting& wanted, const Answer& answer) {
  const NodeId self = setting_.conf.nodes[setting_.self].id;
  // A reload refuses to remove a member that is up, but the only node needs its witness until it has the new list.
  const bool drops_witness = wanted.conf.nodes.size() == 1 && setting_.conf.has_witness();
  if (drops_witness || !config::compare(setting_.conf, wanted.conf, self).need_restart.empty()) {
    answer({exit_code::needs_force, "", {}, {}});
    if (wanted.conf.nodes.size() == 1) return put(controller::ReexecAlone{});
    return put(controller::ClientRequest{0, ipc::Reexec{}, "root"});
  }
  propose(
      [this, before, answer](const ipc::Reply& reply) {
        if (reply.exit_code == exit_code::ok) return answer(reply);
        worker_.run([before, answer, reply]() -> io::WorkerThread::AtHome {
          const auto restored = before.write();
          return [=] { answer(restored ? reply : ipc::Reply{exit_code::io, restored.error().what, {}, {}}); };
        });
      },
      wanted);
}

void Daemon::take_over(const Setting& wanted) {
  // The addresses are valid, because this was checked when cluster.conf was parsed.
  ensure(links_->reconfigure(peer_addresses(wanted), sealer_of(wanted)).has_value());
  if (!(wanted.conf.logging == setting_.conf.logging)) {
    Log fresh;
    open_log(fresh, wanted.conf.logging);
    log_ = std::move(fresh);
  }
  setting_ = wanted;
}

}  // namespace systole
