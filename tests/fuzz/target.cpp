// SPDX-License-Identifier: GPL-2.0-or-later
// An input is the number of a Format, a seed for the dice, and the text. Without libFuzzer, the program runs the
// samples and the files in the folders that it gets, once each.
#include "tests/fuzz/target.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string_view>

namespace systole::fuzz {
namespace {

const Format* varied = nullptr;
std::string_view varied_text;

std::vector<const Format*>& formats() {
  static std::vector<const Format*> all;
  return all;
}

void run(std::string_view input) {
  if (input.size() < 2) return;
  varied = formats().empty() ? nullptr : formats()[static_cast<unsigned char>(input[0]) % formats().size()];
  varied_text = input.substr(2);
  Dice dice(static_cast<unsigned char>(input[1]));
  fuzz_one(dice);
}

std::vector<std::string> sample_inputs() {
  run("00");  // constructs the formats
  std::vector<std::string> inputs;
  for (std::size_t number = 0; number < formats().size(); ++number)
    for (const std::string& sample : formats()[number]->samples)
      inputs.push_back(std::string{static_cast<char>(number), static_cast<char>(inputs.size())} + sample);
  return inputs;
}

}  // namespace

Format::Format(std::vector<std::string> first, std::vector<std::string> dictionary)
    : samples(std::move(first)), words(std::move(dictionary)) {
  formats().push_back(this);
}

std::string Format::input(Dice& dice) const {
  return this == varied ? std::string(varied_text) : samples[dice.below(samples.size())];
}

}  // namespace systole::fuzz

#ifdef SYSTOLE_LIBFUZZER

extern "C" int LLVMFuzzerTestOneInput(const char* data, std::size_t size) {
  systole::fuzz::run({data, size});
  return 0;
}

/// Adds the samples and the dictionary to the command line, as files beside the program.
extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  static std::string samples = fmt::format("{}.samples", **argv), dictionary = fmt::format("-dict={}.words", **argv);
  static std::vector<char*> all(*argv, *argv + *argc);
  std::filesystem::create_directories(samples);
  int number = 0;
  for (const std::string& input : systole::fuzz::sample_inputs())
    std::ofstream(fmt::format("{}/{}", samples, ++number)) << input;
  std::ofstream words(dictionary.substr(dictionary.find('=') + 1));
  for (const auto* const format : systole::fuzz::formats())
    for (const std::string& word : format->words) {
      std::string escaped;
      for (const char c : word) escaped += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
      if (!word.empty()) words << '"' << escaped << "\"\n";
    }
  all.push_back(dictionary.data());
  const auto is_file = [](const char* argument) { return std::filesystem::is_regular_file(argument); };
  if (std::none_of(all.begin() + 1, all.end(), is_file)) all.push_back(samples.data());  // a file repeats one input
  *argc = static_cast<int>(all.size());
  all.push_back(nullptr);
  *argv = all.data();
  return 0;
}

#else

int main(int argc, char** argv) {
  for (const std::string& input : systole::fuzz::sample_inputs()) systole::fuzz::run(input);
  for (int i = 1; i < argc; ++i)
    for (const auto& file : std::filesystem::directory_iterator(argv[i])) {
      fmt::print(stderr, "{}\n", file.path().string());
      std::ifstream bytes(file.path());
      systole::fuzz::run(std::string(std::istreambuf_iterator<char>(bytes), {}));
    }
}

#endif
