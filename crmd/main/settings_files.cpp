// SPDX-License-Identifier: GPL-2.0-or-later
#include "crmd/main/settings_files.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>

#include "common/config/change_lock.hpp"
#include "common/config/key_file.hpp"
#include "common/config/reload.hpp"
#include "common/config/timing.hpp"
#include "common/config/write_cluster_conf.hpp"
#include "common/os/files.hpp"
#include "common/os/staged_files.hpp"

namespace systole {
namespace {

Result<std::string> edited_conf(const SettingsFiles& files, const wire::ipc::EditSettings& edit) {
  if (!edit.removed.empty()) return config::without_node(files.conf, edit.removed, files.conf_path);
  if (edit.added.empty()) return config::with_words(files.conf, edit.words, files.conf_path);
  const auto grown = config::with_node(files.conf, {edit.added, edit.addresses, edit.is_witness}, files.conf_path);
  if (!grown) return grown.error();
  if (grown->id.value == edit.added_id) return grown->text;
  return Error{Errc::refused,
               "its cluster.conf lists other nodes, perhaps one whose join was interrupted: run 'systole node remove' "
               "for that one"};
}

Result<std::string> edited_keys(const SettingsFiles& files, const wire::ipc::EditSettings& edit) {
  if (edit.keys.empty()) return files.keys;
  const auto keys = config::parse_keys(edit.keys, "the new keys");
  if (!keys) return keys.error();
  return config::with_keys(files.keys, *keys);
}

}  // namespace

Result<SettingsFiles> SettingsFiles::read(const std::string& conf_path) {
  const auto text = read_file(conf_path);
  if (!text) return text.error();
  const auto conf = config::parse_cluster_conf(*text, conf_path);
  if (!conf) return conf.error();
  const auto keys = config::read_key_text(conf->key_file);
  if (!keys) return keys.error();
  return SettingsFiles{conf_path, *text, conf->key_file, *keys};
}

Result<SettingsFiles> SettingsFiles::edited(const wire::ipc::EditSettings& edit) const {
  const auto new_conf = edited_conf(*this, edit), new_keys = edited_keys(*this, edit);
  if (!new_conf || !new_keys) return new_conf ? new_keys.error() : new_conf.error();
  const auto parsed = config::parse_cluster_conf(*new_conf, conf_path);
  if (!parsed) return parsed.error();
  if (const auto timing = config::timing_of(*parsed, true); !timing) return timing.error();
  return SettingsFiles{conf_path, *new_conf, keys_path, *new_keys};
}

bool SettingsFiles::are_in_force(const Setting& running) const {
  const auto parsed = config::parse_cluster_conf(conf, conf_path);
  const auto parsed_keys = config::parse_keys(keys, keys_path);
  if (!parsed || !parsed_keys || *parsed_keys != running.keys) return false;
  const config::Differences found = config::compare(running.conf, *parsed, running.conf.nodes[running.self].id);
  return found.live.empty() && found.need_restart.empty();
}

Result<void> SettingsFiles::write() const {
  StagedFiles files;
  if (const auto staged = files.replace(keys_path, keys); !staged) return staged;
  if (const auto staged = files.replace(conf_path, conf); !staged) return staged;
  return files.put();
}

bool may_have_request(const std::string& conf_path) {
  return ::access(config::request_file_of(conf_path).c_str(), F_OK) == 0 || errno != ENOENT;
}

Result<void> write_request(const std::string& conf_path, const std::string& bytes) {
  const std::string path = config::request_file_of(conf_path);
  if (!bytes.empty()) return write_file(path, bytes, true, 0600);
  if (const auto removed = remove_file(path); !removed) return removed;
  return flush_folder(folder_of(path));
}

Result<void> set_settings_aside(const std::string& conf_path) {
  if (const auto removed = write_request(conf_path, ""); !removed) return removed;
  if (std::rename(conf_path.c_str(), (conf_path + ".removed").c_str()) != 0 && errno != ENOENT)
    return errno_error(fmt::format("cannot rename {}", conf_path));
  return flush_folder(folder_of(conf_path));
}

}  // namespace systole
