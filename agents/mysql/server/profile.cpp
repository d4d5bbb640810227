// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/server/profile.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "agents/mysql/server/unsafe_settings.hpp"
#include "common/base/glob.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr std::string_view local_variables =
    // Identity and build
    "hostname server_id server_u*id report_* version* innodb_version build_id license have_* system_time_zone user "
    // Places and certificates
    "*dir *_dirs *_dir_path *_director* chroot *socket port *_port *_address skip_networking pid_file init_file "
    "*_log_file log_slow_query_file server_audit_file_path innodb_temp_data_file_path log_error* *ssl_ca* *ssl_cert "
    "*ssl_crl* *ssl_key lower_case_file_system "
    // Roles and replication
    "read_only super_read_only event_scheduler *gtid_* rpl_* slave_* replica* *relay_log* *_skip_counter skip_*_start "
    "log_bin log_bin_basename log_bin_index log_*_updates binlog_transaction_dependency_* extra_* clone_* wsrep_* "
    "performance_schema* storage_engine max_connect_errors "
    // Hardware, and what the server derives from it or from other variables
    "*_io_threads innodb_purge_threads *_read_threads *_writer_threads innodb_*_cells "
    "*_instances thread_pool_size innodb_page_cleaners *open_files* back_log host_cache_size "
    "thread_cache_size large_page* locked_in_memory temptable_max_ram innodb_buffer_pool_*_* innodb_io_capacity* "
    "innodb_*_aio innodb_flush_method innodb_*_file_buffering innodb_*_write_through innodb_log_file_mmap "
    "innodb_log_write_ahead_size innodb_doublewrite_* innodb_numa_* innodb_dedicated_server "
    // Diagnosis and repair
    "general_log innodb_monitor_* innodb_ft_aux_table innodb_fast_shutdown innodb_force_recovery skip_grant_tables";

constexpr std::string_view tuning_variables =
    "*_buffer_size *_cache key_cache_* query_cache_* innodb_buffer_pool_size innodb_log_* innodb_redo_log_capacity "
    "innodb_undo_* *slow_* long_query_time log_queries_not_using_indexes min_examined_row_limit log_warnings "
    "*expire_logs_* max_binlog_size innodb_adaptive_* innodb_flush* innodb_lru_* innodb_max_dirty_* innodb_purge_* "
    "innodb_*spin_* innodb_old_blocks_* innodb_*read_ahead* innodb_print_* innodb_status_* userstat";

constexpr std::size_t shown_bytes_max = 1024;  // SHOW VARIABLES cuts longer values off

Result<void> read_pairs(const CheckedServer& server, const std::string& query, Profile::Values& into) {
  const auto rows = server.ask(query, server.deadline);
  if (!rows) return rows.error();
  for (const auto& row : *rows) {
    if (row.size() != 2) return Error{Errc::invalid, "the server's answer is not valid"};
    into[lower(row[0])] = row[1];
  }
  return {};
}

std::string utc_offset_on(int day_of_year) {
  return fmt::format("TIME_FORMAT(TIMEDIFF(CONVERT_TZ({0}, '+00:00', @@global.time_zone), {0}), '%H:%i')",
                     fmt::format("TIMESTAMP(MAKEDATE(YEAR(UTC_DATE()), {}))", day_of_year));
}

}  // namespace

Result<Profile> read_profile(const CheckedServer& server) {
  Profile profile;
  if (const auto read = read_pairs(server, "SHOW GLOBAL VARIABLES", profile.variables); !read) return read.error();
  if (profile.variables.empty()) return Error{Errc::invalid, "the server shows no variables"};
  Profile::Values answer;
  for (auto& [name, value] : profile.variables) {
    if (value.size() >= shown_bytes_max && kind_of_variable(name) != VariableKind::local) {
      if (const auto read = read_pairs(server, "SELECT 'whole', @@global." + sql_identifier(name), answer); !read)
        return read.error();
      value = answer["whole"];
    }
    if (name == "init_connect") value = server.dialect.without_refusal(value);
  }
  const std::string plugins = fmt::format(
      "SELECT PLUGIN_NAME, IFNULL(PLUGIN_LIBRARY, '') FROM information_schema.PLUGINS WHERE PLUGIN_STATUS = 'ACTIVE' "
      "AND "
      "PLUGIN_NAME NOT RLIKE '^(rpl_semi_sync|clone$|mysqlx)'{}",
      server.dialect.is_mysql() ? " UNION SELECT component_urn, '' FROM mysql.component" : "");
  if (const auto read = read_pairs(server, plugins, profile.plugins); !read) return read.error();
  const std::string offsets =
      fmt::format("SELECT 'offsets', CONCAT({}, '/', {})", utc_offset_on(15), utc_offset_on(196));
  if (const auto read = read_pairs(server, offsets, answer); !read) return read.error();
  profile.utc_offsets = answer["offsets"];
  return profile;
}

VariableKind kind_of_variable(const std::string& name) {
  if (matches_one_of(local_variables, name) || is_guarded_variable(name)) return VariableKind::local;
  return matches_one_of(tuning_variables, name) ? VariableKind::tuning : VariableKind::behaviour;
}

std::vector<Finding> compare_profiles(const Profile& here, const Profile& there, std::string_view node) {
  Finding behaviour{
      Check::settings, Severity::serious,
      fmt::format(
          "this server behaves differently from that on {}, which applications notice after a failover. Make the "
          "configurations equal{}, then run 'systole mysql restart'. What INSTALL has added on the primary comes with "
          "'systole mysql reseed':",
          node, here.variables.contains("persisted_globals_load") ? " (some variables need SET PERSIST)" : "")};
  Finding tuning{Check::settings, Severity::note,
                 fmt::format("this server is tuned differently from that on {}:", node)};
  const auto add = [&](Finding& finding, const std::string& subject, const std::string& how) {
    finding.subjects.push_back(without_controls(subject));
    finding.text += "\n    " + without_controls(subject + " " + how);
  };
  if (here.utc_offsets != there.utc_offsets)
    add(behaviour, "the time zone",
        fmt::format("is {} from UTC here and {} on {}, in January/July (see timedatectl)", here.utc_offsets,
                    there.utc_offsets, node));
  const auto package_of = [](const std::string& plugin) {
    constexpr std::string_view provider = "provider_";
    return plugin.starts_with(provider)
               ? fmt::format(" (on Debian, in the package mariadb-plugin-provider-{})", plugin.substr(provider.size()))
               : "";
  };
  for (const auto& [name, library] : there.plugins)
    if (!here.plugins.contains(name))
      add(behaviour, "plugin " + name, fmt::format("is active only on {}{}", node, package_of(name)));
  for (const auto& [name, library] : here.plugins)
    if (!there.plugins.contains(name)) add(behaviour, "plugin " + name, "is active only here" + package_of(name));
  for (const auto& [name, value] : here.variables) {
    const auto other = there.variables.find(name);
    if (other == there.variables.end() || other->second == value) continue;
    if (const VariableKind kind = kind_of_variable(name); kind != VariableKind::local)
      add(kind == VariableKind::tuning ? tuning : behaviour, name,
          fmt::format("is '{}' here and '{}' on {}", value, other->second, node));
  }
  std::vector all{behaviour, tuning};
  std::erase_if(all, [](const Finding& each) { return each.subjects.empty(); });
  return all;
}

}  // namespace systole::mysql
