// SPDX-License-Identifier: GPL-2.0-or-later
// CIB_file: the tools work on a CIB in a file instead of the cluster's. The file is read once and sequentially, because
// it may be a FIFO or /dev/fd/63. Changes are written into the same file, because the caller may keep it open (as pcs
// does) or have given a symbolic link.
#pragma once

#include <optional>
#include <string>

#include "common/client/tool.hpp"

namespace systole {

/// Returns the content of a file, decompressed if it is in bzip2 format. "-" is standard input.
Result<std::string> read_whole(const std::string& path);

class CibFile final : public DaemonLink {
 public:
  explicit CibFile(std::string path) : path_(std::move(path)) {}
  /// Answers QueryCib and ChangeCib. Other requests fail with exit code 102: there is no cluster behind a file.
  Result<wire::ipc::Reply> ask(const wire::ipc::Request& request) override;

 private:
  std::string path_;
};

/// Runs the program on the file in CIB_file, if that is set.
template <Program program>
int on_cib_file(ToolContext& context) {
  std::optional<CibFile> file;
  const auto is_set = [&](std::string_view name) { return !context.environment(name).value_or("").empty(); };
  if (is_set("CIB_file") && !is_set("CIB_shadow")) context.daemon = &file.emplace(*context.environment("CIB_file"));
  return program(context);
}

}  // namespace systole
