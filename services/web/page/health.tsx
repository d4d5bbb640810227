// SPDX-License-Identifier: GPL-2.0-or-later
// The statement about the cluster's health at the top of the page, in the title of the window and in its icon.

import {h} from "preact";
import {Health, State} from "./api";
import {Prompt} from "./dialog";
import {Button} from "./parts";
import {cleanupPrompt, hasFailures} from "./resources";

const exclamationMark = "M16 8v10M16 23.5v.1";
const questionMark = "M12 12.5a4 4 0 1 1 5.5 3.7q-1.5.8-1.5 2.8M16 23.5v.1";

const symbols: Record<Health | "no_answer", {title: string; sign: string; colour: string; path: string}> = {
  well: {title: "all is well", sign: "✓", colour: "#1a7f4b", path: "M9 16.5l5 5 9.5-11"},
  problems: {title: "problems", sign: "!", colour: "#9a6700", path: exclamationMark},
  no_redundancy: {title: "no redundancy", sign: "⚠", colour: "#bc4c00", path: exclamationMark},
  out_of_service: {title: "out of service", sign: "✗", colour: "#c4232f", path: "M10.5 10.5l11 11M21.5 10.5l-11 11"},
  unknown: {title: "unknown", sign: "?", colour: "#9a6700", path: questionMark},
  no_answer: {title: "no answer", sign: "?", colour: "#6b7280", path: questionMark},
};

/** Shows the health in the window's title and icon. */
export function showInWindow(health: Health | "no_answer", cluster: string) {
  const {title, sign, colour, path} = symbols[health];
  const text = `${sign} ${title}${cluster && ` – ${cluster}`}`;
  if (document.title === text) return;
  document.title = text;
  const image = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32"><circle cx="16" cy="16" r="16" ` +
    `fill="${colour}"/><path d="${path}" fill="none" stroke="#fff" stroke-width="4" stroke-linecap="round"/></svg>`;
  document.querySelector("link[rel=icon]")?.setAttribute("href", `data:image/svg+xml,${encodeURIComponent(image)}`);
}

/** "REDUNDANCY IS GONE" becomes "Redundancy is gone". */
const sentenceCase = (title: string) => title === title.toUpperCase() ? title[0] + title.slice(1).toLowerCase() : title;

const List = ({items}: {items: string[]}) => <ul>{items.map((item) => <li key={item}>{item}</li>)}</ul>;

const Notes = ({title, items}: {title: string; items: string[]}) =>
  items.length === 0 ? null : <div class="notes"><h3>{title}</h3><List items={items} /></div>;

export function HealthStatement({state, onOpen}: {state: State; onOpen: (prompt: Prompt) => void}) {
  const [{title, reasons}, ...others] = state.verdict;
  const more = others.map((each) =>
    sentenceCase(each.title) + (each.reasons.length ? `: ${each.reasons.join("; ")}` : ""));
  const status = state.status;
  const advice = state.health === "well" || state.health === "problems" ? [] : status.advice;
  const problems = status.findings.filter(({severity}) => severity === "problems").map(({text}) => text);
  const offersCleanup = state.may_act && (state.health !== "well" || status.failures.length > 0);
  const failed = offersCleanup ? status.resources.filter(({instances}) => instances.some(hasFailures)) : [];
  return (
    <section class={`health ${state.health === "unknown" ? "warn" : state.health}`} aria-labelledby="health">
      <svg class="sign" viewBox="0 0 32 32" aria-hidden="true">
        <path d={symbols[state.health].path} />
      </svg>
      <div class="statement" aria-live="polite">
        <h2 id="health">{sentenceCase(title)}</h2>
        {reasons.length > 0 && <List items={reasons} />}
        {more.map((fact) => <p key={fact}>{fact}</p>)}
      </div>
      {advice.length > 0 && <div class="advice"><h3>What to do</h3><List items={advice} /></div>}
      <Notes title="Problems" items={problems} />
      <Notes title="Failures" items={status.failures} />
      {failed.length > 0 && (
        <div class="buttons">
          {failed.map(({id}) =>
            <Button text={`Clean up ${id}`} about="(has failed)" onClick={() => onOpen(cleanupPrompt(id))} />)}
        </div>
      )}
      <Notes title="Under way" items={status.under_way} />
      <Notes title="Moves that apply until they are cleared" items={status.moves} />
      <Notes title="Remote copies and sources" items={status.following.map((each) => each.summary)} />
      <Notes title="Updates and reboots" items={status.updates} />
      <Notes title="In the configuration, but not supported" items={status.unsupported} />
    </section>
  );
}
