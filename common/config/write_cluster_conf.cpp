// SPDX-License-Identifier: GPL-2.0-or-later
// The parser's own tree says where lines are inserted, so that the syntax is not implemented twice.
#include "common/config/write_cluster_conf.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/base/limits.hpp"
#include "common/base/text.hpp"
#include "common/config/conf_tree.hpp"

namespace systole::config {
namespace {

constexpr std::string_view what_modes_mean =
    R"(    # Which nodes keep running resources when the nodes cannot reach each other:
    #   none      two nodes: the surviving node continues. In a network partition both continue, each with its own data
    #   ping      two nodes: the surviving node continues if it reaches a ping_target
    #   fencing   two nodes: the surviving node switches the other one off, then continues (systole fence)
    #   witness   a third machine votes and runs no resources: only one side continues (systole invite --witness)
    #   majority  three or more nodes: the side with more than half of them continues
)";

std::string node_lines(const NodeConf& node, std::string_view indent, std::string_view step) {
  std::string text =
      fmt::format("{0}node {{\n{0}{1}nodeid: {2}\n{0}{1}name: {3}\n", indent, step, node.id.value, node.name);
  for (std::size_t i = 0; i < node.addresses.size(); ++i)
    text += fmt::format("{}{}ring{}_addr: {}\n", indent, step, i, node.addresses[i]);
  if (node.witness) text += fmt::format("{}{}witness: yes\n", indent, step);
  return text + fmt::format("{}}}\n", indent);
}

std::string totem_lines(const Founding& founding) {
  std::string text = fmt::format("totem {{\n    version: 2\n    cluster_name: {}\n", founding.cluster_name);
  text += fmt::format(
      "    # ms: the interval of the heartbeats (default: 200, or a fifth of deadtime), and the time after which a\n"
      "    # silent node counts as lost\n    #keepalive: 200\n    deadtime: {}\n",
      to_ms(founding.deadtime));
  if (founding.port != default_port) text += fmt::format("    port: {}\n", founding.port);
  return text + "}\n";
}

std::string quorum_lines(const Founding& founding) {
  std::string text = fmt::format("quorum {{\n{}    mode: {}\n", what_modes_mean, founding.mode);
  if (!founding.ping_targets.empty()) text += fmt::format("    ping_target: {}\n", join(founding.ping_targets, ", "));
  text +=
      "    # After a power failure of all nodes, start no resources until every node has been online once\n    "
      "#wait_for_all: 1\n";
  return text + "}\n";
}

// ---- editing an existing text

const Section* find_section(const Section& in, std::string_view name) {
  const auto found = std::ranges::find(in.sections, name, &Section::name);
  return found == in.sections.end() ? nullptr : &*found;
}

const Word* find_word(const Section* in, std::string_view key) {
  if (in == nullptr) return nullptr;
  const auto found = std::ranges::find(in->words, key, &Word::key);
  return found == in->words.end() ? nullptr : &*found;
}

/// The lines of a text by the parser's numbers, which do not change before done().
class Lines {
 public:
  explicit Lines(std::string_view text) : lines_(split(text, '\n')), after_(lines_.size()) {}

  std::string indent(int number) const {
    const std::string& line = at(number);
    return line.substr(0, line.find_first_not_of(" \t"));
  }
  void replace(int number, std::string_view key, std::string_view value) {
    lines_[index(number)] = fmt::format("{}{}: {}", indent(number), key, value);
  }
  void comment_out(int number, std::string_view why) {
    lines_[index(number)] = fmt::format("{}# {}: {}", indent(number), why, trim(at(number)));
  }
  void remove(int first, int last) {
    for (int number = first; number <= last; ++number) removed_.insert(index(number));
  }
  /// `lines` must end with a line feed.
  void insert_after(int number, const std::string& lines) { after_[index(number)] += lines; }

