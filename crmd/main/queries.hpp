// SPDX-License-Identifier: GPL-2.0-or-later
// Answers queries of the CIB. An XPath expression can keep a processor busy for hours, however few operations it has.
// So a confined process with a time limit evaluates all but the simplest ones, which are answered at once.
#pragma once

#include <boost/asio/io_context.hpp>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cib/xml/access.hpp"
#include "cib/xml/cib_xml.hpp"
#include "common/wire/ipc.hpp"
#include "crmd/controller/core.hpp"
#include "crmd/io/confined.hpp"

namespace systole {

/// A query and everything on which its answer depends.
struct CibQuery {
  std::string document;
  cib::Header header;
  cib::Status status;
  wire::ipc::QueryCib query;
  bool restricted = false;  // by ACLs, for this user:
  std::string user;
  std::vector<std::string> groups;
  template <class Archive>
  void fields(Archive& a) {
    a(document)(header)(status)(query)(restricted)(user)(groups);
  }
};

CibQuery query_of(const controller::ReplyCib& asked, const std::optional<cib::Caller>& restricted);
wire::ipc::Reply answer_query(const CibQuery& asked);
/// Returns whether answer_query() may take very long.
bool needs_time_limit(const CibQuery& asked);

/// The latest CIB that was asked for. Tools ask much more often than it changes, and some ask twice a second whether it
/// has changed.
class LatestCib {
 public:
  void keep(const CibQuery& asked, const wire::ipc::Reply& reply);
  /// nullopt: this is another CIB, or only a part of it is wanted.
  std::optional<wire::ipc::Reply> answer(const CibQuery& asked) const;

 private:
  std::optional<std::pair<CibQuery, std::string>> known_;
};

/// Lets the confined process answer such queries, one after the other.
class Queries {
 public:
  using OnReply = std::function<void(const wire::ipc::Reply&)>;
  Queries(boost::asio::io_context& context, io::Urgency urgency) : process_(context, urgency) {}
  /// `on_reply` is called exactly once, later, unless end() is called first.
  void ask(const CibQuery& query, OnReply on_reply);
  /// Ends the process. A later query starts it again.
  void end();

 private:
  struct Waiting {
    std::string question;
    OnReply on_reply;
  };
  void next();
  void answered(const Result<std::string>& answer);

  io::Confined process_;
  std::deque<Waiting> waiting_;  // the first one is being answered
};

}  // namespace systole
