// SPDX-License-Identifier: GPL-2.0-or-later
// The nodes: their state, their links, and what the user can do with them.

import {h} from "preact";
import {ClusterNode, Link, State} from "./api";
import {Prompt} from "./dialog";
import {Badge, Button} from "./parts";
import {duration, number} from "./words";

function StateBadge({node, isSelf}: {node: ClusterNode; isSelf: boolean}) {
  if (!node.up) return <Badge tone="bad">offline</Badge>;
  if (!node.joined && !node.witness) return <Badge tone="warn">{isSelf ? "not in the cluster" : "joining"}</Badge>;
  return <Badge tone="good">online</Badge>;
}

function LinkRow({link, index}: {link: Link; index: number}) {
  const isUp = link.state === "up";
  const details = !isUp ? `silent for ${duration(link.silent_ms)}` : [
    link.round_trip && `${number(link.round_trip.avg_us / 1000)} ms`,
    link.loss_percent > 0 && `${number(link.loss_percent)} % lost`,
  ].filter(Boolean).join(", ");
  return (
    <li>
      <span>link {index}</span>
      <span class={`fact ${!isUp ? "bad" : link.problem ? "warn" : "good"}`}>{link.state}</span>
      <span class="quiet">{details}</span>
      <span class="quiet address">{link.address}</span>
    </li>
  );
}

const standbyPrompt = (name: string, isStandby: boolean): Prompt => isStandby
  ? {title: `End standby of ${name}?`, action: {action: "online", node: name, resource: ""},
    confirm: `End standby of ${name}`}
  : {title: `Put ${name} in standby?`, action: {action: "standby", node: name, resource: ""},
    confirm: `Put ${name} in standby`};

function NodeCard({node, state, onOpen}: {node: ClusterNode; state: State; onOpen: (prompt: Prompt) => void}) {
  const {name, standby} = node;
  const {self, leader} = state.status;
  const mayChange = state.may_act && !node.witness && (node.up || standby);
  return (
    <article class="card">
      <h3>{name}</h3>
      <p class="badges">
        <StateBadge node={node} isSelf={name === self} />
        {standby && <Badge tone="warn">standby</Badge>}
        {node.maintenance && <Badge tone="warn">maintenance</Badge>}
        {node.unclean && <Badge tone="bad">not fenced yet</Badge>}
        {node.witness && <Badge tone="plain">witness</Badge>}
        {name === leader && <Badge tone="plain">leader</Badge>}
      </p>
      {name === self ? <p class="quiet">This node answers this page.</p>
        : <ul class="rows links">{node.links.map((link, i) => <LinkRow key={i} link={link} index={i} />)}</ul>}
      <div class="buttons">
        {node.up && <Button text="What if it fails?" about={`(${name})`} onClick={() => onOpen({
          title: `What if ${name} fails?`, question: {question: "loss", node: name}})} />}
        {mayChange && <Button text={standby ? "End standby" : "Standby"} about={`(${name})`}
          onClick={() => onOpen(standbyPrompt(name, standby))} />}
      </div>
    </article>
  );
}

export const Nodes = ({state, onOpen}: {state: State; onOpen: (prompt: Prompt) => void}) => (
  <section aria-labelledby="nodes">
    <h2 id="nodes">Nodes</h2>
    <div class="cards">
      {state.status.nodes.map((node) => <NodeCard key={node.name} node={node} state={state} onOpen={onOpen} />)}
    </div>
    <p class="quiet">
      {state.status.quorate ? "The cluster has quorum." : "No quorum."} Mode {state.status.mode}:{" "}
      {state.status.guarantee}.
    </p>
  </section>
);
