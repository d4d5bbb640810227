// SPDX-License-Identifier: GPL-2.0-or-later
// See login.hpp.
#include "tools/web/login.hpp"

#include <grp.h>
#include <security/pam_appl.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>

namespace systole::web {
namespace {

/// Answers every question that hides the input with the password. PAM frees the answers.
int converse(int count, const pam_message** questions, pam_response** answers, void* password) {
  auto* const all = static_cast<pam_response*>(std::calloc(static_cast<std::size_t>(count), sizeof(pam_response)));
  if (all == nullptr) return PAM_BUF_ERR;
  for (int i = 0; i < count; ++i)
    if (questions[i]->msg_style == PAM_PROMPT_ECHO_OFF) all[i].resp = ::strdup(static_cast<const char*>(password));
  *answers = all;
  return PAM_SUCCESS;
}

bool may_log_in(const ProcessUser& account) {
  const group* const clients = ::getgrnam("haclient");
  return account.user != 0 && clients != nullptr &&
         (account.group == clients->gr_gid || std::ranges::count(account.groups, clients->gr_gid) > 0);
}

bool is_accepted(const std::string& user, std::string& password, const std::string& address) {
  const pam_conv conversation{converse, password.data()};
  pam_handle_t* pam = nullptr;
  if (::pam_start("systole", user.c_str(), &conversation, &pam) != PAM_SUCCESS) return false;
  void (*const no_delay)(int, unsigned, void*) = [](int, unsigned, void*) {};  // the server delays refusals
  ::pam_set_item(pam, PAM_FAIL_DELAY, reinterpret_cast<const void*>(no_delay));
  int result = ::pam_set_item(pam, PAM_RHOST, address.c_str());
  if (result == PAM_SUCCESS) result = ::pam_authenticate(pam, PAM_DISALLOW_NULL_AUTHTOK);
  if (result == PAM_SUCCESS) result = ::pam_acct_mgmt(pam, PAM_DISALLOW_NULL_AUTHTOK);
  ::pam_end(pam, result);
  return result == PAM_SUCCESS;
}

}  // namespace

Result<ProcessUser> log_in(const std::string& user, std::string& password, const std::string& address) {
  auto account = user_by_name(user);
  const bool accepted = account && may_log_in(*account) && is_accepted(user, password, address);
  ::explicit_bzero(password.data(), password.size());
  if (accepted) return account;
  return Error{Errc::permission, "the user name or the password is wrong, or the user is not in the group haclient"};
}

}  // namespace systole::web
