// SPDX-License-Identifier: GPL-2.0-or-later
// Small parts that several sections use.

import {ComponentChildren, h} from "preact";

export type Tone = "good" | "warn" | "bad" | "main" | "plain";

export const Badge = ({tone, children}: {tone: Tone; children?: ComponentChildren}) =>
  <span class={`badge ${tone}`}>{children}</span>;

/** A button whose text alone does not say what it is about: `about` is added for screen readers. */
export const Button = ({text, about, onClick}: {text: string; about: string; onClick: () => void}) => (
  <button type="button" aria-label={`${text} ${about}`} onClick={onClick}>{text}</button>
);

export const ShowAll = ({count, of, onClick}: {count: number; of: string; onClick: () => void}) =>
  <button type="button" class="show-all" onClick={onClick}>Show all {count} {of}</button>;
