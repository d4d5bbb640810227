// SPDX-License-Identifier: GPL-2.0-or-later
#include "services/alerts/send.hpp"

#define CURL_DISABLE_DEPRECATION  // curl before 7.85 would ignore the successor of CURLOPT_PROTOCOLS
#include <curl/curl.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>

#include "cib/xml/alerts.hpp"
#include "common/base/handles.hpp"
#include "common/os/clock.hpp"
#include "common/os/process.hpp"
#include "common/os/subprocess.hpp"

namespace systole::alerts {
namespace {

constexpr Duration timeout = 30s;
constexpr const char* sendmail = "/usr/sbin/sendmail";

using Curl = std::unique_ptr<CURL, Release<curl_easy_cleanup>>;
using Words = std::unique_ptr<curl_slist, Release<curl_slist_free_all>>;

std::string value_of(const cib::Recipient& recipient, const char* name) {
  const auto found = recipient.instance.find(name);
  return found == recipient.instance.end() ? "" : found->second;
}

/// A line break would add a header to the mail.
bool is_one_line(const std::string& text) {
  return std::ranges::none_of(text, [](char c) { return static_cast<unsigned char>(c) < ' '; });
}

std::size_t ignore(const char* /*data*/, std::size_t size, std::size_t count, void* /*user*/) {
  return size * count;
}

std::size_t read_rest(char* to, std::size_t size, std::size_t count, void* user) {
  std::string_view& rest = *static_cast<std::string_view*>(user);
  const std::size_t length = std::min(size * count, rest.size());
  rest.copy(to, length);
  rest.remove_prefix(length);
  return length;
}

/// The URL itself may contain a password, so messages do not repeat it.
Result<void> perform(const Curl& transfer, std::string_view what) {
  std::array<char, CURL_ERROR_SIZE> reason{};
  curl_easy_setopt(transfer.get(), CURLOPT_ERRORBUFFER, reason.data());
  curl_easy_setopt(transfer.get(), CURLOPT_TIMEOUT_MS, static_cast<long>(to_ms(timeout)));
  curl_easy_setopt(transfer.get(), CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(transfer.get(), CURLOPT_WRITEFUNCTION, &ignore);
  const CURLcode code = curl_easy_perform(transfer.get());
  if (code == CURLE_OK) return {};
  return Error{Errc::io, fmt::format("{}: {}", what, reason[0] == '\0' ? curl_easy_strerror(code) : reason.data())};
}

Result<void> post(const Message& message, const std::string& url) {
  const Curl transfer(curl_easy_init());
  const Words headers(curl_slist_append(nullptr, "Content-Type: application/json"));
  if (!transfer || !headers) return Error{Errc::io, "not enough memory"};
  const std::string body = webhook_json(message, cib::webhook_host(url).value_or(""));
  curl_easy_setopt(transfer.get(), CURLOPT_URL, url.c_str());
  curl_easy_setopt(transfer.get(), CURLOPT_PROTOCOLS, long{CURLPROTO_HTTP | CURLPROTO_HTTPS});
  curl_easy_setopt(transfer.get(), CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(transfer.get(), CURLOPT_POSTFIELDS, body.c_str());
  curl_easy_setopt(transfer.get(), CURLOPT_FAILONERROR, 1L);
  if (const auto sent = perform(transfer, "the webhook"); !sent) return sent;
  long status = 0;
  curl_easy_getinfo(transfer.get(), CURLINFO_RESPONSE_CODE, &status);
  if (status / 100 == 2) return {};
  return Error{Errc::io, fmt::format("the webhook answers with the status {}: give its final address", status)};
}

Result<void> send_by_smtp(const std::string& mail, const std::string& server, const std::string& from,
                          const std::string& to) {
  const Curl transfer(curl_easy_init());
  const Words recipients(curl_slist_append(nullptr, fmt::format("<{}>", to).c_str()));
  if (!transfer || !recipients) return Error{Errc::io, "not enough memory"};
  std::string_view rest = mail;
  curl_easy_setopt(transfer.get(), CURLOPT_URL, server.c_str());
  curl_easy_setopt(transfer.get(), CURLOPT_PROTOCOLS, long{CURLPROTO_SMTP | CURLPROTO_SMTPS});
  const bool logs_in = server.contains('@');  // a password is never sent unencrypted
  curl_easy_setopt(transfer.get(), CURLOPT_USE_SSL, static_cast<long>(logs_in ? CURLUSESSL_ALL : CURLUSESSL_TRY));
  // Where TLS is optional, encryption without verification beats plain text (RFC 7435).
  if (!logs_in && server.starts_with("smtp://"))
    for (const CURLoption option : {CURLOPT_SSL_VERIFYPEER, CURLOPT_SSL_VERIFYHOST})
      curl_easy_setopt(transfer.get(), option, 0L);
  curl_easy_setopt(transfer.get(), CURLOPT_MAIL_FROM, fmt::format("<{}>", from).c_str());
  curl_easy_setopt(transfer.get(), CURLOPT_MAIL_RCPT, recipients.get());
  curl_easy_setopt(transfer.get(), CURLOPT_READFUNCTION, &read_rest);
  curl_easy_setopt(transfer.get(), CURLOPT_READDATA, &rest);
  curl_easy_setopt(transfer.get(), CURLOPT_UPLOAD, 1L);
  curl_easy_setopt(transfer.get(), CURLOPT_CRLF, 1L);
  return perform(transfer, "the mail server");
}

Result<void> send_by_sendmail(const std::string& mail, const std::string& from, const std::string& to) {
  const Command command{.argv = {sendmail, "-i", "-f", from, "--", to}};
  const auto ran = run_child(command, boot_time() + timeout, mail);
  if (!ran)
    return Error{Errc::io, fmt::format("{}; name a mail server instead: systole alert add {} --smtp smtp://SERVER",
                                       ran.error().what, to)};
  if (ran->code == 0) return {};
  return Error{Errc::io, fmt::format("sendmail returned {}: {}", ran->code, ran->err)};
}

}  // namespace

Result<void> send(const Message& message, const cib::Recipient& recipient, std::int64_t now_s) {
  const std::string &to = recipient.value, server = value_of(recipient, "smtp");
  if (cib::webhook_host(to)) return post(message, to);
  std::string from = value_of(recipient, "from");
  if (from.empty()) from = "systole@" + host_name();
  if (to.empty() || !is_one_line(to) || !is_one_line(from))
    return Error{Errc::invalid, fmt::format("'{}' is not a mail address", to)};
  const std::string mail = mail_text(message, from, to, now_s);
  return server.empty() ? send_by_sendmail(mail, from, to) : send_by_smtp(mail, server, from, to);
}

}  // namespace systole::alerts
