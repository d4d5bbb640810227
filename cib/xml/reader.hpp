// SPDX-License-Identifier: GPL-2.0-or-later
// Reads a checked cib element into the model.
#pragma once

#include <array>
#include <map>
#include <vector>

#include "cib/model/configuration.hpp"
#include "cib/model/status.hpp"
#include "cib/xml/tree.hpp"

namespace systole::cib::xml {

/// Checks a whole tree and reads its configuration. Errc::schema contains the reasons; Errc::too_big: a limit is
/// exceeded.
Result<Configuration> read_configuration(const Tree& tree);

Version version_of(const xmlNode* cib);

/// Attributes of <cib> that say when and by whom, not what.
inline constexpr std::array volatile_attributes = {"admin_epoch",   "epoch",         "num_updates", "cib-last-written",
                                                   "update-origin", "update-client", "update-user", "have-quorum",
                                                   "dc-uuid",       "execution-date"};

/// The content of a node's <lrm_resources>, added element by element.
struct History {
  std::map<ResourceId, ResourceHistory> resources;
  std::vector<ResourceId> order, repeated;  // in the order of the document; those that occur again
  /// Element: xmlNode or StartTag. A result belongs to the resource added before it.
  template <class Element>
  void add_resource(const Element* resource);
  template <class Element>
  void add_result(const Element* op);

 private:
  std::pair<const ResourceId, ResourceHistory>* last_ = nullptr;
};

/// Takes the nodes' histories out of a CIB during parsing: they are most of a large one, and need ten times their text
/// as a tree.
class Histories {
 public:
  bool take(const xmlNode* parent, int depth, const StartTag& element);
  /// Must be called only once for each <lrm_resources> of the remaining tree.
  History of(const xmlNode* list);

 private:
  std::map<const xmlNode*, History> lists_;
  History* last_ = nullptr;
};

struct StatusRead {
  Status status;
  StatusOrder order;
};
/// Reads <status>. Parts that the model does not have are ignored; nullptr is an empty status. taken: the histories
/// that were taken out during parsing; nullptr: they are in the tree.
StatusRead read_status(const xmlNode* status, Histories* taken = nullptr);
/// Writes the values into an empty <status>, with the ids and the order of attributes that Pacemaker uses.
void write_status(xmlNode* section, const Status& status);

}  // namespace systole::cib::xml
