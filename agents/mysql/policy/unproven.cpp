// SPDX-License-Identifier: GPL-2.0-or-later
#include "agents/mysql/policy/unproven.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <utility>
#include <vector>

#include "agents/mysql/protocol/findings.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {
namespace {

constexpr std::size_t unproven_max = 100, name_bytes_max = 64, reported_bytes_max = 240, tokens_max = 1'000'000;

bool is_plain_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '$';
}

std::string key_part(std::string_view name) {
  std::string key;
  for (const char c : lower(name))
    if (is_plain_letter(c) || c == '-')
      key += c;
    else if (!key.ends_with('?'))
      key += '?';
  return key.substr(0, name_bytes_max);
}

/// How a server divides a statement depends on the session's sql_mode and character set.
struct Lexing {
  std::string_view escaping = "'\"";  // the quotes inside which a backslash escapes
  std::string_view blanks = {};       // beside the control characters
};

bool is_blank(char c, const Lexing& lexing) {
  return static_cast<unsigned char>(c) <= ' ' || c == '\x7f' || lexing.blanks.contains(c);
}

/// Returns the length of the comment that begins the text; 0 if there is none. The server runs what is in /*! … */, so
/// of such a comment only the beginning and the end count.
std::size_t comment_length(std::string_view text, const Lexing& lexing) {
  if (text.starts_with("/*!") || text.starts_with("/*M!"))
    return text.find_first_not_of("0123456789", text.find('!') + 1);
  if (text.starts_with("/*")) return std::min(text.find("*/", 2), text.size()) + 2;
  if (text.starts_with("*/") && !text.starts_with("*/*")) return 2;
  const bool has_dashes = text.starts_with("--") && text.size() > 2 && is_blank(text[2], lexing);
  return has_dashes || text.starts_with('#') ? text.find('\n') : 0;
}

std::size_t token_length(std::string_view text, const Lexing& lexing) {
  const char first = text.front();
  if (first == '`' || first == '"' || first == '\'') {
    for (std::size_t at = 1; at < text.size(); ++at) {
      if (text[at] == first && !text.substr(at + 1).starts_with(first)) return at + 1;
      if (text[at] == first || (text[at] == '\\' && lexing.escaping.contains(first))) ++at;
    }
    return text.size();
  }
  const auto is_letter = [&](char c) {
    return is_plain_letter(c) || c == '?' || ((c & 0x80) != 0 && !is_blank(c, lexing));
  };
  return std::max<std::size_t>(1, static_cast<std::size_t>(std::ranges::find_if_not(text, is_letter) - text.begin()));
}

std::string_view take_token(std::string_view& text, const Lexing& lexing) {
  std::string_view token;
  while (!text.empty() && token.empty()) {
    const std::size_t skipped = is_blank(text.front(), lexing) ? 1 : comment_length(text, lexing);
    if (skipped == 0) token = text.substr(0, token_length(text, lexing));
    text.remove_prefix(std::min(skipped + token.size(), text.size()));
  }
  return token;
}

/// Quoted names and strings keep their quotes, so that they are never taken for keywords.
std::vector<std::string_view> sql_tokens(std::string_view text, const Lexing& lexing) {
  std::vector<std::string_view> all;
  for (std::string_view token; all.size() < tokens_max && !(token = take_token(text, lexing)).empty();)
    all.push_back(token);
  return all;
}

std::string next_word(std::string_view text, const Lexing& lexing = {}) {
  return lower(take_token(text, lexing));
}

/// Removes "use `shop`;", "set foreign_key_checks=1;" and "SET STATEMENT … FOR". Returns the schema; "" if none.
std::string_view take_context(std::string_view& text, const Lexing& lexing) {
  std::string_view schema;
  for (std::string_view rest = text; has({"use", "set"}, lower(take_token(rest, lexing))); text = rest) {
    const std::string_view first = take_token(rest, lexing);
    const bool is_use = next_word(text, lexing) == "use";
    if (is_use) schema = without_quotes(first);
    const std::string_view end = !is_use && lower(first) == "statement" ? "for" : ";";
    int depth = 0;
    for (std::string token; !rest.empty() && (depth > 0 || token != end); depth += (token == "(") - (token == ")"))
      token = lower(take_token(rest, lexing));
    if (!is_use && next_word(rest, lexing).empty()) break;  // this is the statement itself, such as SET PASSWORD
  }
  return schema;
}

