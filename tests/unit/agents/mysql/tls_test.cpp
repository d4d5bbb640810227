// SPDX-License-Identifier: GPL-2.0-or-later
// Tests the certificates of database servers, and how nodes announce them.
#include <gtest/gtest.h>
#include <openssl/bio.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <filesystem>

#include "agents/mysql/follower_sql/remotes.hpp"
#include "agents/mysql/server/options.hpp"
#include "agents/mysql/server/peer_tls.hpp"
#include "common/base/handles.hpp"
#include "common/os/files.hpp"
#include "common/tls/certificate.hpp"

namespace systole::mysql {
namespace {

TEST(Certificate, is_for_its_hosts_alone_and_never_expires) {
  for (const std::string host : {"10.77.0.1", "fd00::1", "db_1", "n1.example.com"}) {
    const auto made = make_certificate({host, "node"});
    ASSERT_TRUE(made) << made.error().what;
    const std::unique_ptr<BIO, systole::Release<BIO_free>> text(BIO_new_mem_buf(made->certificate.data(), -1));
    const std::unique_ptr<X509, systole::Release<X509_free>> read(
        PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr));
    ASSERT_TRUE(read);
    EXPECT_EQ(X509_check_host(read.get(), host.c_str(), host.size(), 0, nullptr), 1) << host;
    EXPECT_EQ(X509_check_host(read.get(), "node", 0, 0, nullptr), 1);
    EXPECT_EQ(X509_check_host(read.get(), "10.77.0.2", 0, 0, nullptr), 0);
    EXPECT_EQ(X509_check_ip_asc(read.get(), "10.77.0.1", 0), host == "10.77.0.1" ? 1 : 0);
    EXPECT_EQ(X509_check_ca(read.get()), 0);
    for (std::time_t when : {std::time_t{1}, std::time_t{32'503'680'000}}) {  // a clock without battery; the year 3000
      EXPECT_LT(X509_cmp_time(X509_get0_notBefore(read.get()), &when), 0);
      EXPECT_GT(X509_cmp_time(X509_get0_notAfter(read.get()), &when), 0);
    }
  }
}

TEST(TlsOffer, comes_out_of_its_attribute_as_it_went_in) {
  const auto made = make_certificate({"10.77.0.1"});
  ASSERT_TRUE(made);
  using Kind = TlsOffer::Kind;
  for (const TlsOffer& offer : {TlsOffer{"n1", Kind::none, {}},
                                {"fd00::1", Kind::own, {}},
                                {"10.77.0.1", Kind::certificate, made->certificate}}) {
    const auto again = parse_tls_offer(to_text(offer));
    ASSERT_TRUE(again) << to_text(offer);
    EXPECT_EQ(*again, offer);
  }
  const std::string sound = to_text({"n1", Kind::certificate, made->certificate});
  for (const std::string& text :
       std::vector<std::string>{"", "n1", "../../etc/passwd none", "a/b own", ".. own", "n1 x", sound + "!",
                                sound + " more", "n1 " + std::string(5000, 'A')})
    EXPECT_FALSE(parse_tls_offer(text)) << text;
}

TEST(RemoteCopy, knows_a_server_by_its_address_and_certificate) {
  std::string root = ::testing::TempDir() + "systole-peers-XXXXXX";
  ASSERT_NE(::mkdtemp(root.data()), nullptr);
  const PeerTls peers({root, root, root}, "db");
  EXPECT_FALSE(server_known_as({"n2", "10.77.0.2"}, peers));
  const std::string file = peers.towards("n2").ca;
  std::filesystem::create_directory(folder_of(file));
  const auto word = [&](const std::string& host, const std::string& offer) {
    EXPECT_TRUE(write_file(file, offer));
    return server_known_as({"n2", host}, peers).value();
  };
  EXPECT_EQ(word("10.77.0.2", "own"), word("10.77.0.2", "own"));
  EXPECT_NE(word("10.77.0.2", "own"), word("10.77.0.9", "own"));
  EXPECT_NE(word("10.77.0.2", "a certificate"), word("10.77.0.2", "another one"));
  std::filesystem::remove_all(root);
}

TEST(Tls, is_configured_by_certificates_or_by_switching_it_off) {
  for (const char* const option : {"--ssl-cert=/x", "--ssl_ca=/x", "--skip-ssl", "--ssl=0", "--loose-ssl-key=/x"})
    EXPECT_TRUE(configures_tls({option})) << option;
  for (const char* const option : {"--ssl-cipher=HIGH", "--ssl", "--tls-version=TLSv1.3", "--port=1"})
    EXPECT_FALSE(configures_tls({option})) << option;
}

}  // namespace
}  // namespace systole::mysql
