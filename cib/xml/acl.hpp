// SPDX-License-Identifier: GPL-2.0-or-later
// Applies Pacemaker's ACLs to trees: which elements a caller may read and change. A permission selects elements by
// XPath, id or tag. It applies to everything in them, until another permission further inside says otherwise; on the
// same element, deny wins. Without a permission, nothing is allowed.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>
#include "cib/xml/tree.hpp"

namespace systole::cib::xml {

struct Permission {
  enum class Kind { read, write, deny } kind{};
  std::string xpath;
};

/// Returns the permissions of a user in these groups, or nullopt if ACLs are disabled or do not apply to the user.
std::optional<std::vector<Permission>> permissions_of(const Tree& cib, std::string_view user,
                                                      const std::vector<std::string>& groups);

/// The permissions for the elements of one tree, which must outlive this object.
class Rights {
 public:
  Rights(const Tree& tree, const std::vector<Permission>& permissions);
  bool may_read(const xmlNode* element) const { return allows(element, false); }
  bool may_write(const xmlNode* element) const { return allows(element, true); }

 private:
  struct Marks {
    bool read = false, write = false, deny = false;
  };
  bool allows(const xmlNode* element, bool write) const;
  std::unordered_map<const xmlNode*, Marks> marks_;
};

/// Removes what must not be read. Elements with something readable in them remain, with only their id. Returns false if
/// nothing is left.
bool hide_unreadable(const Tree& cib, const std::vector<Permission>& permissions);

/// The one check for every way to write. Errc::permission names the first element that must not be changed, or a
/// reserved attribute.
Result<void> check_changes(const Tree& before, const Tree& after, const std::vector<Permission>& permissions);

}  // namespace systole::cib::xml
