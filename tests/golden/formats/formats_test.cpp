// SPDX-License-Identifier: GPL-2.0-or-later
// What a later release must read from this one ("What will be stable" in CHANGELOG.md). Each test has a file of
// samples. A sample has the name of its format, values ("= "), and bytes ("> ", with %XX for special ones). After the
// first sample of a type, only the values that differ are listed.
//
// The writer must produce bytes that are in the file, and the reader must turn every sample there into its values.
// SYSTOLE_RENEW_GOLDEN=1 only appends, so the reader must still accept the earlier samples. Never change or delete the
// bytes of a sample that was released; delete others by hand. After a renaming in C++, rename the values by hand.
//
// This test cannot run an earlier reader. Before you append a sample of something that is sent, make sure that the
// earlier releases accept it, or never get it.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>
#include <pwd.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>

#include "agents/mysql/protocol/high_water.hpp"
#include "agents/mysql/server/log_place.hpp"
#include "agents/mysql/server/manifest.hpp"
#include "agents/mysql/store/own_copy.hpp"
#include "cib/model/digest.hpp"
#include "cib/store/posix_disk.hpp"
#include "cib/store/store.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/os/files.hpp"
#include "crmd/io/seal.hpp"
#include "tests/golden/formats/fields.hpp"
#include "tests/places/places.hpp"

namespace systole::formats {
namespace {

namespace fs = std::filesystem;
using Text = const std::string&;

struct Sample {
  std::string format;
  Values values = {};
  std::string bytes = {};
};

std::string escaped(Text bytes, char also = '%') {
  std::string text;
  for (const char c : bytes)
    text += c < ' ' || c > '~' || c == '%' || c == also ? fmt::format("%{:02X}", c & 0xff) : std::string(1, c);
  return text;
}

std::string printed(const Sample& sample) {
  std::string text = sample.format + "\n=";
  for (Text value : sample.values) {
    if (text.back() != '=' && text.size() - text.rfind('\n') + value.size() > 120) text += "\n=";
    text += " " + escaped(value, ' ');
  }
  return text + "\n> " + escaped(sample.bytes) + "\n\n";
}

/// Each test runs in an empty folder.
class Formats : public testing::Test {
 protected:
  void SetUp() override { fs::current_path(::mkdtemp(folder_.data())); }
  void TearDown() override {
    fs::current_path(home_);
    fs::remove_all(folder_);
    for (const Sample& each : stored_) EXPECT_TRUE(checked_.contains(each.format)) << each.format << " has no reader";
  }

  void load(Text name) {
    path_ = tests::source_folder() + "/tests/golden/formats/" + name;
    std::ifstream file(path_);
    for (std::string line; std::getline(file, line);) {
      if (line.starts_with("=")) {
        for (Text word : words(line.substr(1))) stored_.back().values.insert(mysql::percent_decoded(word));
      } else if (line.starts_with("> ")) {
        stored_.back().bytes = mysql::percent_decoded(line.substr(2));
      } else if (!line.empty()) {
        stored_.push_back({line});
      }
    }
  }

  /// `read` returns an optional or a Result. Bytes from `random_from` on differ each time.
  template <class T>
  void check(Text format, auto write, auto read, const std::vector<T>& all = samples<T>(),
             std::size_t random_from = std::string::npos) {
    std::vector<Sample> written;
    written.reserve(all.size());
    for (const T& each : all) written.push_back({format, values_of(each), write(each)});
    compare(written, random_from, [&](Text bytes) {
      const auto value = read(bytes);
      return value ? values_of(*value) : Values{};
    });
  }
  template <class... T>
  void check_alternatives(const std::variant<T...>& /*type*/, Text format, auto write, auto read) {
    using Variant = std::variant<T...>;
    for (const auto& [name, blank] : {std::pair(type_name<T>(), Variant(T{}))...})
      check(fmt::format("{} {}", format, name), write, read, samples(blank));
  }
  template <class T>
  void check_binary(Text format) {
    if constexpr (requires(T value) { value.index(); })
      check_alternatives(T{}, format, wire::encode<T>, wire::decode<T>);
    else
      check<T>(format, wire::encode<T>, wire::decode<T>);
  }
  template <class T>
  void check_text(Text format, auto read, const std::vector<T>& all = samples<T>()) {
    check(
        format, [](const T& value) { return to_string(value); }, read, all);
  }
  /// `save` must write this file, and `read` must read it.
  template <class T>
  void check_file(Text path, auto save, auto read) {
    fs::create_directories(fs::absolute(path).parent_path());
    check<T>(
        path,
        [&](const T& value) {
          save(value).value();
          return read_file(path).value();
        },
        [&](Text bytes) {
          write_file(path, bytes).value();
          return read();
        });
  }
  /// Checks something that all releases must compute alike.
  void check_constant(Text name, std::string_view text) {
    compare({{name, {"constant"}, std::string(text)}}, text.npos,
            [&](Text bytes) { return bytes == text ? Values{"constant"} : Values{}; });
  }

