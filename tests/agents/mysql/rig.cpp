// SPDX-License-Identifier: GPL-2.0-or-later
// The nodes' datadirs are copies of one new database, which each test program creates once.
#include "tests/agents/mysql/rig.hpp"

#include <fmt/format.h>
#include <grp.h>
#include <gtest/gtest.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "agents/kit/agent.hpp"
#include "agents/mysql/server/sampler.hpp"
#include "agents/mysql/store/cluster_manager.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "common/base/text.hpp"
#include "common/os/child.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "tests/places/places.hpp"

namespace systole::mysql {

namespace {

namespace fs = std::filesystem;

std::string user_name() {
  return ::getpwuid(::geteuid())->pw_name;
}

/// Another user than root, as in production, so that the tests cover what root does with the server's files.
const passwd& server_user() {
  return ::geteuid() == 0 ? *::getpwnam("nobody") : *::getpwuid(::geteuid());
}

std::string whole_file(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  std::ostringstream text;
  text << in.rdbuf();
  return std::move(text).str();
}

void write_text(const std::string& path, const std::string& text) {
  fs::create_directories(fs::path(path).parent_path());
  std::ofstream(path, std::ios::binary) << text;
}

/// Each server has its own tmpdir, because a starting server deletes all temporary tables there, even those of other
/// servers.
Environment plain_environment(const std::string& temporary) {
  return {{"PATH", "/usr/sbin:/usr/bin:/sbin:/bin"}, {"LC_ALL", "C"}, {"TMPDIR", temporary}};
}

void add_to(Environment& env, const Extra& extra) {
  for (const auto& [name, value] : extra) {
    const bool parameter = name.starts_with("CRM_") || (!name.empty() && name.front() >= 'a' && name.front() <= 'z');
    env[parameter ? "OCF_RESKEY_" + name : name] = value;
  }
}

std::string fresh_folder() {
  std::string pattern = std::filesystem::temp_directory_path() / "systole-mysql-test-XXXXXX";
  if (::mkdtemp(pattern.data()) == nullptr || ::chmod(pattern.c_str(), 0755) != 0) ADD_FAILURE() << "mkdtemp";
  return pattern;
}

struct Template {
  explicit Template(Product product) : folder(fresh_folder()) {
    fs::create_directory(folder + "/tmp");
    give_to_server(folder + "/tmp");
    product == Product::mysql ? install_mysql() : install_mariadb();
  }

  void install_mysql() const {
    give_to_server(folder);
    write_text(folder + "/setup.sql",
               "CREATE USER repl@'127.%' IDENTIFIED BY 'se''cret';\nGRANT REPLICATION SLAVE, SELECT, BACKUP_ADMIN ON "
               "*.* TO repl@'127.%';\n"
               "CREATE DATABASE d;\nCREATE TABLE d.t(k INT PRIMARY KEY);\nCREATE USER app@localhost;\nGRANT ALL ON d.* "
               "TO app@localhost;\n");
    const auto made =
        run_program({mysql_prefix() + "/bin/mysqld", "--no-defaults", std::string("--user=") + server_user().pw_name,
                     "--initialize-insecure", "--datadir=" + folder + "/data", "--innodb-redo-log-capacity=8M",
                     "--init-file=" + folder + "/setup.sql"},
                    plain_environment(folder + "/tmp"), boot_time() + 5min);
    if (!made || made->code != 0) ADD_FAILURE() << "mysqld --initialize: " << (made ? made->err : made.error().what);
  }

