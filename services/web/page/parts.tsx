// SPDX-License-Identifier: GPL-2.0-or-later
// Small parts that several sections use.

import {Child, h} from "preact";

export type Tone = "good" | "warn" | "bad" | "main" | "plain";

export const Badge = ({tone, children}: {tone: Tone; children?: Child}) =>
  <span class={`badge ${tone}`}>{children}</span>;

/** A button whose text alone does not say what it is about: `about` is added for screen readers. */
export const Button = ({text, about, onClick}: {text: string; about?: string; onClick: () => void}) => (
  <button type="button" aria-label={about && `${text} ${about}`} onClick={onClick}>{text}</button>
);
