// SPDX-License-Identifier: GPL-2.0-or-later
// Changes a small file that several processes change, without losing the change of another one. Readers need no lock.
#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>

#include "common/base/result.hpp"
#include "common/base/time.hpp"

namespace systole::agents {

/// Gets the text, and returns the new one; nullopt: there is no file. It must not change the same file again.
using FileChange = std::function<Result<std::optional<std::string>>(std::optional<std::string> text)>;

struct FileReaders {
  mode_t mode = 0600;
  std::optional<gid_t> group = {};  // it may read the file, too
};

/// Replaces the file atomically; `durable`: also if the power fails. Errc::timeout: another writer has not finished
/// by the deadline. An error of `change` is returned, and leaves the file as it is.
Result<void> change_file(const std::string& path, bool durable, Time deadline, const FileChange& change,
                         FileReaders readers = {});

}  // namespace systole::agents
