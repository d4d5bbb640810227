// SPDX-License-Identifier: GPL-2.0-or-later
// Safe access to libxml2's tree, for the files of this folder and for compat/pacemaker/protocol. All text from outside
// is parsed here: without network access, without a DTD (and therefore without entities that could expand), with
// limited size and depth, and with the line and column in every error. Blank text between elements is layout: it is
// removed when reading and created again when writing, with two spaces per level, as in Pacemaker.
#pragma once

#include <libxml/tree.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/handles.hpp"
#include "common/base/result.hpp"

namespace systole::cib::xml {

using Tree = std::unique_ptr<xmlDoc, Release<xmlFreeDoc>>;

/// Whether a document type declaration is refused, or ignored with everything in it (agents' meta-data have one).
enum class Doctype { refused, ignored };

/// The start tag of an element. It is valid only during the call that passes it.
struct StartTag {
  std::string_view name;
  // As libxml2 passes them: name, prefix, namespace, begin and end of the value.
  const xmlChar* const* attributes = nullptr;
  int count = 0;
};

/// Called for each element before it is added to the tree. Returns true to take it: neither it nor its content is added
/// then. parent: where it would be added. depth: 0, or the depth in an element that was taken.
using Taker = std::function<bool(const xmlNode* parent, int depth, const StartTag& element)>;

/// what: names the text in error messages, such as "the CIB". Errors: Errc::invalid, Errc::too_big.
Result<Tree> parse(std::string_view text, std::size_t bytes_max, std::string_view what,
                   Doctype doctype = Doctype::refused, const Taker& taker = {});

xmlNode* root_of(const Tree& tree);
/// Returns a tree with one empty element.
Tree new_tree(const char* root_tag);
Tree copy_of(xmlNode* element);
/// Returns the element as indented text with a newline at the end. shallow: without its children.
std::string print(xmlNode* element, bool shallow = false);

std::string_view tag_of(const xmlNode* node);
bool is_element(const xmlNode* node);
bool is_element(const xmlNode* node, std::string_view tag);
std::vector<xmlNode*> elements(const xmlNode* parent);
std::vector<xmlNode*> elements(const xmlNode* parent, std::string_view tag);
xmlNode* child(const xmlNode* parent, std::string_view tag);

std::optional<std::string> attribute(const xmlNode* element, const char* name);
/// Returns the text in an element, without markup, and with single blanks between words.
std::string content_of(const xmlNode* element);
/// Returns the value, or "" if there is none.
std::string text_of(const xmlNode* element, const char* name);
std::string text_of(const StartTag* element, std::string_view name);
/// Adds the attribute if necessary. What XML does not permit (control characters, invalid UTF-8) becomes '?'.
void set_attribute(xmlNode* element, const char* name, std::string_view value);
void remove_attribute(xmlNode* element, const char* name);
std::vector<std::pair<std::string, std::string>> attributes(const xmlNode* element);

xmlNode* add_child(xmlNode* parent, const char* tag);
/// Returns a deep copy of a node from any tree. It belongs to the tree of `owner`, but is not linked yet.
xmlNode* clone_for(const xmlNode* owner, xmlNode* node);
void remove_node(xmlNode* node);
/// Inserts an unlinked node among the parent's children. 0 is the first position; negative, or beyond the end, is the
/// last.
void insert_at(xmlNode* parent, xmlNode* node, std::int64_t position);
/// Appends a copy of a node, from any tree, to the parent.
xmlNode* append_copy(xmlNode* parent, xmlNode* node);

/// Returns how messages name an element: "<primitive id="d1"> (line 12)".
std::string label(const xmlNode* element);
/// Returns the path that patches use: "/cib/configuration/resources/primitive[@id='d1']".
std::string path_of(const xmlNode* node);

/// Returns the elements that match an XPath expression, in document order and each once; an attribute counts as its
/// element. The effort is limited. Errc::invalid: not an expression. An empty result is not an error.
Result<std::vector<xmlNode*>> find_xpath(const Tree& tree, std::string_view xpath);

/// Returns the element of a configuration section, the cib element for "", "cib" and "all", or nullptr. create: adds a
/// missing section at the end.
xmlNode* section(xmlNode* cib, std::string_view scope, bool create = false);
bool is_section_name(std::string_view scope);

}  // namespace systole::cib::xml
