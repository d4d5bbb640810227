// SPDX-License-Identifier: GPL-2.0-or-later
// The service with a certificate: HTTPS over real sockets, clients that do not finish the handshake, renewed files.
#include <openssl/ssl.h>
#include <signal.h>

#include <filesystem>

#include "agents/ocf/mysql-endpoint/mysql_endpoint.hpp"
#include "common/os/clock.hpp"
#include "common/os/files.hpp"
#include "common/tls/certificate.hpp"
#include "services/web/server_certificate.hpp"
#include "tests/golden/facts.hpp"
#include "tests/unit/services/web/running_service.hpp"

namespace systole::endpoint {
namespace {

using tests::has_facts;

constexpr std::string_view request = "GET /primary HTTP/1.1\r\nHost: n1\r\n\r\n";

/// A folder with a certificate and its key in `c.pem` and `k.pem`.
class Files {
 public:
  Files() {
    std::string name = "/tmp/systole-https-XXXXXX";
    folder_ = ::mkdtemp(name.data());
    renew();
  }
  ~Files() { std::filesystem::remove_all(folder_); }
  Files(const Files&) = delete;
  Files& operator=(const Files&) = delete;

  std::string path(std::string_view name) const { return fmt::format("{}/{}", folder_, name); }
  void write(std::string_view name, std::string_view text) const { ASSERT_TRUE(write_file(path(name), text)); }
  Certificate renew() const {
    const auto made = make_certificate({"n1"});
    EXPECT_TRUE(made);
    write("c.pem", made->certificate);
    write("k.pem", made->key);
    return *made;
  }

