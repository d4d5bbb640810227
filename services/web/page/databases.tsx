// SPDX-License-Identifier: GPL-2.0-or-later
// Each database as a picture of its clients, address, servers and witness, with its load and its switchover. The nodes
// keep their places, so that a failover shows as lines that change. All words are text, in the order of reading.

import {ComponentChildren, h} from "preact";
import {Database, State, Status} from "./api";
import {Prompt} from "./dialog";
import {Badge, Button, Tone} from "./parts";
import {knowsCluster, Label, Server, successorOf, Topology, topologyOf} from "./topology";
import {bytes, dayAndTimeOf, duration, number} from "./words";

const icons = {
  clients: "M3 5h18v11H3zM8 20h8M12 16v4",
  server: "M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0",
  witness: "M2 12c5-9 15-9 20 0-5 9-15 9-20 0zM9 12a3 3 0 1 0 6 0 3 3 0 1 0-6 0",
  broken: "M5 5l14 14M19 5L5 19",
};

const Icon = ({path}: {path: string}) =>
  <svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d={path} /></svg>;

const Box = ({icon, name, role, children}: {icon: string; name: string; role: Label; children?: ComponentChildren}) => (
  <div class={`box ${role.tone}`}>
    <p><Icon path={role.tone === "bad" ? icons.broken : icon} /><strong>{name}</strong></p>
    <Badge tone={role.tone}>{role.text}</Badge>
    {children}
  </div>
);

/** Draws lines in a box of 100 by 100 that is stretched to the picture's width. `tip` is where an arrow points down. */
const Wires = ({lines, tip}: {lines: [string, Tone][]; tip?: [number, Tone]}) => (
  <svg class="wires" aria-hidden="true">
    <svg viewBox="0 0 100 100" preserveAspectRatio="none">
      {lines.map(([path, tone]) => <path class={`wire ${tone}`} d={path} vector-effect="non-scaling-stroke" />)}
    </svg>
    {tip && <svg x={`${tip[0]}%`} y="100%"><path class={`tip ${tip[1]}`} d="M-6-9h12L0 1z" /></svg>}
  </svg>
);

/** The arrow between the two servers of a pair. */
function Replication({servers}: {servers: Server[]}) {
  const from = servers.findIndex(({isPrimary}) => isPrimary);
  const {text, tone} = servers[from === 0 ? 1 : 0].replication ?? {text: "unknown", tone: "plain"};
  const flows = from >= 0 && (tone === "good" || tone === "warn");
  return (
    <div class={`replication ${tone}`}>
      <svg class={from === 1 ? "leftward" : ""} aria-hidden="true">
        <line class={`wire ${tone}`} x1="0" x2={flows ? "94%" : "100%"} y1="50%" y2="50%" />
        {flows && <svg x="100%" y="50%"><path class={`tip ${tone}`} d="M-11-7v14L0 0z" /></svg>}
        {tone === "bad" && <svg x="50%" y="50%"><circle r="11" /><path class="cross" d="M-6-6L6 6M6-6L-6 6" /></svg>}
      </svg>
      <p>{flows && <span class="unseen">replication from {servers[from].name}: </span>}{text}</p>
    </div>
  );
}

function Picture({topology: {clients, addresses, servers, witnesses}}: {topology: Topology}) {
  const isPair = servers.length === 2;
  const middleOf = (i: number) => isPair ? 18 + 64 * i : 100 * (i + 0.5) / servers.length;  // as in app.css
  const holder = servers.findIndex(({hasAddress}) => hasAddress);
  const toServer = (i: number): [string, Tone] =>
    [`M50 0V40H${middleOf(i)}V${i === holder ? 85 : 100}`, i === holder ? clients.tone : "plain"];
  const unused = servers.map((_, i) => i).filter((i) => i !== holder);
  const boxes = servers.map(({name, role, replication}) => (
    <Box icon={icons.server} name={name} role={role}>
      {!isPair && replication && <span class={`fact ${replication.tone}`}>{replication.text}</span>}
    </Box>
  ));
  const toWitness = (i: number): [string, Tone] =>
    [`M${middleOf(i)} 0V55H50V100`, witnesses[0].role.tone === "bad" ? "bad" : "plain"];
  return (
    <div class="picture">
      <Box icon={icons.clients} name="Clients" role={clients} />
      {addresses.length > 0 && <div class="short"><Wires lines={[["M50 0V100", clients.tone]]} /></div>}
      {addresses.length > 0 && (
        <p class={`clients-address ${clients.tone}`}>
          <span class="unseen">through </span>{addresses.join(", ")}
          {holder >= 0 && <span class="unseen"> on {servers[holder].name}</span>}
        </p>
      )}
      <Wires lines={[...unused, ...holder < 0 ? [] : [holder]].map(toServer)}
        tip={holder < 0 ? undefined : [middleOf(holder), clients.tone]} />
      <div class={isPair ? "servers pair" : "servers"}>
        {isPair ? [boxes[0], <Replication servers={servers} />, boxes[1]] : boxes}
      </div>
      {witnesses.length > 0 && <Wires lines={servers.map((_, i) => toWitness(i))} />}
      {witnesses.map(({name, role}) => <Box icon={icons.witness} name={name} role={role} />)}
    </div>
  );
}

/** `value` is null if it is not measured. */
const Measurement = ({name, value, children}: {name: string; value: string | null; children?: ComponentChildren}) => (
  <div>
    <dt class="quiet">{name}</dt>
    <dd>{value === null ? <span class="unknown">unknown</span> : <strong>{value}</strong>}{children}</dd>
  </div>
);

