// SPDX-License-Identifier: GPL-2.0-or-later
// The simulator's servers, in a world without daemons, clients and faults.
#include <span>

#include "tests/sim/database/contract/servers.hpp"
#include "tests/sim/database/port_process.hpp"

namespace systole::sim_database {

using contract::ByHand;
using contract::Commit;

class FakeServers final : public contract::Servers {
 public:
  explicit FakeServers(bool is_mysql) : world_(Plan{.mode = Mode::pair, .is_mysql = is_mysql}, {}) {
    world_.is_aiming_ = true;
    for (int n = 0; n < 2; ++n) {
      world_.cluster_.keep_off(n, 24h);
      world_.node(n).up = true;
      end_agent(n);
    }
    world_.every(20ms, [this] { world_.replication_tick(); });
    world_.every(5ms, [this] { send_inserts(); });
  }

  mysql::Server& port(int n) override { return static_cast<PortProcess&>(*world_.node(n).action).server(); }
  void end_agent(int n) override { world_.node(n).action = std::make_shared<PortProcess>(world_, n, "test"); }
  Time now() const override { return world_.now_; }
  void pause(Duration span) override { world_.run_for(span); }

  int begin_insert(int n) override {
    inserts_.push_back({.node = n, .life = world_.node(n).server.life});
    send_inserts();
    return static_cast<int>(inserts_.size()) - 1;
  }

  Commit result(int key) override {
    const Insert& insert = inserts_.at(static_cast<std::size_t>(key));
    if (world_.ledger_.contains(insert.id) || world_.excused_.contains(insert.id)) return Commit::acknowledged;
    return insert.is_refused || world_.node(insert.node).server.life != insert.life ? Commit::failed : Commit::waits;
  }

  bool shows(int n, int key) override {
    const Server& server = world_.node(n).server;
    const std::uint64_t id = inserts_.at(static_cast<std::size_t>(key)).id;
    return std::ranges::count(std::span(server.log).first(server.committed), id, &Trx::id) > 0;
  }

  void run(int n, ByHand statement) override {
    Server& server = world_.node(n).server;
    switch (statement) {
      case ByHand::stop_applier:
        server.applier = false;
        return;
      case ByHand::reset_replica:
        return world_.forget_replication(n);
      case ByHand::reset_master:
        return world_.reset_master(n);
      case ByHand::set_writable:
        server.read_only = false;
        server.is_opened = true;
        return;
      case ByHand::kill_waiting_query:
        return world_.kill_query(n);
      case ByHand::lock_tables:
        server.is_locked = true;
        return;
      case ByHand::write_many_rows:  // nothing can happen in the middle of a call here
        return void(begin_insert(n));
    }
  }

 private:
  struct Insert {
    int node = 0;
    std::uint64_t life = 0, id = 0;  // id 0: it has not begun
    bool is_refused = false;
  };

  void send_inserts() {
    for (Insert& insert : inserts_) {
      const Server& server = world_.node(insert.node).server;
      if (insert.id != 0 || insert.is_refused || server.life != insert.life) continue;
      insert.is_refused = server.read_only;
      if (world_.accepts_writes(insert.node)) insert.id = world_.append(insert.node, true);
    }
  }

  World world_;
  std::vector<Insert> inserts_;
};

}  // namespace systole::sim_database

std::unique_ptr<systole::contract::Servers> systole::contract::fake_servers(mysql::Product product) {
  return std::make_unique<sim_database::FakeServers>(product == mysql::Product::mysql);
}
