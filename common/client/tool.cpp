// SPDX-License-Identifier: GPL-2.0-or-later
#include "common/client/tool.hpp"
#include <fmt/format.h>
#include <unistd.h>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include "common/os/process.hpp"

namespace systole {
namespace {

void print_all(int fd, std::string_view text) {
  while (!text.empty()) {
    const ssize_t done = ::write(fd, text.data(), text.size());
    if (done <= 0) return;  // the reader has closed the pipe
    text.remove_prefix(static_cast<std::size_t>(done));
  }
}

}  // namespace

std::optional<std::string> own_environment(std::string_view name) {
  const char* const value = std::getenv(std::string(name).c_str());
  if (value == nullptr) return {};
  return std::string(value);
}

int run_main(Program program, int argc, char** argv) {
  SocketLink daemon;
  ToolContext context;
  context.words.assign(argv + 1, argv + argc);
  context.environment = own_environment;
  context.daemon = &daemon;
  const int code = program(context);
  print_all(STDOUT_FILENO, context.out);
  print_all(STDERR_FILENO, context.err);
  return code;
}

int fail(ToolContext& context, std::string_view tool, const Error& error) {
  context.err += fmt::format("{}: {}\n", tool, error.what);
  return exit_code_of(error);
}

int change_cib(ToolContext& context, std::string_view tool, cib::Change request) {
  const auto reply = context.daemon->ask(wire::ipc::ChangeCib{std::move(request)});
  if (!reply) return fail(context, tool, reply.error());
  if (reply->exit_code == exit_code::ok) return exit_code::ok;
  const int code = fail(context, tool, refusal(*reply));
  return reply->exit_code == exit_code::denied_by_acl ? exit_code::denied_by_acl : code;
}

int usage(ToolContext& context, std::string_view tool, std::string_view problem) {
  context.err += fmt::format("{}: {} (see {} --help)\n", tool, problem, tool);
  return exit_code::usage;
}

std::string node_of_environment(const ToolContext& context) {
  return context.environment("OCF_RESKEY_CRM_meta_on_node").value_or("");
}

int fail(const Console& console, const Error& error) {
  console.err(fmt::format("systole: {}\n", error.what));
  return exit_code_of(error);
}

int become_program(ToolContext& context, std::string_view tool, const std::string& program,
                   std::vector<std::string> words) {
  const std::string path = find_beside(program, {".", "../lib/systole"});
  if (path.empty())
    return fail(context, tool, {Errc::not_found, fmt::format("'{}' is not in /usr/lib/systole: install it", program)});
  words.insert(words.begin(), program);
  ::execv(path.c_str(), c_strings(words).data());
  return fail(context, tool, errno_error(fmt::format("cannot run '{}'", path)));
}

bool systemd_runs() {
  return ::access("/run/systemd/system", F_OK) == 0;
}

std::string start_command(bool witness, const std::string& config) {
  if (!systemd_runs()) return "/etc/init.d/systole start";
  if (!witness) return "systemctl enable --now systole";
  const std::filesystem::path folder = std::filesystem::path(config).parent_path();
  if (folder.parent_path() == "/etc/systole")  // one of several clusters
    return fmt::format("systemctl enable --now systole-witness@{}", folder.filename().string());
  return "systemctl enable --now systole-witness";
}

}  // namespace systole