class StatementReader {
 public:
  StatementReader(std::string_view text, const Lexing& lexing, StatementEffects& effects, const TableSet& unproven,
                  const TableSet& indirect)
      : schema_(take_context(text, lexing)),
        tokens_(sql_tokens(text, lexing)),
        effects_(effects),
        unproven_(unproven),
        indirect_(indirect) {}

  void read() {
    if (at_ >= tokens_.size() || take({"begin", "commit", "rollback", "savepoint", "release", "xa"})) return;
    if (take({"flush", "optimize", "truncate"}) || (is(at_, {"analyze"}) && is(at_ + 1, {"table", "tables"}))) return;
    if (!is(at_, {"create", "alter", "rename", "repair", "drop", "grant", "revoke", "set"})) return read_write();

    effects_.redefines = true;
    const std::size_t verb = at_++;
    while (take({"or", "replace", "temporary", "online", "ignore"})) continue;
    if (!take({"table", "tables"})) return;
    while (take({"if", "not", "exists"})) continue;
    if (is(verb, {"create"}) && has_query()) add_written(name_at(at_));
    if (is(verb, {"alter"})) read_alter();
    if (is(verb, {"rename"})) pass_on(names_after({",", "to"}));
    if (is(verb, {"repair"})) add(names_after({","}));
  }

 private:
  using Words = std::initializer_list<std::string_view>;

  std::string_view token(std::size_t at) const { return at < tokens_.size() ? tokens_[at] : ""; }

  bool is(std::size_t at, Words words) const {
    return std::ranges::any_of(words, [&](std::string_view word) {
      return token(at).size() == word.size() && starts_with_ignoring_case(token(at), word);
    });
  }

  bool take(Words words) { return is(at_, words) && ++at_ != 0; }

  std::string_view unquoted(std::size_t at) const { return without_quotes(token(at)); }

  std::string name_at(std::size_t at) const {
    if (is(at, {"."})) return table_key(schema_, unquoted(at + 1));
    return is(at + 1, {"."}) ? table_key(unquoted(at), unquoted(at + 2)) : table_key(schema_, unquoted(at));
  }

  std::size_t after_name() const { return at_ + (is(at_ + 1, {"."}) ? 3 : 1); }

  /// Returns the next name, and each later one that follows one of the words.
  TableSet names_after(Words words) const {
    TableSet all{name_at(at_)};
    for (std::size_t at = at_; at < tokens_.size(); ++at)
      if (is(at, words)) all.insert(name_at(at + 1));
    return all;
  }

  /// In row format, CREATE TABLE is logged without its query.
  bool has_query() const {
    for (std::size_t at = at_; at < tokens_.size(); ++at)
      if (is(at, {"select", "table"}) || (is(at, {"values"}) && is(at + 1, {"(", "row"}))) return true;
    return false;
  }

  void read_alter() {
    if (!keeps_values()) add({name_at(at_)});
    TableSet tables = names_after({"table"});  // a partition is exchanged or converted
    for (std::size_t at = at_; at < tokens_.size(); ++at)
      if (is(at, {"rename"}) && !is(at + 1, {"column", "index", "key"}))
        tables.insert(name_at(at + (is(at + 1, {"to", "as", "="}) ? 2 : 1)));
    pass_on(tables);
  }

  bool is_constant(std::size_t at) const {
    if (is(at, {"-", "b", "x"})) ++at;
    return is(at, {"null", "true", "false"}) || token(at).find_first_of("'\"0123456789") == 0;
  }

