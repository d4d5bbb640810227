// SPDX-License-Identifier: GPL-2.0-or-later
// The attribute's value is one line: the host, then "none", "own" or the certificate in base64. The files are in a
// folder that only root can change.
#include "agents/mysql/server/peer_tls.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "agents/mysql/server/owner.hpp"
#include "common/base/text.hpp"

namespace systole::mysql {

namespace {

constexpr std::size_t host_bytes_max = 253, certificate_bytes_max = 4096, pem_columns = 64;
constexpr std::string_view pem_begin = "-----BEGIN CERTIFICATE-----\n", pem_end = "-----END CERTIFICATE-----\n";
constexpr std::string_view no_tls = "none", own_tls = "own";

bool is_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

bool is_base64(std::string_view text) {
  return text.size() > pem_columns && text.size() <= certificate_bytes_max &&
         std::ranges::all_of(text, [](char c) { return is_letter_or_digit(c) || c == '+' || c == '/' || c == '='; });
}

std::string file_text(const TlsOffer& offer) {
  if (offer.kind == TlsOffer::Kind::certificate) return offer.certificate;
  return std::string(offer.kind == TlsOffer::Kind::own ? own_tls : no_tls);
}

}  // namespace

bool is_host(std::string_view text) {
  return !text.empty() && text.size() <= host_bytes_max && is_letter_or_digit(text.front()) &&
         std::ranges::all_of(
             text, [](char c) { return is_letter_or_digit(c) || c == '.' || c == '-' || c == '_' || c == ':'; });
}

std::string to_text(const TlsOffer& offer) {
  std::string what(offer.kind == TlsOffer::Kind::own ? own_tls : no_tls);
  if (offer.kind == TlsOffer::Kind::certificate) {
    what = offer.certificate.substr(pem_begin.size(), offer.certificate.find(pem_end) - pem_begin.size());
    std::erase(what, '\n');
  }
  return fmt::format("{} {}", offer.host, what);
}

std::optional<TlsOffer> parse_tls_offer(std::string_view text) {
  const auto parts = words(text);
  if (parts.size() != 2 || !is_host(parts[0])) return std::nullopt;
  TlsOffer offer{.host = parts[0]};
  if (parts[1] == no_tls) return offer;
  if (parts[1] == own_tls) {
    offer.kind = TlsOffer::Kind::own;
    return offer;
  }
  if (!is_base64(parts[1])) return std::nullopt;
  offer.kind = TlsOffer::Kind::certificate;
  offer.certificate = pem_begin;
  for (std::size_t at = 0; at < parts[1].size(); at += pem_columns)
    offer.certificate += parts[1].substr(at, pem_columns) + "\n";
  offer.certificate += pem_end;
  return offer;
}

PeerTls::PeerTls(const agents::Paths& paths, std::string_view resource)
    : folder_(fmt::format("{}/systole-mysql-{}.tls", paths.state, resource)),
      attribute_(fmt::format("{}-certificate", resource)),
      own_file_(fmt::format("{}/mysql-{}.pem", paths.state_dir, resource)),
      kept_file_(fmt::format("{}/mysql-{}.peers", paths.state_dir, resource)) {}

Result<std::map<std::string, TlsOffer>> PeerTls::offers(const agents::Attributes& attributes, Time deadline) const {
  std::map<std::string, TlsOffer> known;
  const auto all = attributes.everywhere(attribute_, deadline);
  if (!all && all.error().code != Errc::not_found) return all.error();
  if (!all) return known;
  for (const auto& [node, text] : *all)
    if (auto offer = parse_tls_offer(text)) known.emplace(node, std::move(*offer));
  return known;
}

Result<void> PeerTls::provide_folder() const {
  if (is_folder(folder_)) return {};
  if (const auto made = make_folder(folder_); !made) return made;
  const auto labelled = restore_label(folder_);
  if (!labelled) ::rmdir(folder_.c_str());  // the next attempt must find it missing again
  return labelled;
}

std::string PeerTls::file_for(const std::string& host) const {
  return fmt::format("{}/peer-{}", folder_, host);
}

std::map<std::string, TlsOffer> PeerTls::kept() const {
  std::map<std::string, TlsOffer> known;
  const auto text = read_file(kept_file_);
  for (const std::string& line : split(text ? *text : std::string{}, '\n'))
    if (auto offer = parse_tls_offer(line)) known.emplace(offer->host, std::move(*offer));
  return known;
}

Result<void> PeerTls::learn(const agents::Attributes& attributes, Time deadline) const {
  if (folder_.empty()) return {};
  const std::map<std::string, TlsOffer> before = kept();
  std::map<std::string, TlsOffer> known = before;
  const auto announced = offers(attributes, deadline);
  if (announced)
    for (const auto& [node, offer] : *announced)
      for (const std::string& host : {offer.host, node}) {
        if (!is_host(host)) continue;
        known[host] = offer;
        known[host].host = host;
      }
  if (known != before) {
    std::string text;
    for (const auto& [host, offer] : known) text += to_text(offer) + "\n";
    if (const auto made = make_folder(folder_of(kept_file_)); !made) return made;
    if (const auto written = write_file(kept_file_, text, true, 0600); !written) return written;
  }
  if (const auto made = provide_folder(); !made) return made;
  for (const auto& [host, offer] : known) {
    const std::string path = file_for(host), wanted = file_text(offer);
    if (const auto there = read_file(path); there && *there == wanted) continue;
    if (const auto written = write_file(path, wanted); !written) return written;
  }
  return announced ? Result<void>{} : announced.error();
}

bool PeerTls::knows(const std::string& host) const {
  return folder_.empty() || (is_host(host) && read_file(file_for(host)));
}

sql::Tls PeerTls::towards(const std::string& host) const {
  if (folder_.empty()) return {};
  const std::string path = file_for(is_host(host) ? host : "none");
  const auto text = read_file(path);
  if (text && *text == no_tls) return {};
  if (text && *text == own_tls) return {.required = true, .ca = {}, .cert = {}, .key = {}};
  // If the file is missing, TLS fails before the login.
  return {.required = true, .ca = path, .cert = {}, .key = {}, .verifies_host = true};
}

std::string tls_options(const sql::Tls& tls, std::string_view prefix,
                        const std::function<std::string(std::string_view)>& quoted) {
  if (!tls.encrypts()) return fmt::format("{}SSL=0", prefix);
  return fmt::format("{0}SSL=1, {0}SSL_VERIFY_SERVER_CERT={1}, {0}SSL_CA={2}, {0}SSL_CERT={3}, {0}SSL_KEY={4}", prefix,
                     tls.verifies_host ? 1 : 0, quoted(tls.ca), quoted(tls.cert), quoted(tls.key));
}

}  // namespace systole::mysql
