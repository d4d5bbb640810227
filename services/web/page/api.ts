// SPDX-License-Identifier: GPL-2.0-or-later
// The server's interface: what it answers, and how the page asks. All times are in milliseconds since 1970.

export type Health = "well" | "problems" | "no_redundancy" | "out_of_service" | "unknown";

export interface Link {
  address: string;
  state: string;  // "up", "dead"
  silent_ms: number;
  loss_percent: number;
  round_trip: {avg_us: number} | null;
  problem: string;
}

export interface ClusterNode {
  name: string;
  up: boolean;
  joined: boolean;
  witness: boolean;
  stores: boolean;  // it can write to its disk
  standby: boolean;
  maintenance: boolean;
  unclean: boolean;
  links: Link[];  // from the node that answers
}

export interface Instance {
  node: string;
  role: string;  // "Started", "Promoted", "Unpromoted", "Stopped"
  failed: boolean;
  pending: boolean;
  failure: string;
  fail_count: string;  // "0", "3", "INFINITY"
}

export interface Client {
  user: string;
  host: string;
  node: string;
  address: string;  // "": unknown
  writes: boolean;
  wrong_address: boolean;
}

export interface Resource {
  id: string;
  agent: string;
  parent: string;
  managed: boolean;
  wanted: boolean;
  instances_running: number;
  instances: Instance[];
}

export interface Finding {
  kind: string;
  node: string;
  resource: string;
  severity: "well" | "problems" | "no redundancy" | "out of service" | "unknown";
  text: string;
}

/** The output of `systole status --json`, without the parts that the page does not show. */
export interface Status {
  cluster: string;
  self: string;
  mode: string;
  guarantee: string;
  leader: string;
  quorate: boolean;
  nodes: ClusterNode[];
  resources: Resource[];
  databases: {resource: string; copies: string[]; since_s: number; risk: string; clients: Client[];
    client_notes: string[]}[];
  backups: {resource: string; directory: string; spans: {from_s: number; to_s: number}[]; proven_s: number;
    restore_s: number; room_bytes: Record<string, number>; summary: string}[];
  addresses: {address: string; resource: string; database: string; node: string}[];
  maintenance: boolean;
  cut_off: boolean;
  under_way: string[];
  failures: string[];
  unsupported: string[];
  moves: string[];
  updates: string[];
  following: {summary: string}[];
  findings: Finding[];
  advice: string[];
  version: string;
}

/** Values that are not measured are null. */
export interface DatabaseNode {
  node: string;
  kind: "primary" | "replica" | "down";
  streams: boolean;
  lag_s: number | null;
  writes_per_s: number | null;
  disk: {free_bytes: number; size_bytes: number} | null;
  disk_nearly_full: boolean;
  stalled: boolean;
}

export interface Database {
  resource: string;
  primary: string;
  in_sync: string;
  nodes: DatabaseNode[];
}

export interface Incident {
  at_ms: number;
  headline: string;
  lines: {at_ms: number; text: string}[];
}

export interface Outage {
  resource: string;
  from_ms: number;
  to_ms: number | null;  // null: it lasts
  unwatched_ms: number;  // it may have begun so much later
}

export interface State {
  user: string;
  may_act: boolean;
  now_ms: number;
  health: Health;
  verdict: {title: string; reasons: string[]}[];  // the most important statement first
  status: Status;
  databases: Database[];
  incidents: Incident[];  // oldest first
  outages: Outage[];
}

export interface Series {
  name: string;
  unit: string;
  points: [number, number][];
}

/** Each point has the highest value of one step. */
export interface History {
  step_ms: number;
  series: Series[];
}

export interface Answer {
  ok: boolean;
  text: string;
  effects?: string[];  // what clients would notice
}

export interface Action {
  action: "standby" | "online" | "switch" | "cleanup" | "maintenance" | "end-maintenance";
  node: string;
  resource: string;
}

export type Question = {question: "why"; resource: string} | {question: "loss"; node: string};

/** The server refused a request, or could not answer it. */
export class Refusal extends Error {
  constructor(readonly status: number, message: string) {
    super(message);
  }
}

async function request<T>(path: string, timeoutMs: number, body?: object): Promise<T> {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), timeoutMs);
  const headers: Record<string, string> = {"X-Systole": sessionStorage.getItem("token") ?? "none"};
  if (body) headers["Content-Type"] = "application/json";
  try {
    const response = await fetch(path, {
      method: body ? "POST" : "GET",
      headers,
      body: body && JSON.stringify(body),
      cache: "no-cache",
      signal: abort.signal,
    });
    const answer = await response.json().catch(() => ({}));
    if (!response.ok) throw new Refusal(response.status, answer.error || `The server answered ${response.status}.`);
    return answer as T;
  } finally {
    clearTimeout(timer);
  }
}

export async function login(user: string, password: string): Promise<void> {
  const {token} = await request<{token: string}>("/api/login", 15_000, {user, password});
  sessionStorage.setItem("token", token);
}

export const logout = () => request<object>("/api/logout", 5_000, {});
export const getState = () => request<State>("/api/state", 8_000);
export const getWeek = () => request<History>("/api/history", 20_000);
export const getHour = () => request<History>("/api/recent", 8_000);
export const ask = (question: Question) => request<Answer>("/api/ask", 60_000, question);
export const act = (action: Action, really: boolean) => request<Answer>("/api/act", 120_000, {...action, really});