  std::string done() const {
    std::string text;
    for (std::size_t i = 0; i < lines_.size(); ++i) {
      if (removed_.contains(i)) continue;
      text += lines_[i];
      if (i + 1 < lines_.size() || !after_[i].empty()) text += '\n';
      text += after_[i];
    }
    return text;
  }

 private:
  static std::size_t index(int number) { return static_cast<std::size_t>(number - 1); }
  const std::string& at(int number) const { return lines_[index(number)]; }

  std::vector<std::string> lines_, after_;
  std::set<std::size_t> removed_;
};

/// Indents the node like the last one in the list.
void add_node(Lines& lines, const Section& nodelist, const NodeConf& node) {
  const Section& last = nodelist.sections.back();
  const std::string outer = lines.indent(last.line);
  std::string inner = last.words.empty() ? outer + "    " : lines.indent(last.words.front().line);
  inner = inner.starts_with(outer) ? inner.substr(outer.size()) : "    ";
  lines.insert_after(last.end_line, node_lines(node, outer, inner));
}

/// With a witness, no tie-breaker is needed, and the parser rejects both together. Returns the old mode; "" if it
/// stays.
std::string change_to_witness(Lines& lines, const Section* quorum) {
  const Word* const mode = find_word(quorum, "mode");
  const Word* const two_node = find_word(quorum, "two_node");
  const bool two = two_node != nullptr && two_node->value == "1";
  if (!two && (mode == nullptr || (mode->value != "none" && mode->value != "ping" && mode->value != "fencing")))
    return "";
  std::string before = mode == nullptr ? "none" : mode->value;
  if (mode != nullptr) lines.replace(mode->line, "mode", "witness");
  if (mode == nullptr)
    lines.replace(two_node->line, "mode", "witness");
  else if (two)
    lines.comment_out(two_node->line, "was, before there was a witness");
  if (const Word* const target = find_word(quorum, "ping_target"))
    lines.comment_out(target->line, "was, before there was a witness");
  return before;
}

void count_votes(Lines& lines, const Section* quorum, std::size_t nodes) {
  if (const Word* const votes = find_word(quorum, "expected_votes"))
    lines.replace(votes->line, "expected_votes", fmt::format("{}", nodes));
}

std::string_view section_of(std::string_view word) {
  return word == "mode" || word == "ping_target" || word == "wait_for_all" ? "quorum" : "totem";
}

/// Returns the lines that set the word, also by its name in corosync.conf.
std::vector<const Word*> lines_of_word(const Section& tree, std::string_view key) {
  std::vector<const Word*> found;
  if (const Section* const section = find_section(tree, section_of(key)))
    for (const Word& word : section->words)
      if (word.key == key || (key == "deadtime" && word.key == "token") || (key == "mode" && word.key == "two_node"))
        found.push_back(&word);
  return found;
}

Result<std::string> with_word(const std::string& text, const std::string& key, const std::string& value,
                              std::string_view path) {
  if (!has(words(shared_words), key) || value.find_first_of("\n\r{}#") != std::string::npos)
    return Error{Errc::invalid, fmt::format("'{}' cannot be set to '{}'", key, value)};
  const auto tree = read_tree(text, path);
  if (!tree) return tree.error();
  const Section* const section = find_section(*tree, section_of(key));
  if (section == nullptr)
    return value.empty() ? text : fmt::format("{}\n{} {{\n    {}: {}\n}}\n", text, section_of(key), key, value);
  Lines lines(text);
  const std::vector<const Word*> found = lines_of_word(*tree, key);
  for (const Word* const word : found)
    if (word == found.front() && !value.empty())
      lines.replace(word->line, key, value);
    else
      lines.remove(word->line, word->line);
  if (found.empty() && !value.empty())
    lines.insert_after(section->words.empty() ? section->line : section->words.back().line,
                       fmt::format("    {}: {}\n", key, value));
  return lines.done();
}

// ---- checks

const NodeConf* who_has(const ClusterConf& conf, const std::vector<std::string>& addresses) {
  for (const NodeConf& node : conf.nodes)
    for (const std::string& address : addresses)
      if (std::ranges::find(node.addresses, address) != node.addresses.end()) return &node;
  return nullptr;
}

/// Returns the identical node; nullptr if there is none. Fails if another node has the same name or address.
Result<const NodeConf*> find_known(const ClusterConf& conf, const Newcomer& newcomer, std::string_view path) {
  const auto named =
      std::ranges::find(conf.nodes, lower(newcomer.name), [](const NodeConf& node) { return lower(node.name); });
  if (named != conf.nodes.end()) {
    if (named->name == newcomer.name && named->addresses == newcomer.addresses && named->witness == newcomer.witness)
      return &*named;
    return Error{Errc::exists, fmt::format("{} already lists a node '{}', with {}{}; choose another name or, if it is "
                                           "the same machine, first remove that node from the file",
                                           path, named->name, join(named->addresses, " and "),
                                           named->witness == newcomer.witness ? ""
                                           : named->witness                   ? " and as a witness"
                                                                              : " and not as a witness")};
  }
  if (const NodeConf* const other = who_has(conf, newcomer.addresses))
    return Error{Errc::exists, fmt::format("an address of '{}' ({}) is that of node '{}' in {}", newcomer.name,
                                           join(newcomer.addresses, ", "), other->name, path)};
  return nullptr;
}

Result<void> check_fit(const ClusterConf& conf, const Newcomer& newcomer, const Section* quorum,
                       std::string_view path) {
  if (conf.nodes.size() >= limits::nodes_max)
    return Error{Errc::refused,
                 fmt::format("the cluster has {} nodes; the limit is {}", conf.nodes.size(), limits::nodes_max)};
  if (newcomer.addresses.size() != conf.links.size())
    return Error{Errc::refused,
                 fmt::format("the cluster has {} link(s), so node '{}' needs {} address(es), not {}: give one "
                             "--address for each, in the order of ring0_addr, ring1_addr …",
                             conf.links.size(), newcomer.name, conf.links.size(), newcomer.addresses.size())};
  const Word* const mode = find_word(quorum, "mode");
  if (!newcomer.witness && conf.nodes.size() == 1 && mode != nullptr && mode->value == "witness")
    return Error{
        Errc::refused,
        fmt::format("the mode of this cluster is witness: let the witness join before the second node (systole "
                    "invite --witness), or change 'mode' in {}",
                    path)};
  if (!newcomer.witness && conf.nodes.size() == 2 && conf.mode != QuorumMode::majority)
    return Error{Errc::refused, fmt::format("mode {} is for two nodes, and '{}' would be the third: run 'systole "
                                            "config set mode=majority' first, or add it as a witness",
                                            name_of(conf.mode), newcomer.name)};
  return {};
}

/// Returns a number above all others: a removed node's number may still be remembered somewhere. Uses the lowest free
/// one only if there is none above.
NodeId unused_id(const ClusterConf& conf) {
  const NodeId highest = std::ranges::max(conf.nodes, {}, &NodeConf::id).id;
  if (highest.value != UINT32_MAX) return NodeId{highest.value + 1};
  for (std::uint32_t id = 1;; ++id)
    if (std::ranges::find(conf.nodes, NodeId{id}, &NodeConf::id) == conf.nodes.end()) return NodeId{id};
}

}  // namespace

