// SPDX-License-Identifier: GPL-2.0-or-later
// See login.hpp.
#include "tools/web/login.hpp"

#include <security/pam_appl.h>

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

}  // namespace

Result<ProcessUser> log_in(const std::string& user, const std::string& password) {
  const Error wrong{Errc::permission, "the user name or the password is wrong"};
  std::string secret = password;
  const pam_conv conversation{converse, secret.data()};
  pam_handle_t* pam = nullptr;
  int result = ::pam_start("systole", user.c_str(), &conversation, &pam);
  if (result != PAM_SUCCESS) return Error{Errc::io, "PAM cannot be used"};
  result = ::pam_authenticate(pam, PAM_DISALLOW_NULL_AUTHTOK);
  if (result == PAM_SUCCESS) result = ::pam_acct_mgmt(pam, PAM_DISALLOW_NULL_AUTHTOK);
  ::pam_end(pam, result);
  ::explicit_bzero(secret.data(), secret.size());
  if (result != PAM_SUCCESS) return wrong;
  auto account = user_by_name(user);
  if (account && account->user == 0) return wrong;
  return account;
}

}  // namespace systole::web