  void install_mariadb() const {
    const auto made =
        run_program({"mariadb-install-db", "--no-defaults", std::string("--user=") + server_user().pw_name,
                     "--datadir=" + folder + "/data", "--auth-root-authentication-method=socket",
                     "--auth-root-socket-user=" + user_name(), "--skip-test-db", "--innodb-log-file-size=16M"},
                    plain_environment(folder + "/tmp"), boot_time() + wait_timeout);
    if (!made || made->code != 0)
      ADD_FAILURE() << "mariadb-install-db (package mariadb-server-core): "
                    << (made ? made->err + made->out : made.error().what);
    // The common contents of all copies. They are not in the binary log, because a bootstrap writes none.
    const std::string spare = server_user().pw_name;
    const std::string setup =
        "FLUSH PRIVILEGES;\n" + (spare == user_name() ? "" : "DROP USER IF EXISTS " + spare + "@localhost;\n") +
        "CREATE USER repl@'127.%' IDENTIFIED BY 'se''cret';\n"
        "GRANT REPLICATION SLAVE ON *.* TO repl@'127.%';\nCREATE DATABASE d;\n"
        "CREATE TABLE d.t(k INT PRIMARY KEY) ENGINE=InnoDB;\nCREATE USER app@localhost;\nGRANT ALL ON d.* TO "
        "app@localhost;\n";
    write_text(folder + "/setup.sql", setup);
    const auto filled = run_program(
        {"sh", "-c",
         fmt::format(
             "mariadbd --no-defaults --user={} --datadir={}/data --innodb-log-file-size=16M --bootstrap < {}/setup.sql",
             server_user().pw_name, folder, folder)},
        plain_environment(folder + "/tmp"), boot_time() + wait_timeout);
    if (!filled || filled->code != 0) ADD_FAILURE() << "bootstrap: " << (filled ? filled->err : filled.error().what);
  }
  ~Template() { fs::remove_all(folder); }
  Template(const Template&) = delete;
  Template& operator=(const Template&) = delete;
  std::string folder;
};

/// A killed server of the previous rig counts as ended, but keeps its port until its last thread has gone.
unsigned fresh_port() {
  static unsigned rigs = 0;
  return 20'000 + (static_cast<unsigned>(::getpid()) + 11 * rigs++) % 10'000;
}

const Template& fresh_database(Product product) {
  static std::map<Product, Template> made;
  return made.try_emplace(product, product).first->second;
}

}  // namespace

std::string mysql_prefix() {
  const Environment env = process_environment();
  const std::string prefix =
      env.contains("SYSTOLE_TEST_MYSQL") ? env.at("SYSTOLE_TEST_MYSQL") : "/opt/systole-mysql/8.4.2";
  return fs::exists(prefix + "/bin/mysqld") ? prefix : "";
}

void give_to_server(const std::string& path) {
  const auto give = [](const fs::path& each) {
    EXPECT_EQ(::lchown(each.c_str(), server_user().pw_uid, server_user().pw_gid), 0) << each;
  };
  give(path);
  if (fs::is_directory(path))
    for (const auto& entry : fs::recursive_directory_iterator(path)) give(entry.path());
}

Rig::Rig(const std::vector<std::string>& nodes, Product product, Extra common)
    : root_(fresh_folder()), nodes_(nodes), port_(fresh_port()), product_(product), common_(std::move(common)) {
  for (const std::string& node : nodes_) make_node(node);
  set_attribute("cluster", "members", join(nodes_, " "));
  set_attribute("cluster", "stonith-enabled", "false");
}

Rig::~Rig() {
  for (const std::string& node : nodes_) end_background(node);
  for (const std::string& node : nodes_) kill_server(node);
  if (::testing::Test::HasFailure())
    for (const std::string& node : nodes_)
      fmt::print(stderr, "--- {}: agent\n{}--- {}: server\n{}\n", node, log(node), node,
                 whole_file(folder(node) + "/error.log"));
  // A process of the agent may still be deleting a database that was replaced by a copy.
  std::error_code failed;
  for (int tries = 0; tries < 100; ++tries) {
    fs::remove_all(root_, failed);
    if (!failed) return;
    std::this_thread::sleep_for(50ms);
  }
}

std::string Rig::address(const std::string& node) const {
  const auto at = std::ranges::find(nodes_, node) - nodes_.begin();
  return fmt::format("127.0.{}.{}", 1 + port_ % 200, at + 1);
}

void Rig::make_node(const std::string& node) {
  fs::create_directories(folder(node) + "/tmp");
  fs::copy(fresh_database(product_).folder + "/data", folder(node) + "/data", fs::copy_options::recursive);
  give_to_server(folder(node) + "/data");
  give_to_server(folder(node) + "/tmp");
  write_text(
      folder(node) + "/my.cnf",
      fmt::format(
          "[mysqld]\nport={}\nbind-address={}\nskip-name-resolve\ninnodb-buffer-pool-size=32M\n{}\ntmpdir={}/tmp\n",
          port_, address(node),
          product_ == Product::mysql ? "innodb-redo-log-capacity=8M\nmysqlx=OFF" : "innodb-log-file-size=16M",
          folder(node)));
  set_attribute(node, "db_mysql_master_IP", address(node));
}

Environment Rig::environment(const std::string& node, const std::string& action) const {
  const std::string home = folder(node);
  Environment env{
      {"PATH", tests::source_folder() + "/tests/agents/mysql/tools:/usr/sbin:/usr/bin:/sbin:/bin"},
      {"FAKE_CLUSTER", root_ + "/cluster"},
      {"FAKE_NODE", node},
      {"HA_RSCTMP", home + "/state"},
      {"HA_LOGFILE", home + "/agent.log"},
      {"SYSTOLE_STATEDIR", home + "/kept"},
      {"OCF_ROOT", "/usr/lib/ocf"},
      {"OCF_RESOURCE_INSTANCE", "db"},
      {"OCF_RESKEY_crm_feature_set", "3.16.1"},
      {"OCF_RESKEY_CRM_meta_on_node", node},
      {"OCF_RESKEY_CRM_meta_timeout", "30000"},
      {"OCF_RESKEY_CRM_meta_promoted_max", "1"},
      {"OCF_RESKEY_CRM_meta_clone_max", std::to_string(nodes_.size())},
      {"OCF_RESKEY_CRM_meta_notify", "true"},
      // A copy that an earlier test has left waiting still has its port.
      {"OCF_RESKEY_copy_port", std::to_string(10'000 + std::hash<std::string>{}(root_) % 10'000)},
      {"OCF_RESKEY_datadir", home + "/data"},
      {"OCF_RESKEY_config", home + "/my.cnf"},
      {"OCF_RESKEY_user", server_user().pw_name},
      {"OCF_RESKEY_test_user", user_name()},
      {"OCF_RESKEY_group", ::getgrgid(server_user().pw_gid)->gr_name},
      {"OCF_RESKEY_log", home + "/error.log"},
      {"OCF_RESKEY_pid", home + "/run/pid"},
      {"OCF_RESKEY_socket", home + "/run/socket"},
      {"OCF_RESKEY_ack_timeout", "5s"},
      {"OCF_RESKEY_replication_user", "repl"},
      {"OCF_RESKEY_replication_passwd", "se'cret"},
      {"OCF_RESKEY_replication_port", std::to_string(port_)},
  };
  if (product_ == Product::mysql) env["OCF_RESKEY_binary"] = mysql_prefix() + "/bin/mysqld";
  if (action == "monitor") env["OCF_RESKEY_CRM_meta_interval"] = "10000";
  add_to(env, common_);
  return env;
}

Answer Rig::call(const std::string& node, const std::string& action, const Extra& extra) {
  Answer answer = call_program(agent(), node, action, extra);
  if (action != "start" || answer.code != 0) return answer;
  const StateFile state(agents::paths_from(environment(node, "")), "db");
  const std::string job = state.beside("start.pid");
  EXPECT_TRUE(eventually([&] { return !find_background(job); })) << "the start does not end";
  if (fs::exists(job)) answer = {.code = 1, .out = {}, .err = state.read_or_empty().failure};
  return answer;
}

std::string Rig::agent() {
  return tests::product_folder() + "/lib/ocf/resource.d/systole/mysql";
}

void Rig::prefer_programs_in(const std::string& folder) {
  common_["PATH"] = folder + ":" + environment(nodes_.front(), "").at("PATH");
}

Answer Rig::call_program(const std::string& program, const std::string& node, const std::string& action,
                         const Extra& extra) {
  Environment env = environment(node, action);
  add_to(env, extra);
  if (action == "promote" && !record().exists()) prepare_first_promotion(node);
  const Time begin = boot_time();
  const auto ran = run_program({program, action}, env, begin + wait_timeout, Secrets::handed_on);
  if (!ran) return {.code = -1, .out = {}, .err = ran.error().what};
  return {.code = ran->code, .out = ran->out, .err = ran->err, .took = boot_time() - begin};
}

Result<sql::Connection> Rig::connect(const std::string& node) const {
  auto connection = sql::Connection::open({.socket = folder(node) + "/run/socket", .host = {}, .port = 0, .tls = {}},
                                          {.user = user_name(), .password = {}}, Deadline::in(wait_timeout));
  if (!connection) return Error(connection.error());
  return std::move(*connection);
}

sql::Reply Rig::query(const std::string& node, const std::string& statement) const {
  auto connection = connect(node);
  if (!connection) return sql::Failure{connection.error()};
  return connection->query(statement, Deadline::in(wait_timeout));
}

void Rig::run_in_session(const std::string& node, const std::vector<std::string>& statements) const {
  auto session = connect(node);
  ASSERT_TRUE(session) << session.error().what;
  for (const std::string& each : statements) ASSERT_TRUE(session->query(each, Deadline::in(wait_timeout))) << each;
}

std::string Rig::sql(const std::string& node, const std::string& statement) {
  const auto answer = query(node, statement);
  if (!answer) return "error: " + answer.error().what;
  std::vector<std::string> cells;
  for (const auto& row : answer->rows)
    for (const auto& cell : row) cells.push_back(cell.value_or("NULL"));
  return join(cells, " ");
}

std::string Rig::slave(const std::string& node, const std::string& column) {
  const auto answer = query(node, product_ == Product::mysql ? "SHOW REPLICA STATUS" : "SHOW SLAVE STATUS");
  return answer ? answer->text(0, column) : "error: " + answer.error().what;
}

std::optional<ServerProcess> Rig::server(const std::string& node) const {
  auto found = ServerProcess::find({.binary = "/usr/sbin/mariadbd",
                                    .datadir = folder(node) + "/data",
                                    .pid_file = folder(node) + "/run/pid",
                                    .user = server_user().pw_name});
  if (found) return std::move(*found);
  EXPECT_TRUE(is_absent(found)) << found.error().what;
  return std::nullopt;
}

void Rig::kill_server(const std::string& node) {
  while (const auto process = server(node)) {
    ASSERT_TRUE(process->signal(SIGKILL));
    ASSERT_TRUE(process->ended_by(Deadline::in(wait_timeout)));
  }
}

std::string Rig::attribute(const std::string& node, const std::string& name) const {
  return whole_file(fmt::format("{}/cluster/{}/{}", root_, node, name));
}

void Rig::set_attribute(const std::string& node, const std::string& name, const std::string& value) const {
  write_text(fmt::format("{}/cluster/{}/{}", root_, node, name), value);
}

bool Rig::gets_score(const std::string& node, const std::string& score) const {
  return eventually([&] {
    const std::string found = attribute(node, "master-db");
    return found == score || (score.empty() && found == "-INFINITY");
  });
}

Record Rig::record() const {
  return parse_record(attribute("cluster", "db")).value();
}

bool Rig::knows(const std::string& node, const Record& record) const {
  const auto report = parse_report(attribute(node, "db-report"));
  return report && report->epoch == record.epoch && report->sequence == record.sequence;
}

bool Rig::has_in_sync(const std::string& replica) const {
  return eventually([&] {
    const Record now = record();
    return now.in_sync == replica && knows(now.primary, now) && (replica.empty() || knows(replica, now));
  });
}

void Rig::release(const std::string& replica) const {
  const Environment env = environment(replica, "monitor");
  Log log;
  const ClusterManager manager(env, log, "db");
  EXPECT_TRUE(eventually([&] {
    const Record now = record();
    if (now.in_sync == replica) manager.replace_record(now, with_in_sync(now, ""), boot_time() + wait_timeout);
    return now.in_sync != replica && knows(now.primary, now) && knows(replica, now);
  }));
}

void Rig::force(const std::string& node) const {
  EXPECT_TRUE(OwnCopy(agents::paths_from(environment(node, "promote")), "db").set_override(record(), ""));
}

void Rig::prepare_first_promotion(const std::string& node) const {
  if (!std::ranges::all_of(nodes_, [&](const std::string& each) { return server(each).has_value(); }))
    return force(node);
  for (const std::string& each : nodes_)
    eventually([&] { return each == node || attribute(each, "db-report").starts_with("replica"); });
}

void Rig::end_background(const std::string& node) const {
  std::error_code none;
  for (int round = 0; round < 2; ++round)  // the helper may have started another one meanwhile
    for (const auto& entry : fs::directory_iterator(folder(node) + "/state", none))
      if (const std::string name = entry.path(); name.ends_with("pid") && !name.ends_with("proxy.pid")) [[maybe_unused]]
        const auto ended = systole::end_background(entry.path());
}

std::string Rig::tool_calls() const {
  return whole_file(root_ + "/cluster/calls");
}

std::string Rig::log(const std::string& node) const {
  return whole_file(folder(node) + "/agent.log");
}

Extra Rig::promotion(const std::string& node, const std::string& live) {
  return {{"CRM_meta_notify_promote_uname", node},
          {"CRM_meta_notify_active_uname", live},
          {"CRM_meta_notify_unpromoted_uname", live},
          {"CRM_meta_notify_promoted_uname", " "}};
}

Extra Rig::after_promotion(const std::string& node, const std::string& live) {
  Extra extra = promotion(node, live);
  extra["CRM_meta_notify_type"] = "post";
  extra["CRM_meta_notify_operation"] = "promote";
  return extra;
}

void Rig::make_pair_of(const std::string& primary, const std::string& replica) {
  const std::string both = primary + " " + replica;
  ASSERT_EQ(call(primary, "start").code, 0);
  ASSERT_EQ(call(replica, "start").code, 0);
  ASSERT_EQ(call(primary, "promote", promotion(primary, both)).code, 0);
  ASSERT_EQ(call(replica, "notify", after_promotion(primary, both)).code, 0);
  ASSERT_TRUE(has_in_sync(replica));
  ASSERT_EQ(call(primary, "monitor").code, 8);
  ASSERT_EQ(call(replica, "monitor").code, 0);
}

void Rig::switch_over(const std::string& primary, const std::string& replica) {
  const std::string live = join(nodes_, " ");
  const Extra plan = promotion(replica, live);
  ASSERT_TRUE(has_in_sync(replica));
  const Answer demoted = call(primary, "demote", plan);
  ASSERT_EQ(demoted.code, 0) << demoted.err;
  const Answer promoted = call(replica, "promote", plan);
  ASSERT_EQ(promoted.code, 0) << promoted.err;
  ASSERT_EQ(call(primary, "notify", after_promotion(replica, live)).code, 0);
  ASSERT_TRUE(has_in_sync(primary));
}

void Rig::check_datadir_older_than_log(const std::string& primary, const std::string& replica) {
  const std::string both = primary + " " + replica, datadir = folder(primary) + "/data", saved = datadir + ".saved";
  const auto restart_around = [&](const std::string& script, bool is_promotable = false) {
    for (const char* const action : {"demote", "stop"}) EXPECT_EQ(call(primary, action).code, 0) << action;
    EXPECT_EQ(run_program(Command{.argv = {"sh", "-ec", script, datadir, saved}}, boot_time() + wait_timeout)->code, 0);
    EXPECT_EQ(call(primary, "start").code, 0);
    // A start that continues in the background withdraws the score until the helper runs.
    const auto has_score = [&] { return attribute(primary, "master-db") != "-INFINITY"; };
    EXPECT_EQ(is_promotable ? eventually(has_score) : has_score(), is_promotable) << "the manager goes by the score";
    const Answer promoted = call(primary, "promote", promotion(primary, both));
    if (promoted.code == 0) call(replica, "notify", after_promotion(primary, both));
    return promoted.code;
  };
  const std::string stamp = folder(primary) + "/run/bin.stamp";
  ASSERT_TRUE(has_in_sync(replica));
  ASSERT_TRUE(eventually([&] { return std::filesystem::exists(stamp); }));
  ASSERT_EQ(restart_around("cp -a $0 $1; rm -r $0; cp -a $1 $0", true), 0) << log(primary);
  run_in_session(primary, {"CREATE DATABASE newer"});
  ASSERT_TRUE(eventually([&] {
    return read_file(stamp).value() > words(read_file(saved + "/systole_stamp.range").value()).back() + "\n";
  }));
  for (int i = 0; i < 2; ++i) EXPECT_NE(restart_around("rm -r $0; cp -a $1 $0"), 0);
  EXPECT_NE(restart_around("true"), 0) << "the next start has forgotten it";
  force(primary);
  EXPECT_EQ(call(primary, "promote", promotion(primary, primary)).code, 0) << log(primary);
}

void mount_small_disk(const std::string& folder, const char* options) {
  ASSERT_EQ(::unshare(CLONE_NEWNS), 0);
  ASSERT_EQ(::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
  std::filesystem::create_directory(folder);
  ASSERT_EQ(::mount("none", folder.c_str(), "tmpfs", 0, options), 0);
}

void Rig::check_applier_waits_for_space(const std::string& primary, const std::string& replica) {
  const std::string small = folder(replica) + "/small";
  ASSERT_NO_FATAL_FAILURE(mount_small_disk(small, "size=24m"));
  const std::string index = sql(replica, "SELECT @@log_bin_index");
  ASSERT_EQ(call(replica, "stop").code, 0);
  ASSERT_TRUE(fs::remove(index)) << "or the start would keep that log";
  ASSERT_EQ(call(replica, "start", {{"additional_parameters", "--log-bin=" + small + "/bin"}}).code, 0);
  ASSERT_TRUE(has_in_sync(replica));
  const auto is_promotable = [&] { return parse_int<int>(attribute(replica, "master-db")).value_or(0) > 0; };
  ASSERT_TRUE(eventually(is_promotable));
  run_in_session(primary, {"CREATE TABLE d.big (k INT PRIMARY KEY, b BLOB)"});
  ASSERT_TRUE(eventually([&] { return sql(replica, "SELECT COUNT(*) FROM d.big") == "0"; }));
  std::ofstream(small + "/fill") << std::string(std::filesystem::space(small).available, 'x');
  run_in_session(primary, {"INSERT INTO d.big VALUES (1, REPEAT('x', 10000))"});
  const Settings settings = settings_on(*this, replica);
  Sampler sampler(settings);
  EXPECT_TRUE(eventually([&] {
    return sampler.at(true, 1s).answers && sampler.fault() && sampler.fault()->kind == Fault::Kind::disk;
  })) << sampler.why_not();
  EXPECT_TRUE(eventually([&] { return !is_promotable(); })) << "a promotion would wait with it";
  std::filesystem::remove(small + "/fill");
  EXPECT_TRUE(eventually([&] { return log(replica).find("has free space again") != std::string::npos; }));
  if (product_ == Product::mariadb) {  // MySQL exits, and the manager would restart it
    EXPECT_TRUE(eventually([&] {
      return call(replica, "monitor").code == 0 && sql(replica, "SELECT COUNT(*) FROM d.big") == "1" && is_promotable();
    }));
  }
  end_background(replica);
  kill_server(replica);
  EXPECT_EQ(::umount2(small.c_str(), MNT_DETACH), 0);
}

Writer::Writer(Rig& rig, const std::string& node, int first, Duration rest)
    : thread_([this, socket = rig.folder(node) + "/run/socket", first, rest] { work(socket, first, rest); }) {}

void Writer::stop() {
  stop_ = true;
  if (thread_.joinable()) thread_.join();
}

std::unique_lock<std::mutex> Writer::hold() {
  eventually([&] { return count_ > 0; });  // a starting thread may hold other locks, such as the allocator's
  wanted_ = true;
  std::unique_lock lock(at_work_);
  wanted_ = false;
  return lock;
}

void Writer::work(const std::string& socket, int first, Duration rest) {
  std::unique_lock working(at_work_);
  auto connection = sql::Connection::open({.socket = socket, .host = {}, .port = 0, .tls = {}},
                                          {.user = "app", .password = {}}, Deadline::in(wait_timeout));
  for (int key = first; connection && !stop_; ++key) {
    if (wanted_) {
      working.unlock();
      while (wanted_) std::this_thread::sleep_for(1ms);
      working.lock();
    }
    if (!connection->query(fmt::format("INSERT INTO d.t VALUES ({})", key), Deadline::in(wait_timeout))) return;
    acknowledged_.insert(key);
    ++count_;
    std::this_thread::sleep_for(rest);
  }
}

Settings settings_on(const Rig& rig, const std::string& node) {
  const Environment env = rig.environment(node, "monitor");
  return settings_of(agents::Call(about_mysql(), env, "monitor", boot_time()));
}

bool eventually(const std::function<bool()>& question) {
  const Time end = boot_time() + wait_timeout;
  do {
    if (question()) return true;
  } while (pause_for(10ms, end));
  return question();
}

}  // namespace systole::mysql