Result<std::string> first_cluster_conf(const Founding& founding, std::string_view path) {
  const NodeConf node{.id = NodeId{1}, .name = founding.node_name, .addresses = founding.addresses};
  std::string text = fmt::format(
      "# The cluster '{}'. The same file on every node; crmd reads it when it starts and at 'systole reload'.\n"
      "# Syntax and words are corosync.conf's.\n# 'systole config' and 'systole node' change it on all nodes.\n",
      founding.cluster_name);
  text += totem_lines(founding);
  text += "nodelist {\n    # A second network between the nodes: give each of them a ring1_addr\n" +
          node_lines(node, "    ", "    ") + "}\n";
  text += quorum_lines(founding);
  text += "logging {\n    to_syslog: yes\n}\n";
  const auto conf = parse_cluster_conf(text, path);
  if (!conf) return conf.error();
  // A value with a line break would have added words of its own.
  if (conf->cluster_name != founding.cluster_name || conf->nodes.size() != 1 ||
      conf->nodes.front().name != founding.node_name || conf->nodes.front().addresses != founding.addresses)
    return Error{Errc::invalid,
                 fmt::format("{}: a name or an address contains a character that cannot be written to the file", path)};
  return text;
}

Result<Grown> with_node(std::string_view text, const Newcomer& newcomer, std::string_view path) {
  const auto conf = parse_cluster_conf(text, path);
  if (!conf) return conf.error();
  const auto tree = read_tree(text, path);
  if (!tree) return tree.error();
  const auto known = find_known(*conf, newcomer, path);
  if (!known) return known.error();
  Grown grown;
  if (*known != nullptr) {
    grown.text = text;
    grown.id = (*known)->id;
    grown.was_listed = true;
    return grown;
  }
  const Section* const quorum = find_section(*tree, "quorum");
  if (const auto fits = check_fit(*conf, newcomer, quorum, path); !fits) return fits.error();
  NodeConf node{.id = unused_id(*conf), .name = newcomer.name, .addresses = newcomer.addresses};
  node.witness = newcomer.witness;
  Lines lines(text);
  add_node(lines, *find_section(*tree, "nodelist"), node);
  count_votes(lines, quorum, conf->nodes.size() + 1);
  if (node.witness) grown.mode_changed = change_to_witness(lines, quorum);
  grown.text = lines.done();
  grown.id = node.id;
  const auto read_back = parse_cluster_conf(grown.text, path);
  if (!read_back)
    return Error{Errc::refused,
                 fmt::format("{} cannot take node '{}': {}", path, newcomer.name, read_back.error().what)};
  const NodeConf& last = read_back->nodes.back();
  if (read_back->nodes.size() != conf->nodes.size() + 1 || last.name != node.name || last.addresses != node.addresses)
    return Error{Errc::refused, fmt::format("'{}' is not a valid node name", newcomer.name)};
  return grown;
}