 private:
  std::string folder_;
};

struct Said {
  std::string answer;       // "" if the handshake failed
  std::string certificate;  // the server's public key
  bool complete = false;    // the server has said that nothing follows
};

Said ask_over_tls(const Client& client, int newest = TLS1_3_VERSION) {
  const timeval timeout{.tv_sec = 30, .tv_usec = 0};
  ::setsockopt(client.fd(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  const std::unique_ptr<SSL_CTX, Release<SSL_CTX_free>> context(SSL_CTX_new(TLS_client_method()));
  SSL_CTX_set_security_level(context.get(), 0);  // allows old versions
  SSL_CTX_set_min_proto_version(context.get(), TLS1_VERSION);
  SSL_CTX_set_max_proto_version(context.get(), newest);
  const std::unique_ptr<SSL, Release<SSL_free>> tls(SSL_new(context.get()));
  SSL_set_fd(tls.get(), client.fd());
  if (SSL_connect(tls.get()) != 1) return {};
  Said said;
  const std::unique_ptr<X509, Release<X509_free>> shown(SSL_get1_peer_certificate(tls.get()));
  const ASN1_BIT_STRING* const key = X509_get0_pubkey_bitstr(shown.get());
  said.certificate.assign(reinterpret_cast<const char*>(key->data), static_cast<std::size_t>(key->length));
  SSL_write(tls.get(), request.data(), static_cast<int>(request.size()));
  std::array<char, 4096> bytes{};
  int got = 0;
  while ((got = SSL_read(tls.get(), bytes.data(), bytes.size())) > 0)
    said.answer.append(bytes.data(), static_cast<std::size_t>(got));
  said.complete = SSL_get_error(tls.get(), got) == SSL_ERROR_ZERO_RETURN;
  return said;
}

class WithCertificate {
 protected:
  WithCertificate() { ::signal(SIGPIPE, SIG_IGN); }  // the client writes to closed connections

  Files files_;
  std::vector<std::string> reported_;
  http::ServerCertificate certificate_ = *http::ServerCertificate::read(
      files_.path("c.pem"), files_.path("k.pem"),
      [this](const Result<void>& read) { reported_.push_back(read ? "new" : read.error().what); });
};

class EndpointHttps : protected WithCertificate, public EndpointService {
 protected:
  explicit EndpointHttps(Duration reading = 60s) : EndpointService(&certificate_, reading) {}
};

class ImpatientHttps : public EndpointHttps {
 protected:
  ImpatientHttps() : EndpointHttps(400ms) {}
};

TEST_F(EndpointHttps, answers_over_tls_1_2_and_1_3) {
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    const Said said = ask_over_tls(client(), version);
    EXPECT_TRUE(is(said.answer, 200)) << said.answer;
    EXPECT_TRUE(said.answer.ends_with("}\n")) << said.answer;
    EXPECT_TRUE(said.complete);
  }
}

TEST_F(EndpointHttps, refuses_older_versions) {
  EXPECT_EQ(ask_over_tls(client(), TLS1_1_VERSION).answer, "");
}

TEST_F(EndpointHttps, tells_a_client_without_tls_to_use_https) {
  const std::string answer = said(request);
  EXPECT_TRUE(is(answer, 400)) << answer;
  EXPECT_NE(answer.find("HTTPS"), std::string::npos) << answer;
}

TEST_F(EndpointHttps, tells_the_agent_when_the_certificate_expires) {
  const auto greeting = agents::endpoint::ask({*parse_ip("127.0.0.1"), {}, port_}, boot_time() + 60s);
  ASSERT_TRUE(greeting);
  EXPECT_EQ(greeting->certificate_expires_s, certificate_end(make_certificate({"n1"})->certificate));
}

TEST_F(ImpatientHttps, a_client_that_does_not_finish_the_handshake_is_disconnected) {
  for (const std::string_view begun : {"", "\x16", "\x16\x03\x01\x02\x01\x01\x01\xfc\x03\x03"}) {
    Client mute = client();
    mute.send(begun);
    mute.all(20s);
    EXPECT_TRUE(mute.closed()) << begun.size();
  }
}

TEST_F(EndpointHttps, many_unfinished_handshakes_do_not_block_checks) {
  std::vector<Client> mutes;
  for (int i = 0; i < 400; ++i) {
    mutes.push_back(client());
    if (i % 2 == 0) mutes.back().send("\x16\x03\x01\x02\x01\x01\x01\xfc\x03\x03");
  }
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(is(ask_over_tls(client()).answer, 200));
}

TEST_F(EndpointHttps, uses_a_renewed_certificate_once_both_files_are_replaced) {
  const std::string first = ask_over_tls(client()).certificate;
  const auto next = make_certificate({"n1"});
  files_.write("c.pem", next->certificate);
  EXPECT_EQ(ask_over_tls(client()).certificate, first);
  files_.write("k.pem", next->key);
  const Said renewed = ask_over_tls(client());
  EXPECT_TRUE(is(renewed.answer, 200));
  EXPECT_NE(renewed.certificate, first);
  ask_over_tls(client());
  ASSERT_EQ(reported_.size(), 2U);
  EXPECT_TRUE(has_facts(reported_[0], {"k.pem", "c.pem"}));
  EXPECT_EQ(reported_[1], "new");
}

TEST(ServerCertificate, can_be_in_one_file_with_its_key) {
  const Files files;
  const auto made = files.renew();
  files.write("both.pem", made.certificate + made.key);
  EXPECT_TRUE(http::ServerCertificate::read(files.path("both.pem"), files.path("both.pem"), {}));
}

TEST(ServerCertificate, that_is_unusable_gives_an_error_naming_the_file) {
  const Files files;
  files.write("other.pem", make_certificate({"n1"})->key);
  files.write("text", "no certificate");
  files.write("secret.pem", "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAA==\n-----END ENCRYPTED PRIVATE KEY-----\n");
  struct Case {
    const char *certificate, *key, *error;
  };
  for (const Case& one : {Case{"none.pem", "k.pem", "file '{}none.pem' does not exist"},
                          {"c.pem", "none.pem", "file '{}none.pem' does not exist"},
                          {"text", "k.pem", "'{}text' contains no valid certificate in PEM format"},
                          {"c.pem", "text", "'{}text' contains no valid private key in PEM format"},
                          {"c.pem", "c.pem", "'{}c.pem' contains no valid private key in PEM format"},
                          {"c.pem", "secret.pem", "the private key in '{}secret.pem' is encrypted"},
                          {"c.pem", "other.pem", "the private key in '{}other.pem' does not belong to"}}) {
    const auto read = http::ServerCertificate::read(files.path(one.certificate), files.path(one.key), {});
    ASSERT_FALSE(read) << one.error;
    const std::string error = fmt::format(fmt::runtime(one.error), files.path(""));
    EXPECT_NE(read.error().what.find(error), std::string::npos) << read.error().what;
  }
}

}  // namespace
}  // namespace systole::endpoint
