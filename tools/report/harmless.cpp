// SPDX-License-Identifier: GPL-2.0-or-later
// See harmless.hpp. In the lists, a blank separates two names, and "-" also stands for "_".
#include "tools/report/harmless.hpp"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <string>

#include "common/base/text.hpp"

namespace systole::tools {
namespace {

constexpr const char* quantity = R"([+-]?(?:\d+(?:\.\d+)?(?:ms|msec|s|sec|m|min|h|hr|[KMG]i?B?|%)?|INFINITY))";

constexpr std::string_view quantities =
    // the cluster, and meta attributes
    "batch-limit clone-(max|min|node-max) cluster-(delay|ipc-limit|recheck-interval) dc-deadtime election-timeout "
    "default-(action-timeout|resource-stickiness) failure-timeout join-\\w+-timeout last-lrm-refresh load-threshold "
    "(master|promoted)(-node)?-max migration-(limit|threshold) node-action-limit node-health-(base|green|red|yellow) "
    "pe-\\w+-series-max priority(-fencing-delay)? resource-stickiness shutdown(-escalation|-lock-limit)? start-delay "
    "stonith-(max-attempts|timeout|watchdog-timeout) transition-delay timeout interval ocf-check-level "
    "pcmk-(delay-(base|max)|action-limit|\\w+-(timeout|retries)) power-(timeout|wait) delay ipport lanplus "
    // node attributes
    "master-.+ fail-count-.+ last-failure-.+ pingd readable writable terminate #health.* #node-unfenced "
    // agents
    "(ack|sql|semi-sync)-timeout (apply-lag-max|max-slave-lag|return-slave-lag) arp-(count|count-refresh|interval) "
    "attempts dampen dwell multiplier failure-score heartbeat-interval op-sleep notify-delay patience preferred-lft "
    "repair-(limit|rows) (copy-|extra-|replication-|mcast)?port "
    // cluster.conf
    "version keepalive deadtime initdead lease guard takeover-delay linknumber nodeid expected-votes two-node "
    "wait-for-all watchdog-timeout "
    // servers
    "server-id gtid-domain-id max-[a-z-]+ innodb-[a-z-]+ sync-[a-z-]+ (binlog-)?expire-logs-(days|seconds) "
    "rpl-semi-sync-[a-z-]+ (slave|replica)-[a-z-]+ [a-z-]+-(size|timeout)";
constexpr std::string_view single_words =
    "target-role cluster-(name|infrastructure) dc-version no-quorum-policy placement-strategy node-health-strategy "
    "stonith-action fence-reaction multiple-active on-fail requires restart-type role #(uname|id|kind|is-dc|role) "
    "#health.* systole-(disk|mode|ping) pcmk-(host-check|\\w+-action) plug nic iflabel fstype group "
    "(test-|replication-)?user durability rejoin reseed replicate-by semi-sync cluster-type repair resource "
    "promotion-score-of (reader|writer)-attribute (test|heartbeat)-table conflict-check arp-sender fail-start-on "
    "transport mode provider syslog-facility interface binlog-(format|row-image|checksum) log-basename "
    "(character-set|collation)-server default-storage-engine innodb-flush-method rpl-semi-sync-master-wait-point "
    "event-scheduler slave-parallel-mode log-bin relay-log tls-version plugin-load(-add)?";
constexpr std::string_view hosts =
    "ip(addr)? cidr-netmask broadcast host-list node-list partners primary-from pcmk-host-(list|map) listen "
    "systole-web-listen ring\\d-addr mcastaddr ping-target (bind|report)-(address|host)";
constexpr std::string_view paths =
    "binary client-binary config configfile (data|base|tmp)dir log(file)? log-(error|bin) relay-log pid(-?file)? "
    "socket credentials state directory devices? certificate key-file watchdog-device defaults-file "
    "(replication-master-)?ssl-(ca|cert|key) password-script identity-file";
constexpr std::string_view attributes =
    "id id-ref name class provider type uname score score-attribute (admin-)?epoch num-updates validate-with "
    "crm-feature-set have-quorum dc-uuid cib-last-written no-quorum-panic update-(origin|client|user) execution-date "
    "interval(-origin)? timeout role on-fail enabled requires record-pending start-delay rsc(-pattern|-role)? node "
    "with-rsc(-role)? node-attribute influence resource-discovery (first|then)(-action)? kind symmetrical sequential "
    "require-all ordering action ticket loss-policy template boolean-op attribute operation value-source start end "
    "years months weeks days hours minutes seconds monthdays weekdays years?days weekyears moon index devices "
    "target(-pattern|-attribute)? reference object-type path in-ccm crmd join expected crm-debug-origin call-id "
    "(exec|queue)-time last-(rc-change|run) migrate-(source|target) on-node op-(status|force-restart|secure-params) "
    "operation-key rc-code transition-(key|magic)";

class Names {
 public:
  explicit Names(std::string_view list) : any_(join(words(list), "|"), RE2::Latin1) {}
  bool has(std::string_view name) const {
    std::string plain = lower(name);
    std::ranges::replace(plain, '_', '-');
    return RE2::FullMatch(plain, any_);
  }

 private:
  RE2 any_;
};

struct Rule {
  Rule(std::string_view list, const char* form) : names(list), values(form, RE2::Latin1) {}
  Names names;
  RE2 values;
};

}  // namespace

bool is_harmless(std::string_view name, std::string_view value) {
  static const std::array<Rule, 5> rules{{
      {".*", "(?i)|[01]|true|false|yes|no|on|off"},
      {quantities, quantity},
      {single_words, R"([\w.+-]+)"},
      {hosts, R"((?:(?:[\w.*-]+|[0-9a-fA-F:.\[\]]+)(?::\d+|/\d+)?(?:[ ,;]+|$))+)"},
      {paths, R"(/[\w./+-]*)"},
  }};
  return std::ranges::any_of(
      rules, [&](const Rule& rule) { return RE2::FullMatch(std::string(value), rule.values) && rule.names.has(name); });
}

bool is_harmless_attribute(std::string_view name) {
  static const Names known(attributes);
  return known.has(name);
}

bool is_quantity(std::string_view value) {
  static const RE2 form(quantity, RE2::Latin1);
  return RE2::FullMatch(std::string(value), form);
}

}  // namespace systole::tools
