// SPDX-License-Identifier: GPL-2.0-or-later
// The limits that several parts share. Exceeding one is an Error that contains the limit, never a crash.
#pragma once

#include <cstddef>

namespace systole::limits {

inline constexpr std::size_t nodes_max = 32;       // in one of our clusters
inline constexpr std::size_t cib_nodes_max = 256;  // simulations also read CIBs of larger clusters
inline constexpr std::size_t links_max = 8;
inline constexpr std::size_t packet_bytes_max = 1'400;      // an encrypted datagram; fits into an Ethernet frame
inline constexpr std::size_t message_bytes_max = 16 << 20;  // one message between nodes, with all its fragments
inline constexpr std::size_t ipc_frame_bytes_max = 64 << 20;
inline constexpr std::size_t document_bytes_max = 8 << 20;         // the configuration section of one CIB
inline constexpr std::size_t cib_bytes_max = 64 << 20;             // including the status of all nodes
inline constexpr std::size_t stream_backlog_bytes_max = 64 << 20;  // unacknowledged bytes for one peer
inline constexpr std::size_t xml_depth_max = 64;
// Attributes of one element, and namespaces of an element and its ancestors. libxml2 compares each with all others.
inline constexpr std::size_t xml_attributes_max = 250, xml_namespaces_max = 100;
// An element of the configuration that others refer to (id-ref) counts each time.
inline constexpr std::size_t cib_parts_max = 300'000;
// Instances of one clone; clone-max may be higher.
inline constexpr int clone_instances_max = 1'000;
inline constexpr std::size_t resources_max = 16'384;
inline constexpr std::size_t node_name_bytes_max = 255;
// Actions that the leader lets one node run at the same time. More would take the processor time that the node needs to
// renew its lease. Monitors leave room for the others, so that a failover does not wait for hanging monitors.
inline constexpr std::ptrdiff_t monitors_at_once_max = 32, actions_at_once_max = 64;
// The limit applies to stdout and stderr separately. The rest is discarded, and the log says so.
inline constexpr std::size_t agent_output_bytes_max = 1 << 20;
inline constexpr std::size_t exit_reason_bytes_max = 500;  // Pacemaker's limit of 128 often truncates the advice
inline constexpr std::size_t attribute_value_bytes_max = 64 << 10;
inline constexpr std::size_t attributes_bytes_max = 4 << 20;  // names and values of one node
// What a tool may send to be passed on to the leader, and the text of the leader's reply. Both fit into a message.
inline constexpr std::size_t change_bytes_max = 12 << 20, other_request_bytes_max = 128 << 10;
inline constexpr std::size_t reply_text_bytes_max = 1 << 20;
inline constexpr std::size_t clients_max = 256;          // connected tools
inline constexpr std::size_t queued_writes_max = 1'024;  // CIB changes that wait for the leader
// A certificate is reported this long before it expires. Automatic renewals usually happen 30 days before.
inline constexpr long certificate_warning_s = 14 * 86'400;

}  // namespace systole::limits