  /// Returns whether an ALTER TABLE only removes or renames something, or adds an index or a column with a constant.
  bool keeps_values() const {
    int depth = 0;
    for (std::size_t at = 0; at < tokens_.size(); ++at) {
      if (is(at, {"ignore", "serial", "timestamp", "as", "versioning", "engine"})) return false;
      if (is(at, {"auto_increment"}) && !is(at + 1, {"="})) return false;
      if (is(at, {"default"}) && !is(at - 1, {"drop", "="}) && !is_constant(at + 1)) return false;
      const bool begins_clause = at == after_name() || (at > at_ && depth == 0 && is(at - 1, {","}));
      if (begins_clause && !is(at, {"add", "drop", "alter", "rename", "disable", "enable", "comment", "algorithm",
                                    "lock", "force", "auto_increment", "truncate", "analyze", "optimize"}))
        return false;
      depth += is(at, {"("}) - is(at, {")"});
    }
    return true;
  }

  void read_write() {
    const bool inserts = is(at_, {"insert", "replace", "load"});
    if (!take({"insert", "replace", "load", "update", "delete"})) return add({any_table});
    if (is(at_ - 1, {"load"}))
      while (at_ < tokens_.size() && !take({"table"})) ++at_;
    while (take({"low_priority", "high_priority", "delayed", "ignore", "into", "from"})) continue;
    const bool has_one_table = inserts || is(after_name(), {"set", "where", "order", "limit", ""});
    add_written(has_one_table ? name_at(at_) : any_table);
  }

  void add_written(const std::string& table) {
    effects_.writes = true;
    bool reaches_others = tokens_.size() == tokens_max;
    for (std::size_t at = at_; at < tokens_.size() && !indirect_.empty(); ++at)
      reaches_others = reaches_others || indirect_.contains(name_at(at));
    add({reaches_others ? any_table : table});
  }

  /// Rows may have moved between these tables.
  void pass_on(const TableSet& tables) {
    const auto is_unproven = [&](const auto& key) { return covers(unproven_, key) || covers(effects_.tables, key); };
    if (tables.size() > 1 && std::ranges::any_of(tables, is_unproven)) add(tables);
  }

  void add(TableSet tables) {
    std::erase_if(tables, [](const std::string& key) {
      return key.starts_with("mysql.") || key.starts_with("sys.") || key.starts_with("systole.");
    });
    add_tables(effects_.tables, tables);
  }

  const std::string_view schema_;
  const std::vector<std::string_view> tokens_;  // after the context
  StatementEffects& effects_;
  const TableSet &unproven_, &indirect_;
  std::size_t at_ = 0;
};

}  // namespace

std::string table_key(std::string_view schema, std::string_view table) {
  return key_part(schema) + "." + key_part(table);
}

/// Letters outside ASCII are written as @ and two characters. Other signs have four hexadecimal digits, and a reserved
/// name ends with @@@.
std::string key_of_table_file(std::string_view folder, std::string_view stem) {
  const auto decoded = [](std::string_view rest) {
    std::string name;
    while (!rest.empty() && !rest.starts_with('#') && rest != "@@@") {
      const std::size_t length = rest[0] != '@' ? 1 : rest.find_first_not_of("0123456789abcdef", 1) < 3 ? 3 : 5;
      name += rest.starts_with("@002d") ? '-' : rest.starts_with("@0024") ? '$' : rest[0];
      rest.remove_prefix(std::min(length, rest.size()));
    }
    return name;
  };
  return table_key(decoded(folder), decoded(stem));
}

bool covers(const TableSet& unproven, const std::string& key) {
  return explains(unproven, key) || unproven.contains(unread_log);
}

bool explains(const TableSet& unproven, const std::string& key) {
  return unproven.contains(key) || unproven.contains(any_table);
}

void add_tables(TableSet& to, const TableSet& more) {
  to.insert(more.begin(), more.end());
  if (to.size() <= unproven_max && !to.contains(any_table)) return;
  std::erase_if(to, [](const std::string& key) { return key != system_tables && key != after_crash; });
  to.insert(any_table);
}

std::string report_of_tables(const TableSet& tables) {
  std::vector<std::string> keys(tables.begin(), tables.end());
  std::stable_partition(keys.begin(), keys.end(), [](const std::string& key) { return key == system_tables; });
  const std::string text = join(keys, ",");
  return text.size() <= reported_bytes_max ? text : text.substr(0, text.rfind(',', reported_bytes_max) + 1) + any_table;
}

