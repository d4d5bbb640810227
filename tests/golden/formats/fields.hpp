// SPDX-License-Identifier: GPL-2.0-or-later
// The names of all fields and enumerators that are sent or stored. A type must come after those that it contains.
#pragma once

#include "agents/mysql/backup/store.hpp"
#include "agents/mysql/follower/replay.hpp"
#include "agents/mysql/follower_sql/tables.hpp"
#include "agents/mysql/policy/restore.hpp"
#include "agents/mysql/protocol/source_report.hpp"
#include "agents/mysql/store/copy_request.hpp"
#include "agents/mysql/store/state_file.hpp"
#include "common/wire/packet.hpp"
#include "common/wire/request_event.hpp"
#include "crmd/controller/messages.hpp"
#include "guardian/core/protocol.hpp"
#include "health/rollout.hpp"
#include "tests/golden/formats/samples.hpp"
#include "tools/cluster/settings_request.hpp"

namespace systole::formats {

namespace ipc = wire::ipc;

inline void make_valid(Stamped& stamped) {
  stamped.document = "<cib/>\n";
}
inline void make_valid(guardian::ActiveResource& active) {
  active.parameters = {"text=100% ä\n"};
}
inline void make_valid(mysql::Report& report) {
  report.tasks.password.file = "/etc/systole/passwords/db";
  report.tasks.request = mysql::AdminRequest{.by = "root@n1:4711"};
  report.progress = "two words";
  report.checks.unit = report.checks.backups.folder + " 100% <ä>";
  if (report.canary.state == mysql::CanaryReport::State::quiet) report.canary.why = "";
}
inline void walk(Walker& /*walker*/, guardian::Hello& /*hello*/) {}  // it keeps the present version
inline void walk(Walker& walker, mysql::History& history) {
  if (!walker.fills) return walker.note(to_string(history));
  walker.rounds = std::max<std::size_t>(walker.rounds, 2);
  history =
      mysql::parse_history(walker.round == 0 ? "0-1-20,3-4-50" : "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5:7").value();
}

FIELDS(NodeName, value)
FIELDS(ResourceId, value)
FIELDS(NodeId, value)
FIELDS(Term, number, node)
FIELDS(Stamp, term, index)
FIELDS(Stamped, stamp, document, history)
FIELDS(Vote, number, voted_for)
ENUMERATORS(wire::Role, follower, candidate, leader)
ENUMERATORS(wire::Ballot::Kind, pre_vote, pre_vote_reply, vote, vote_reply)
FIELDS(wire::Ballot, kind, number, candidate, document, granted, waited, restarting)
FIELDS(wire::Fragment, seq, last, bytes)
FIELDS(wire::Ack, all, further)
FIELDS(wire::Packet, cluster, from, to, boot, session, to_session, seq, sent, echo, echo_age, term, role, grants,
       deserts, urgent, ballot, ack, fragments)
ENUMERATORS(wire::Happened, started, shuts_down, lost, lease_over, leads, joined, expelled, done, failed,
            out_of_service, in_service, degraded, recovered, configured, problem, problem_over, reported, noted, warned,
            fenced)
FIELDS(wire::ChronicleEntry, life, number, at_ms, by, what, node, resource, operation, why, lasted_ms, rc, status,
       interval_ms)
ENUMERATORS(wire::RequestEvent::Stage, running, done, failed)
FIELDS(wire::RequestEvent, stage, kind, by, subject, text)
ENUMERATORS(cib::OpStatus, pending, done, cancelled, timed_out, not_supported, error, error_hard, error_fatal,
            not_installed, not_connected, invalid)
FIELDS(cib::Digests, all, restart, restart_only, open, secrets)
FIELDS(cib::OperationResult, resource, operation, interval, call_id, rc, expected_rc, status, exit_reason,
       transition_key, last_rc_change, exec_ms, queue_ms, digests, migrated_from, migrated_to)
FIELDS(cib::ResourceHistory, standard, provider, type, entries, locked_s)
FIELDS(cib::NodeState, id, uname, member, online, join, expected, transient, history)
FIELDS(cib::Status, nodes, tickets)
ENUMERATORS(cib::ChangeKind, create, modify, replace, erase, patch, bump, upgrade)
FIELDS(cib::Change, kind, scope, xpath, xml, allow_create, force, all_matches, dry_run, origin, client, user)

ENUMERATORS(ipc::AskMachine::Trait, wants_reboot, is_busy, is_left_out, would_not_return, need_is_unknown, is_examined)
FIELDS(ipc::QueryCib, scope, xpath, no_children)
FIELDS(ipc::ChangeCib, request)
FIELDS(ipc::SetAttribute, name, node, value, dampening, is_private, pattern)
FIELDS(ipc::QueryAttribute, name, node, all_nodes)
FIELDS(ipc::Why, resource)
FIELDS(ipc::Cleanup, resource, node)
FIELDS(ipc::ReportFailure, resource, node)
FIELDS(ipc::ConfirmLost, node)
FIELDS(ipc::ActAs, user)
FIELDS(ipc::QueryChronicle, known)
FIELDS(ipc::ChronicleReply, mark, entries)
FIELDS(ipc::WriteChronicle, entry)
FIELDS(ipc::Fence, action, node, device)
FIELDS(ipc::EditSettings, member, dry_run, asks_for_turn, asks_if_ready, words, added, addresses, is_witness, added_id,
       removed, keys, request)
FIELDS(ipc::AskMachine, member, reboot, configuration)
FIELDS(ipc::RoundTripInfo, least_us, average_us, most_us)
FIELDS(ipc::LinkInfo, state, silent_ms, address, lasts_ms, ever_heard, lost, expected, round_trip, flaps, carries,
       problem)
FIELDS(ipc::NodeInfo, id, name, up, joined, witness, links, stores, resets_itself)
FIELDS(ipc::ClusterInfo, cluster, self, mode, leader, term, quorate, settled, configuration, nodes, under_way, problems,
       dropped_packets, guarantee, lease_ms, daemon_version)
FIELDS(ipc::AttributeValue, name, node, value)
FIELDS(ipc::Reply, exit_code, text, cluster, attributes)

FIELDS(attributes::Value, text, is_private)
FIELDS(attributes::Mark, number, text, proof)
FIELDS(attributes::Change, node, name, value, dampening, is_private)
FIELDS(executor::Request, id, resource, operation, interval, standard, provider, type, parameters, own, meta, timeout,
       expected_rc, probe, transition_key)
FIELDS(executor::InFlight, id, resource, operation)
FIELDS(executor::Report, request, standard, provider, type, result, recorded)
FIELDS(fencer::CallEnded, id, code, timed_out, text)
FIELDS(fencer::Call, id, node, agent, action, options, timeout)
FIELDS(cib_sync::Replicate, term, document)
FIELDS(cib_sync::Replicated, term, stamp)
FIELDS(controller::TicketsChanged, term, number, tickets)
FIELDS(controller::JoinOffer, term, number)
FIELDS(controller::JoinRequest, term, offer, history, attributes, in_flight, leaving, tickets)
FIELDS(controller::Welcome, term, status, memory, num_updates, tickets)
FIELDS(controller::RunOperation, term, request)
FIELDS(controller::ResultOf, report)
FIELDS(controller::NodeChanged, node, id, member, online, join, expected)
FIELDS(controller::NodeJoined, node, history, attributes)
FIELDS(controller::NodeGone, node)
FIELDS(controller::HistoryAdded, node, report, locked_s)
FIELDS(controller::HistoryForgotten, node, resource, failures_only)
FIELDS(controller::AttributeChanged, change)
FIELDS(controller::AttributeWritten, node, name)
FIELDS(controller::Progress, settled, under_way, problems, to_fence)
FIELDS(controller::Updates, term, list)
FIELDS(controller::AttributesWanted, changes)
FIELDS(controller::Forget, term, resource, failures_only)
FIELDS(controller::Expelled, term, reason)
FIELDS(controller::Restarting, number)
FIELDS(controller::RestartAgreed, number, term)
FIELDS(controller::Forward, id, request, user)
FIELDS(controller::ForwardReply, id, reply)
FIELDS(controller::MayLeave, term, keeps_resources)
FIELDS(controller::ChronicleExtent, extent)
FIELDS(controller::ChronicleEntries, entries)
FIELDS(controller::CallDevice, term, call)
FIELDS(controller::DeviceAnswered, term, ended)
FIELDS(controller::Emptied, term)
FIELDS(controller::StoppedHere, term, resources)
FIELDS(controller::SettingsWanted, client, edit)
FIELDS(controller::MachineAsked, client, question)
FIELDS(controller::SettingsAnswered, client, exit_code, text)
FIELDS(controller::KnownMarks, marks)
FIELDS(controller::Hears, term, node)
FIELDS(tools::SettingsStage, words, node_keys, witness_keys)
FIELDS(tools::CibSetting, name, before, after)
FIELDS(tools::SettingsRequest, stages, stage, refusal, lost_after, databases, in_cib, failures)

FIELDS(guardian::ActiveResource, resource, addresses, cgroup, groups, pid_files, agent, parameters, unit)
FIELDS(guardian::TeardownReport, at, all_gone, text)
FIELDS(guardian::GuardList, number, active)
FIELDS(guardian::State, pid, until, watchdog, fences, teardown, active)
FIELDS(guardian::Ack, number)
FIELDS(guardian::TeardownNews, news)

ENUMERATORS(health::RolloutStep::Kind, reboot, restart, switchover)
ENUMERATORS(health::Rollout::Stage, waiting, working, ending, ended)
FIELDS(health::RolloutStep, kind, node, database)
FIELDS(health::Rollout, serial, stage, by, members, begun_s, since_s, until_s, step, boot, done, failure, last_window,
       due_drill, last_drill)

ENUMERATORS(mysql::AdminRequest::Kind, switchover, restart, reseed, password, upgrade, leave, standby, move, force,
            restore)
ENUMERATORS(mysql::AdminRequest::Stage, filed, waiting, restarting, syncing, checking, switching, following, copying,
            renewing, upgrading, leaving, yielding, rebuilding, closing, replacing, withdrawing, done, failed)
ENUMERATORS(mysql::Archives, none, errant, unknown, lost)
ENUMERATORS(mysql::CanaryReport::State, quiet, pending, no_connection, no_write, fails_alone, blind)
ENUMERATORS(mysql::Client::Use, connects, writes, mixes, bypasses)
ENUMERATORS(mysql::Durability, lossless, crash_safe)
ENUMERATORS(mysql::Fault::Kind, other, applier, login, awaits_join, network, disk, folder, stalled, rejoin, manifest,
            sample, full)
ENUMERATORS(mysql::FollowStage, copying, following, comparing, closing, draining, opening, open, done)
ENUMERATORS(mysql::Product, mariadb, mysql)
ENUMERATORS(mysql::RepairProgress::Kind, none, rejoining, copying, awaits_donor, awaits_stop, awaits_decision, blocked,
            failed)
ENUMERATORS(mysql::ReplayStep::Kind, change, definition, attempt, accounts, end, closure, restart)
ENUMERATORS(mysql::Report::Kind, down, replica, primary)
ENUMERATORS(mysql::StepList, queue, accounts, removal, opening, reopening, settings)
ENUMERATORS(mysql::SyncState, replica, in_sync, solo, joining, sync, stalled, outdated)
FIELDS(mysql::Record, epoch, sequence, primary, in_sync, primary_id, in_sync_id, rewinds, forced)
FIELDS(mysql::AdminRequest, kind, stage, by, epoch, since_s, skips_checks, node, subject, restarted, why)
FIELDS(mysql::RestoreOrder, from, until, skipped, table, copy, state, rewinds, identity, epoch, dropped, answer,
       given_up)
FIELDS(mysql::CopyRequest, donor, host, port, half)
FIELDS(mysql::FollowReport, name, is_remote, stage, as_of_s, delay_s, fault, defect, unknown_node)
FIELDS(mysql::SourcePosition, origin, place.file, place.position, gtids)
FIELDS(mysql::Client, user, host, address, use)
FIELDS(mysql::TimeSpan, from_s, to_s)
FIELDS(mysql::BackupReport, folder, spans, backup_s, proven_s, restore_s, room_bytes, is_due, gap, archive_fault,
       backup_fault, damage)
FIELDS(mysql::Backup, series, time_s, state, first_log, bytes, digest, emptied, tested_s, restore_s, failure,
       replayed_to_s, only_memory, began_earlier)
FIELDS(mysql::Timeline, rewinds, span, state, last_log, cause, untimed, host, file, offset)
FIELDS(mysql::ClientReport, list, has_more, address, unknown, privileged, shut_out)
FIELDS(mysql::DataReport, unproven, why_unproven, other_definitions, damaged, damaged_on_primary)
FIELDS(mysql::CheckReport, keyless, no_collation, unchecked, other_settings, unit, dependencies, capacity.millicores,
       capacity.buffer_pool_mib, capacity.disk_gib, clients, data, backups, following, start_fault, examined_for)
FIELDS(mysql::Version, major, minor, patch, product)
FIELDS(mysql::Release, running, replaced, installed, old_tables, is_installing)
FIELDS(mysql::Fault, kind, text)
FIELDS(mysql::RequestProgress, request, answers, refusal, password.number, password.file, keeps_old_password,
       awaits_restart, old_folder)
FIELDS(mysql::Report, kind, streams, behind_s, failover_s, is_too_slow, receiving, progress, stalled, invites,
       wants_copy, why_incomplete, compared, omitted, archives, disk_nearly_full, at_max_connections, locked, blocked,
       closed_ports, held_up_by, events_off, epoch, sequence, identity, sync_unproven, outsiders, uncovered, checks,
       durability, release, canary.state, canary.why, fault, metrics.since_s, metrics.lag_s, metrics.expires_s, pid,
       tasks, age.stamp_s, age.overdue, is_below_mark, is_deserted, repairs_itself, stands_still, merits.preference,
       merits.answer_ms, prefers)
FIELDS(mysql::HelperState, state, record, durability, since, complaint, undone, replaced, disk_hangs, version)
FIELDS(mysql::RepairRequest, is_due, wants_reconnect, wants_copy, reason, refusal, by)
FIELDS(mysql::Repairs, request, progress.kind, progress.text, progress.since, progress.obstacle, rewinds_before_copy,
       doubts)
FIELDS(mysql::LastKnown, readable, published, sent_s, primary, primary_host, writable, events, parameters, variables,
       options, copies.count, copies.last_s, copies.epoch, login)
FIELDS(mysql::NodeState::SeenMember, member_s, fenced)
FIELDS(mysql::BackupState, report, is_fault_certain, archived_s, retry_s, server_pid)
FIELDS(mysql::State, helper, repairs, last_known, layout.source, layout.options, members, comparison, failure,
       port_is_closed, served_ms, served_epoch, clients.bypassing, clients.address, clients.shut_out, clients.epoch,
       backups, copies, copies_since_s, problems)

}  // namespace systole::formats
