// SPDX-License-Identifier: GPL-2.0-or-later
// Makes the thread sanitizer write its reports to files. A daemon's standard error would hide them, and a cluster
// recovers from a daemon that ends.

extern "C" const char* __tsan_default_options();  // NOLINT: the sanitizer's name

extern "C" const char* __tsan_default_options() {
  // A thread may still be running when its program ends. Tests fork while their clients' threads run.
  return "log_path=" SYSTOLE_RACE_REPORTS
         "/race:log_exe_name=1:report_thread_leaks=0:atexit_sleep_ms=0"
         ":die_after_fork=0";
}