TableSet tables_in_report(std::string_view text) {
  TableSet all;
  for (const std::string& key : split(text, ','))
    if (!key.empty()) add_tables(all, {key});
  return all;
}

/// The list of events does not show how the statement is divided. A client can even have the two servers divide it
/// differently, so every way counts.
void add_effects(StatementEffects& effects, std::string_view statement, const TableSet& unproven,
                 const TableSet& indirect) {
  constexpr std::string_view wide_blanks = "\xa0\xff";  // of latin1 and of cp850
  for (const std::string_view blanks : {std::string_view(), wide_blanks}) {
    if (!blanks.empty() && statement.find_first_of(blanks) == statement.npos) break;
    for (const std::string_view escaping : {"'\"", "'", ""}) {
      StatementReader(statement, {escaping, blanks}, effects, unproven, indirect).read();
      if (!statement.contains('\\')) break;
    }
  }
}

std::string_view take_sql_token(std::string_view& text) {
  return take_token(text, {});
}

std::string statement_in_words(std::string_view rest) {
  std::string text;
  const auto skip = [&](std::string_view end) {
    rest.remove_prefix(std::min(rest.find(end, 1), rest.size() - end.size()) + end.size() - 1);
  };
  for (bool is_name = false; !rest.empty() && text.size() < 110; rest.remove_prefix(1)) {
    char next = rest.front();
    is_name ^= next == '`';
    if (!is_name && (next == '\'' || next == '"')) break;
    const bool is_block = rest.starts_with("/*") && !rest.starts_with("/*!") && !rest.starts_with("/*M!");
    if (!is_name && (is_block || next == '#' || rest.starts_with("--"))) {
      skip(is_block ? "*/" : "\n");
      next = ' ';
    }
    if (static_cast<unsigned char>(next) <= ' ') next = ' ';
    if (next != ' ' || !text.ends_with(' ')) text += next;
  }
  return std::string(utf8_prefix(trim(text), 100));
}

std::string applier_error_in_words(std::string_view error) {
  constexpr std::string_view before_query = " Query: '";
  const std::size_t query = error.find(before_query);
  std::string text(error.substr(0, std::min(query, error.find(" near '"))));  // a syntax error quotes a part of it
  if (query == error.npos) return text;
  return fmt::format("{} Query: {}", text, statement_in_words(error.substr(query + before_query.size())));
}

std::string_view without_quotes(std::string_view token) {
  return token.starts_with('`') || token.starts_with('"') ? token.substr(1, token.size() - 2) : token;
}

Opening opening_of(std::string_view text, std::string_view default_schema) {
  static const auto objects = words(
      "database schema table tables index view sequence trigger function procedure package "
      "event user role server tablespace instance");
  take_context(text, {});
  Opening found{.verb = lower(take_sql_token(text)), .schema = default_schema};
  std::string_view name = take_sql_token(text);
  for (; found.verb != "truncate" && !name.empty() && found.object.empty(); name = take_sql_token(text)) {
    const std::string word = lower(name);
    found.is_temporary |= word == "temporary";
    found.replaces |= word == "replace";
    if (has({"=", "@", "."}, word)) take_sql_token(text);  // a definer can have any name
    if (has(objects, word)) found.object = word;
  }
  while (found.object == "index" && !name.empty() && lower(name) != "on") name = take_sql_token(text);
  for (; has({"if", "not", "exists", "on", "table", "."}, lower(name)); name = take_sql_token(text))
    found.is_conditional |= lower(name) == "exists";
  if (found.object == "package" && lower(name) == "body") name = take_sql_token(text);
  const bool is_qualified = next_word(text) == ".";
  if (is_qualified) take_sql_token(text);
  if (is_qualified || has({"database", "schema"}, found.object))
    found.schema = without_quotes(std::exchange(name, take_sql_token(text)));
  found.name = without_quotes(name);
  found.rest = text;
  return found;
}

std::uint32_t text_fingerprint(std::string_view text) {
  std::uint32_t hash = 2166136261U;  // FNV-1a
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
  return std::max(hash, 1U);
}

}  // namespace systole::mysql
