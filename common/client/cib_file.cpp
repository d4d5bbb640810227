// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/client/cib_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cib/xml/cib_xml.hpp"
#include "common/base/exit_codes.hpp"
#include "common/base/limits.hpp"
#include "common/base/text.hpp"
#include "common/bzip2/bzip2.hpp"

namespace systole {
namespace {

namespace ipc = wire::ipc;

ipc::Reply answer(const Error& error) {
  return {exit_code_of(error), error.what};
}

cib::Header header_of(const std::string& cib) {
  cib::Header header;
  header.have_quorum = cib::select_first(cib, "//cib", "have-quorum") == "1";
  header.dc_uuid = cib::select_first(cib, "//cib", "dc-uuid").value_or("");
  header.num_updates = parse_int<std::int64_t>(cib::select_first(cib, "//cib", "num_updates").value_or("")).value_or(0);
  return header;
}

Result<void> overwrite(int fd, std::string_view text) {
  const auto size = static_cast<off_t>(text.size());
  for (off_t at = 0; at < size;) {
    const ssize_t put = ::pwrite(fd, text.data() + at, text.size() - static_cast<std::size_t>(at), at);
    if (put < 0 && errno == EINTR) continue;
    if (put < 0) return errno_error("write");
    at += put;
  }
  if (::ftruncate(fd, size) != 0 || ::fsync(fd) != 0) return errno_error("write");
  return {};
}

/// Reserves the space before it overwrites the file, so that a full disk does not destroy the content.
Result<void> write_in_place(const std::string& path, std::string_view before, std::string_view after) {
  const Fd fd(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!fd) return errno_error(fmt::format("cannot write '{}'", path));
  struct stat about {};
  if (::fstat(fd.get(), &about) != 0 || !S_ISREG(about.st_mode))
    return Error{Errc::invalid, fmt::format("'{}' is not a regular file: a change cannot be written back", path)};
  const int reserved = ::posix_fallocate(fd.get(), 0, static_cast<off_t>(after.size()));
  const auto written = reserved == 0 ? overwrite(fd.get(), after) : errno_error("reserve space", reserved);
  if (written) return {};
  const auto restored = overwrite(fd.get(), before);
  return Error{Errc::io, fmt::format("cannot change '{}': {}{}", path, written.error().what,
                                     restored ? "; its previous content was restored" : "; ITS CONTENT IS DAMAGED")};
}

ipc::Reply query(const std::string& cib, const ipc::QueryCib& wanted) {
  const auto part = cib::query(cib, wanted.scope, wanted.xpath, wanted.no_children);
  return part ? ipc::Reply{0, *part} : answer(part.error());
}

ipc::Reply change(const std::string& path, const std::string& cib, const cib::Change& request) {
  const auto document = cib::to_document(cib);
  if (!document) return answer(document.error());
  const auto status = cib::parse_status(cib);
  if (!status) return answer(status.error());
  cib::Header header = header_of(cib);
  const auto changed = cib::apply(*document, header, *status, request, static_cast<std::int64_t>(::time(nullptr)));
  if (!changed) return answer(changed.error());
  if (changed->configuration)
    header.num_updates = 0;
  else if (changed->status)
    ++header.num_updates;
  const auto rendered = cib::render(changed->document, header, changed->status.value_or(*status));
  if (!rendered) return answer(rendered.error());
  if (const auto written = write_in_place(path, cib, *rendered); !written) return answer(written.error());
  return {0, changed->output};
}

Result<std::string> read_bytes(const std::string& path) {
  const Fd opened(path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!opened) return errno_error(fmt::format("cannot read '{}'", path));
  std::string text;
  struct stat about {};  // reserve all of it at once: growing costs more than reading
  if (::fstat(opened.get(), &about) == 0 && about.st_size > 0 && about.st_size <= off_t{limits::cib_bytes_max})
    text.reserve(static_cast<std::size_t>(about.st_size));
  std::string piece(64 << 10, '\0');
  for (;;) {
    const ssize_t got = ::read(opened.get(), piece.data(), piece.size());
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return errno_error(fmt::format("cannot read '{}'", path));
    if (got == 0) return text;
    text.append(piece, 0, static_cast<std::size_t>(got));
    if (text.size() > limits::cib_bytes_max)
      return Error{Errc::too_big, fmt::format("'{}' is larger than {} bytes", path, limits::cib_bytes_max)};
  }
}

Result<std::string> text_of(std::string bytes, const std::string& path) {
  if (!bzip2::is_compressed(bytes)) return bytes;
  auto text = bzip2::decompress(bytes, limits::cib_bytes_max);
  if (!text) return Error{text.error().code, fmt::format("cannot decompress '{}': {}", path, text.error().what)};
  return text;
}

}  // namespace

Result<std::string> read_whole(const std::string& path) {
  auto bytes = read_bytes(path);
  return bytes ? text_of(std::move(*bytes), path) : bytes;
}

Result<ipc::Reply> CibFile::ask(const ipc::Request& request) {
  auto bytes = read_bytes(path_);
  const bool compressed = bytes && bzip2::is_compressed(*bytes);
  const auto cib = bytes ? text_of(std::move(*bytes), path_) : bytes;
  if (!cib) return ipc::Reply{exit_code::no_input, fmt::format("CIB_file: {}", cib.error().what)};
  if (compressed && std::holds_alternative<ipc::ChangeCib>(request))
    return ipc::Reply{exit_code::usage, fmt::format("'{}' is compressed: a change cannot be written back", path_)};
  if (const auto* const wanted = std::get_if<ipc::QueryCib>(&request)) return query(*cib, *wanted);
  if (const auto* const wanted = std::get_if<ipc::ChangeCib>(&request)) return change(path_, *cib, wanted->request);
  return Error{
      Errc::not_connected,
      fmt::format("CIB_file is '{}', but this needs a running cluster. To name a node of the file, add -N NODE",
                  path_)};
}

}  // namespace systole