function Disk({server: {name, report}}: {server: Server}) {
  const disk = report?.disk;
  if (!disk) return <Measurement name={`Free disk on ${name}`} value={null} />;
  const percent = Math.round(100 - 100 * disk.free_bytes / disk.size_bytes);
  return (
    <Measurement name={`Free disk on ${name}`} value={bytes(disk.free_bytes)}>
      <svg class={`bar ${report.disk_nearly_full ? "bad" : "main"}`} aria-hidden="true">
        <rect width={`${percent}%`} height="100%" />
      </svg>
      <span class="quiet">{report.disk_nearly_full ? "nearly full" : `${percent} % used`}</span>
    </Measurement>
  );
}

function Measurements({servers}: {servers: Server[]}) {
  const writes = servers.find(({isPrimary}) => isPrimary)?.report?.writes_per_s ?? null;
  const hasPrimary = servers.some(({isPrimary}) => isPrimary);
  const lag = (seconds: number | null) => seconds === null ? null : seconds < 1 ? "< 1 s" : duration(seconds * 1000);
  return (
    <dl class="measurements">
      <Measurement name="Writes per second" value={writes === null ? null : number(writes)} />
      {!hasPrimary ? <Measurement name="Lag" value={null} /> : servers.filter(({isPrimary}) => !isPrimary).map(
        ({name, report}) => <Measurement name={`Lag of ${name}`} value={lag(report?.lag_s ?? null)} />)}
      {servers.map((server) => <Disk server={server} />)}
    </dl>
  );
}

/** Says where the acknowledged writes are. */
function summary({resource}: Database, status: Status): string {
  if (!knowsCluster(status)) return `${status.self} does not know what the other nodes do now.`;
  const judged = status.databases.find((each) => each.resource === resource);
  if (!judged) return "No node is the primary now.";
  const {copies, since_s, risk} = judged;
  const since = since_s ? ` since ${dayAndTimeOf(since_s * 1000)}` : "";
  const count = copies.length > 1 ? `${copies.length} usable copies` : "Only 1 usable copy";
  return `${count} (${copies.join(", ")})${since}. ${risk[0].toUpperCase()}${risk.slice(1)}.`;
}

function Clients({resource, status}: {resource: string; status: Status}) {
  const {clients = [], client_notes = []} = status.databases.find((each) => each.resource === resource) ?? {};
  if (!knowsCluster(status) || clients.length + client_notes.length === 0) return null;
  return (
    <div class="connected">
      <h3>Who is connected</h3>
      <ul>
        {clients.map(({user, host, node, address, writes, wrong_address}) => (
          <li>
            <span><strong>{user}</strong>@{host}</span>
            <span class="quiet">on {node} through {address || "an unknown address"}</span>
            {wrong_address ? <Badge tone="bad">wrong address for writes</Badge>
              : writes && <Badge tone="plain">writes</Badge>}
          </li>
        ))}
        {client_notes.map((note) => <li class="quiet">{note}</li>)}
      </ul>
    </div>
  );
}

function Backups({resource, status}: {resource: string; status: Status}) {
  const backups = status.backups.find((each) => each.resource === resource);
  if (!backups) return null;
  const {directory, spans, proven_s, restore_s, room_bytes} = backups;
  const at = (seconds: number) => dayAndTimeOf(seconds * 1000);
  const room = Object.entries(room_bytes).map(([node, count]) => `${bytes(count)} on ${node}`);
  const row = (name: string, value: string) => <li><span class="quiet">{name}</span><span>{value}</span></li>;
  return (
    <div class="backups">
      <h3>Backups</h3>
      <ul>
        {spans.length === 0 && <li class="quiet">{backups.summary}</li>}
        {spans.map(({from_s, to_s}, i) => row(i ? "After a gap" : "Can restore", `${at(from_s)} to ${at(to_s)}`))}
        {spans.length > 0 && row("Last proven",
          proven_s ? `${at(proven_s)}, by a restore that took ${duration(restore_s * 1000)}` : "not yet")}
        {room.length > 0 && row("Room left", `${room.join(", ")}, in ${directory}`)}
      </ul>
    </div>
  );
}

interface Props {
  state: State;
  onOpen: (prompt: Prompt) => void;
}

function DatabaseCard({database, state, onOpen}: Props & {database: Database}) {
  const {resource} = database;
  const topology = topologyOf(database, state);
  const next = state.status.maintenance ? "" : successorOf(database, state.status);
  return (
    <section class="card database" aria-label={`Database ${resource}`}>
      <Picture topology={topology} />
      <div class="facts">
        <h2>Database {resource}</h2>
        <Measurements servers={topology.servers} />
        <p>{summary(database, state.status)}</p>
        {state.may_act && next && (
          <div class="buttons">
            <Button text="Switch over" about={`(${resource})`} onClick={() => onOpen({
              title: `Make ${next} the primary of ${resource}?`, confirm: `Switch over to ${next}`,
              action: {action: "switch", node: next, resource}})} />
          </div>
        )}
      </div>
      <Backups resource={resource} status={state.status} />
      <Clients resource={resource} status={state.status} />
    </section>
  );
}

export const Databases = ({state, onOpen}: Props) => (
  <div>
    {state.databases.map((each) => <DatabaseCard key={each.resource} database={each} state={state} onOpen={onOpen} />)}
  </div>
);
