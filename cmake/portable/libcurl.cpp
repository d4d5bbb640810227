// SPDX-License-Identifier: GPL-2.0-or-later
// What a portable build links with in place of libcurl; it is never loaded. Debian gives libcurl's symbols a version
// that other distributions lack, and a program that names no version works with both. Add only functions of curl 7.76,
// the oldest on a supported system.
extern "C" {
void curl_easy_cleanup() {}
void curl_easy_getinfo() {}
void curl_easy_init() {}
void curl_easy_perform() {}
void curl_easy_setopt() {}
void curl_easy_strerror() {}
void curl_slist_append() {}
void curl_slist_free_all() {}
}