 private:
  void compare(const std::vector<Sample>& written, std::size_t random_from, const std::function<Values(Text)>& read) {
    const Sample& first = written.front();
    checked_.insert(first.format);
    const auto expect_read = [&](const Sample& sample) {
      Values missing = sample.values;
      for (Text value : read(sample.bytes)) missing.erase(value);
      EXPECT_EQ(missing, Values{}) << "the reader does not find these values in " << printed(sample);
    };
    for (const Sample& each : stored_)
      if (each.format == first.format) expect_read(each);
    for (const Sample& each : written) {
      expect_read(each);
      Sample brief = each;
      if (&each != &first) std::erase_if(brief.values, [&](Text value) { return first.values.contains(value); });
      const auto is_same = [&](const Sample& old) {
        return old.format == brief.format && old.values == brief.values && old.bytes.size() == brief.bytes.size() &&
               old.bytes.starts_with(brief.bytes.substr(0, random_from));
      };
      if (std::ranges::any_of(stored_, is_same)) continue;
      if (std::getenv("SYSTOLE_RENEW_GOLDEN") != nullptr && !HasFailure())
        std::ofstream(path_, std::ios::app) << printed(brief);
      else
        ADD_FAILURE() << path_ << " lacks this sample; see the rule at the top of this test\n" << printed(brief);
    }
  }