Result<std::string> without_node(std::string_view text, const std::string& name, std::string_view path) {
  const auto conf = parse_cluster_conf(text, path);
  const auto tree = conf ? read_tree(text, path) : conf.error();
  if (!tree) return tree.error();
  const auto gone = std::ranges::find(conf->nodes, name, &NodeConf::name);
  if (gone == conf->nodes.end()) return std::string(text);
  Lines lines(text);
  for (const Section& node : find_section(*tree, "nodelist")->sections)
    if (node.line == gone->line) lines.remove(node.line, node.end_line);
  count_votes(lines, find_section(*tree, "quorum"), conf->nodes.size() - 1);
  const bool is_last_witness = gone->witness && std::ranges::count(conf->nodes, true, &NodeConf::witness) == 1;
  if (!is_last_witness) return lines.done();
  return with_word(lines.done(), "mode", conf->nodes.size() > 3 ? "majority" : "none", path);
}

Result<Words> words_in(std::string_view text, std::string_view path) {
  const auto tree = read_tree(text, path);
  if (!tree) return tree.error();
  Words all;
  for (const std::string& key : words(shared_words)) {
    std::vector<std::string> values;
    for (const Word* const word : lines_of_word(*tree, key))
      if (word->key != "two_node" || word->value == "1")
        values.push_back(word->key == "two_node" ? "none" : word->value);
    if (!values.empty()) all.emplace_back(key, key == "ping_target" ? join(values, ", ") : values.front());
  }
  return all;
}

Result<std::string> with_words(std::string_view text, const Words& changes, std::string_view path) {
  Result<std::string> changed = std::string(text);
  for (const auto& [key, value] : changes)
    if (changed) changed = with_word(*changed, key, value, path);
  return changed;
}

}  // namespace systole::config
