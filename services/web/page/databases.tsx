// SPDX-License-Identifier: GPL-2.0-or-later
// The databases: which node is the primary, which replica is in sync, and how far the others are behind.

import {h} from "preact";
import {Database, DatabaseNode, State, Status} from "./api";
import {Badge, Tone} from "./parts";
import {dayAndTimeOf, duration} from "./words";

function replication(node: DatabaseNode): {text: string; tone: Tone} {
  if (node.kind === "down") return {text: "no server", tone: "bad"};
  if (node.kind === "primary")
    return {text: node.stalled ? "writes are blocked until the replica acknowledges them" : "", tone: "bad"};
  if (node.behind_s > 0) return {text: `${duration(node.behind_s * 1000)} behind`, tone: "warn"};
  return node.streams ? {text: "replication runs", tone: "good"} : {text: "replication is not confirmed", tone: "warn"};
}

/** Says where the acknowledged writes are. */
function summary({resource}: Database, {self, cut_off, databases}: Status): string {
  if (cut_off) return `${self} is cut off, so this may have changed since.`;
  const judged = databases.find((each) => each.resource === resource);
  if (!judged) return "No node is the primary now.";
  const {copies, since_s, risk} = judged;
  const since = since_s ? ` since ${dayAndTimeOf(since_s * 1000)}` : "";
  const count = copies.length > 1 ? `${copies.length} usable copies` : "Only 1 usable copy";
  return `${count} (${copies.join(", ")})${since}. ${risk[0].toUpperCase()}${risk.slice(1)}.`;
}

const DatabaseCard = ({database, status}: {database: Database; status: Status}) => (
  <article class="card">
    <h3>{database.resource}</h3>
    <p>{summary(database, status)}</p>
    <ul class="rows">
      {database.nodes.map((node) => {
        const {text, tone} = replication(node);
        return (
          <li key={node.node}>
            <strong>{node.node}</strong>
            {node.kind !== "down" && <Badge tone={node.kind === "primary" ? "main" : "plain"}>{node.kind}</Badge>}
            {node.kind === "replica" && node.node === database.in_sync && <Badge tone="good">in sync</Badge>}
            <span class={`fact ${tone}`}>{text}</span>
          </li>
        );
      })}
    </ul>
  </article>
);

export const Databases = ({state: {databases, status}}: {state: State}) => databases.length === 0 ? null : (
  <section aria-labelledby="databases">
    <h2 id="databases">Databases</h2>
    <div class="cards wide">
      {databases.map((database) => <DatabaseCard key={database.resource} database={database} status={status} />)}
    </div>
  </section>
);