  const fs::path home_ = fs::current_path();
  std::string folder_ = testing::TempDir() + "systole-formats-XXXXXX", path_;
  std::vector<Sample> stored_;
  std::set<std::string> checked_;
};

TEST_F(Formats, messages_between_members_are_stable) {
  load("members.txt");
  auto packets = samples<wire::Packet>();
  packets.emplace_back(packets.front()).ballot.reset();
  check("packet", wire::encode_packet, wire::decode_packet, packets);
  check_binary<controller::Message>("message");
  check_binary<controller::Update>("update");
  check_binary<cib_sync::Message>("replication");
  check_binary<ipc::AskMachine::Trait>("trait of a machine");
  check_text<wire::RequestEvent>("request event", wire::parse_request_event);
  check_constant("digest of parameters", cib::digest_of({{"ip", "10.0.0.5"}, {"nic", "eth0"}}, 10s, 20s));
}

TEST_F(Formats, keys_and_sealed_datagrams_are_stable) {
  load("keys.txt");
  const std::string raw = "0123456789:;<=>?@ABCDEFGHIJKLMNO";
  config::Key key{};
  std::ranges::copy(raw, key.begin());
  const std::string hex = fmt::format("{:02x}", fmt::join(key, ""));
  for (Text file : {raw, "# a comment\n" + hex + "\n", std::string("MDEyMzQ1Njc4OTo7PD0+P0BBQkNERUZHSElKS0xNTk8=\n")})
    EXPECT_EQ(config::parse_keys(file, "authkey").value(), std::vector{key}) << file;
  check_constant("key in a key file", words(config::first_key_text(key)).back());
  check_constant("key of witnesses", words(config::witness_key_text({key})).back());
  check_constant("derived secret", config::derived_secret(raw, "purpose"));

  const NodeId node{1}, witness{2};
  const io::Sealer sealer({key}, {witness});
  for (const NodeId to : {node, witness})
    check<std::string>(
        to == node ? "sealed for a node" : "sealed for a witness",
        [&](Text plain) { return sealer.seal(plain, sealer.key_for(to)); },
        [&](Text sealed) { return std::optional(sealer.open(sealed).plain); }, {"packet"}, 2);
}

TEST_F(Formats, protocols_between_local_programs_are_stable) {
  load("programs.txt");
  check<std::string>(
      "frame", [](Text body) { return ipc::make_frame(body).value(); },
      [](Text frame) {
        const ipc::FrameHead head = ipc::read_frame_head(frame).value();
        return std::optional(head.version == ipc::protocol_version ? frame.substr(frame.size() - head.body_bytes) : "");
      });
  check_binary<ipc::Request>("request");
  check_binary<ipc::Reply>("reply");
  check_binary<ipc::ChronicleReply>("reply with the chronicle");

  const auto encode = [](const auto& message) { return guardian::encode(message).value(); };
  check_alternatives(guardian::FromCrmd{}, "to the guardian", encode, guardian::decode_from_crmd);
  check_alternatives(guardian::FromGuardian{}, "from the guardian", encode, guardian::decode_from_guardian);
  check_constant("version of the guardian's protocol", std::to_string(guardian::protocol_version));
  check_constant("files of the guardian", fmt::format("{} {} {} {}", guardian::socket_name, guardian::lease_name,
                                                      guardian::active_name, guardian::lock_name));
  using Page = guardian::LeasePage;
  check_constant("lease page", fmt::format("magic {:x} at {}, version {} at {}, boot at {}, until at {}, seen at {}",
                                           guardian::lease_magic, offsetof(Page, magic), guardian::lease_version,
                                           offsetof(Page, version), offsetof(Page, boot), offsetof(Page, until_ns),
                                           offsetof(Page, guardian_seen_ns)));
}

TEST_F(Formats, stored_state_of_the_cluster_is_stable) {
  load("cluster_state.txt");
  auto disk = cib::PosixDisk::open(fs::current_path());
  cib::Store store(disk.value());
  check_file<Stamped>(
      "cib.xml", [&](const Stamped& each) { return store.save(each); },
      [&] { return store.load("now").value().newest; });
  check_file<Vote>(
      "term", [&](const Vote& vote) { return store.save_vote(vote); }, [&] { return store.load_vote(); });
  // The programs encode these types directly. Their code for the files is not reachable from here.
  check_binary<std::vector<wire::ChronicleEntry>>("chronicle");
  check_binary<attributes::Marks>("marks");
  check_binary<attributes::OfNode>("attributes for the next daemon");
  check_binary<tools::SettingsRequest>("change of settings");

  check<health::Rollout>(
      "rollout",
      [](health::Rollout rollout) {
        --rollout.serial;  // the change stores the next one
        return health::to_change(rollout).xml;
      },
      [](Text xml) {
        const cib::Change change{.kind = cib::ChangeKind::create, .scope = "crm_config", .xml = xml};
        const auto changed = cib::apply(cib::empty_document("shop"), {}, {}, change, 0);
        return std::optional(health::rollout_in(cib::parse_configuration(changed.value().document).value()));
      });
}

TEST_F(Formats, messages_between_database_agents_are_stable) {
  using namespace mysql;
  load("database_messages.txt");
  const Record record = samples<Record>().front();
  check_text<Record>("primary record", parse_record, {record, {.epoch = 1, .primary = "n1"}});
  check_text<Report>("report", parse_report);
  check_text<AdminRequest>("request", parse_admin_request);
  check_text<RestoreOrder>("subject of a restore", parse_restore_order);
  check_text<std::vector<Client>>("clients", [](Text text) { return std::optional(parse_clients(text)); });
  check_text<std::vector<FollowReport>>("followers",
                                        [](Text text) { return std::optional(parse_follow_reports(text)); });
  check<CopyRequest>(
      "request for a copy", [](const CopyRequest& each) { return to_text(each); }, parse_copy_request);
  check<std::string>(
      "answer of the donor", [](Text half) { return answer_text("joiner", half); },
      [](Text text) { return half_in_answer(text, "joiner"); });
  check_constant("sets of properties", fmt::format("{} {}", record_properties, replication_properties));
  check_constant("attributes",
                 join({report_attribute("db"), request_attribute("db"), request_attribute("db", RequestSlot::inbox),
                       copy_request_name("db"), copy_answer_name("db")},
                      " "));
  const History reached = parse_history("0-1-20").value();
  for (Text node : {record.primary, record.in_sync}) {
    const ServerView seen{
        .answers = true, .writable = node == record.primary, .logged = reached, .replicated = reached.list};
    MarkMaker maker;
    maker.step(Time(1min), seen, record, node);
    const std::string mark = maker.step(Time(2min), seen, record, node).value();
    check_constant("high-water mark of " + node, mark);
    EXPECT_FALSE(is_below_mark(mark, record, node, reached));
    EXPECT_TRUE(is_below_mark(mark, record, node, parse_history("0-1-19").value()));
  }
}

TEST_F(Formats, stored_state_of_a_database_is_stable) {
  using namespace mysql;
  load("database_state.txt");
  const agents::Paths paths{.state = fs::absolute("run"), .rundir = {}, .state_dir = fs::current_path()};
  const OwnCopy own(paths, "db");
  check_file<Record>(
      "records/db", [&](const Record& each) { return own.keep(each); }, [&] { return own.read(); });
  check_file<Record>(
      "records/db.forced", [&](const Record& each) { return own.set_override(each, "1d"); },
      [&] { return own.operator_confirmed("1d"); });
  ASSERT_TRUE(own.remove() && own.keep({.epoch = 1, .primary = "n1"}) && own.keep({.epoch = 2, .primary = "n2"}));
  check_constant("records/db after a primary was replaced alone", read_file("records/db").value());
  EXPECT_TRUE(own.was_primary_alone("n1"));

  const StateFile file(paths, "db");
  check_file<State>(
      "run/systole-mysql-db.state", [&](const State& each) { return file.change([&](State& state) { state = each; }); },
      [&] { return file.read(); });

  Settings settings;
  settings.user = ::getpwuid(::geteuid())->pw_name;
  settings.datadir = fs::current_path();
  for (const ManifestEntry& mark : std::vector<ManifestEntry>{
           upgrade_mark(settings), ReadOnlyIds(settings), RejoinMark(settings), EmptyMark(settings),
           IncompleteMark(settings), UndecidedMark(settings), MustFollow(settings)})
    ASSERT_TRUE(mark.set());
  ASSERT_TRUE(mark_as_copied(settings, settings.datadir, parse_history("0-1-20").value().list));
  ASSERT_TRUE(ReadOnlyIds(settings).add({7, 8}) && identity_mark(settings).set("1d"));
  check_constant("systole_manifest", read_file("systole_manifest").value());
  ASSERT_TRUE(note_log_place(settings, "logs/db-bin", "/srv/db.index"));
  check_constant("mark of the binary log's place", ManifestEntry(settings, "binary_log").text().value());
  EXPECT_EQ(database_identity(settings).value(), "1d");
  EXPECT_EQ(to_string(copied_at(settings).value().value()), "0-1-20");
  EXPECT_EQ(ReadOnlyIds(settings).all().value(), words("8 7"));

  check_text<SourcePosition>("position of the follower", parse_source_position);
  check_binary<StepList>("number of a list in systole.source_steps");
  check_binary<ReplayStep::Kind>("number of a kind in systole.source_steps");
}

TEST_F(Formats, backups_are_stable) {
  using namespace mysql;
  load("backups.txt");
  fs::create_directories("new/logs");
  Timeline timeline{.path = publish_folder("new", ".", "timeline").value()};
  const auto read = [] { return read_timelines(".").value().at(0); };
  const auto save_in = [](Text folder) {
    return [folder](auto manifest) {
      manifest.path = folder;
      return write_manifest(manifest);
    };
  };
  check_file<Timeline>(timeline.path + "/manifest", save_in(timeline.path), [&] { return std::optional(read()); });

  FileWriter log("./log");
  ASSERT_TRUE(log.add("events") && log.finish_log(timeline));
  check_constant("name of a log", read().logs.at(1));

  const std::string backup = timeline.path + "/backup-00000001";
  fs::create_directory(backup);
  ASSERT_TRUE(write_file(backup + "/data.tar", std::string(samples<Backup>().front().bytes, 'x')));
  check_file<Backup>(backup + "/manifest", save_in(backup), [&] { return std::optional(read().backups.at(0)); });
}

}  // namespace
}  // namespace systole::formats
