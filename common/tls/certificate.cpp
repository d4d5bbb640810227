// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/tls/certificate.hpp"

#include <fmt/format.h>
#include <openssl/bio.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/rsa.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <memory>

#include "common/base/handles.hpp"
#include "common/base/ip.hpp"
#include "common/base/text.hpp"

namespace systole {

namespace {

using Key = std::unique_ptr<EVP_PKEY, Release<EVP_PKEY_free>>;
using KeyMaker = std::unique_ptr<EVP_PKEY_CTX, Release<EVP_PKEY_CTX_free>>;
using Signed = std::unique_ptr<X509, Release<X509_free>>;
using Extension = std::unique_ptr<X509_EXTENSION, Release<X509_EXTENSION_free>>;
using Text = std::unique_ptr<BIO, Release<BIO_free_all>>;

constexpr const char *first_day = "700101000000Z", *last_day = "99991231235959Z";  // RFC 5280, 4.1.2.5

Error failure() {
  const unsigned long code = ERR_get_error();
  std::array<char, 200> text{};
  ERR_error_string_n(code, text.data(), text.size());
  ERR_clear_error();
  return {Errc::io, fmt::format("the server's certificate cannot be made: {}", text.data())};
}

Key make_key(KeyType type) {
  const KeyMaker maker(EVP_PKEY_CTX_new_id(type == KeyType::rsa_2048 ? EVP_PKEY_RSA : EVP_PKEY_EC, nullptr));
  if (!maker || EVP_PKEY_keygen_init(maker.get()) != 1) return {};
  const bool is_ready = type == KeyType::rsa_2048
                            ? EVP_PKEY_CTX_set_rsa_keygen_bits(maker.get(), 2048) == 1
                            : EVP_PKEY_CTX_set_ec_paramgen_curve_nid(maker.get(), NID_X9_62_prime256v1) == 1 &&
                                  EVP_PKEY_CTX_set_ec_param_enc(maker.get(), OPENSSL_EC_NAMED_CURVE) == 1;
  EVP_PKEY* made = nullptr;
  if (is_ready) EVP_PKEY_keygen(maker.get(), &made);
  return Key(made);
}

bool extend(X509* certificate, int kind, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, certificate, certificate, nullptr, nullptr, 0);
  const Extension extension(X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
  return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
}

/// MariaDB 10.11 compares the host that it connects to only with DNS names, even if it is an address.
std::string names_for(const std::vector<std::string>& hosts) {
  std::vector<std::string> names;
  for (const std::string& host : hosts) {
    names.push_back("DNS:" + host);
    if (parse_ip(host)) names.push_back("IP:" + host);
  }
  return join(names, ",");
}

bool fill(X509* certificate, EVP_PKEY* key, const std::vector<std::string>& hosts) {
  std::uint64_t serial = 0;
  if (RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) != 1) return false;
  X509_NAME* const name = X509_get_subject_name(certificate);
  const auto* const whose = reinterpret_cast<const unsigned char*>("Systole");
  return X509_set_version(certificate, 2) == 1 &&  // 2: version 3
         ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial >> 1) == 1 &&
         ASN1_TIME_set_string(X509_getm_notBefore(certificate), first_day) == 1 &&
         ASN1_TIME_set_string(X509_getm_notAfter(certificate), last_day) == 1 &&
         X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, whose, -1, -1, 0) == 1 &&
         X509_set_issuer_name(certificate, name) == 1 && X509_set_pubkey(certificate, key) == 1 &&
         extend(certificate, NID_basic_constraints, "critical,CA:FALSE") &&  // it must not sign other certificates
         extend(certificate, NID_subject_alt_name, names_for(hosts)) && X509_sign(certificate, key, EVP_sha256()) > 0;
}

Signed parse(std::string_view pem) {
  const Text text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  const auto no_passphrase = [](char*, int, int, void*) { return 0; };
  return Signed(text ? PEM_read_bio_X509(text.get(), nullptr, no_passphrase, nullptr) : nullptr);
}

std::string text_of(const Text& memory) {
  char* text = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

}  // namespace

Result<Certificate> make_certificate(const std::vector<std::string>& hosts, KeyType type) {
  const Key key = make_key(type);
  const Signed certificate(X509_new());
  const Text shown(BIO_new(BIO_s_mem())), secret(BIO_new(BIO_s_secmem()));
  if (!key || !certificate || !shown || !secret || !fill(certificate.get(), key.get(), hosts) ||
      PEM_write_bio_X509(shown.get(), certificate.get()) != 1 ||
      PEM_write_bio_PrivateKey(secret.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) != 1)
    return failure();
  return Certificate{.certificate = text_of(shown), .key = text_of(secret)};
}

bool certifies(std::string_view pem, const std::string& host) {
  const Signed certificate = parse(pem);
  const bool valid = certificate && X509_check_host(certificate.get(), host.data(), host.size(), 0, nullptr) == 1;
  ERR_clear_error();
  return valid;
}

std::string certificate_authority(std::string_view pem) {
  const Signed first = parse(pem), last = parse(pem.substr(std::min(pem.rfind("-----BEGIN CERTIFICATE"), pem.size())));
  std::array<char, 200> name{};
  std::array<unsigned char, EVP_MAX_MD_SIZE> key{};
  if (last) X509_NAME_oneline(X509_get_issuer_name(last.get()), name.data(), name.size());
  const bool is_own = first && X509_verify(first.get(), X509_get0_pubkey(first.get())) == 1 &&
                      X509_pubkey_digest(first.get(), EVP_sha256(), key.data(), nullptr) == 1;
  ERR_clear_error();
  return is_own ? fmt::format("{} with key {:02x}{:02x}{:02x}{:02x}", name.data(), key[0], key[1], key[2], key[3])
                : name.data();
}

std::optional<std::int64_t> certificate_end(std::string_view pem) {
  const Signed certificate = parse(pem);
  std::tm end{};
  const bool found = certificate && ASN1_TIME_to_tm(X509_get0_notAfter(certificate.get()), &end) == 1;
  ERR_clear_error();
  return found ? std::optional<std::int64_t>(::timegm(&end)) : std::nullopt;
}

}  // namespace systole
