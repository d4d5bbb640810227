// SPDX-License-Identifier: GPL-2.0-or-later
// The outages of the last minutes or days as bars, and measured values as plots below, on one time axis. The pointer or
// the arrow keys select a moment; the values of that moment are then shown beside the names.

import {ComponentChildren, Component, h} from "preact";
import {History, Outage, Series} from "./api";
import {ShowAll} from "./parts";
import {pathOf, scaleOf, valueAt, viewBoxOf, withUnit} from "./series";
import {dayAndTimeOf, dayOf, duration, exactTimeOf, timeOf} from "./words";

const minute = 60_000, hour = 60 * minute, day = 24 * hour;
const ranges = [
  {name: "10 min", ms: 10 * minute, tickMinutes: 2},
  {name: "1 hour", ms: hour, tickMinutes: 10},
  {name: "24 hours", ms: day, tickMinutes: 6 * 60},
  {name: "7 days", ms: 7 * day, tickMinutes: 24 * 60},
];
type Range = typeof ranges[0];

/** The plots are in the order of their units. Round trips, which come last, are shown on request. */
const units = ["/s", "s", "%", "ms"];
/** The server samples every 5 s, and the page asks every 10 s or every minute. */
const lateMs = (stepMs: number) => stepMs < minute ? 20_000 : 2 * minute;

interface Props {
  now: number;
  resources: string[];
  outages: Outage[];
  lastHour: History;
  lastWeek: History;
}

interface TimelineState {
  range: Range;
  cursor: number | null;  // the selected moment as a fraction of the axis
  showsAll: boolean;
}

interface Axis {
  from: number;
  to: number;
  ticks: {ms: number; label: string}[];
  cursor: number | null;
}

/** Marks round times of the browser's time zone. */
function axisOf(to: number, range: Range, cursor: number | null): Axis {
  const from = to - range.ms;
  const ticks: Axis["ticks"] = [];
  const tick = new Date(from);
  tick.setHours(0, 0, 0, 0);
  while (tick.getTime() < to) {
    const ms = tick.getTime();
    if (ms >= from) ticks.push({ms, label: range.ms > day ? dayOf(ms).split(" ")[0] : timeOf(ms)});
    // Short steps use the absolute time, because an hour of local time occurs twice when summer time ends.
    if (range.ms < day) tick.setTime(ms + range.tickMinutes * minute);
    else tick.setMinutes(tick.getMinutes() + range.tickMinutes);
  }
  return {from, to, ticks, cursor: cursor === null ? null : from + cursor * (to - from)};
}

const clamp = (fraction: number) => Math.min(1, Math.max(0, fraction));
const place = (axis: Axis, ms: number) => `${(100 * clamp((ms - axis.from) / (axis.to - axis.from))).toFixed(3)}%`;

const verticalLine = (kind: string, x: string) => <line class={kind} x1={x} x2={x} y1="0" y2="100%" />;

/** Draws one line of the timeline between its grid and the cursor. */
const track = (axis: Axis, kind: string, content: ComponentChildren) => (
  <svg class={`track ${kind}`} aria-hidden="true">
    {axis.ticks.map(({ms}) => verticalLine("grid", place(axis, ms)))}
    {content}
    {axis.cursor !== null && verticalLine("cursor", place(axis, axis.cursor))}
  </svg>
);

const Row = ({name, value, children}: {name: string; value: string; children?: ComponentChildren}) => (
  <div class="row">
    <p><span>{name}</span><span class="value">{value}</span></p>
    {children}
  </div>
);

const lengthOf = (axis: Axis, {from_ms, to_ms}: Outage) => (to_ms ?? axis.to) - Math.max(from_ms, axis.from);

const between = (most: number, unwatched: number) =>
  unwatched < 1000 ? duration(most) : `between ${duration(Math.max(most - unwatched, 0))} and ${duration(most)}`;

/** Says whether a resource was out of service at the cursor, or how often and how long in total. */
function outageWords(axis: Axis, outages: Outage[]): string {
  const {cursor} = axis;
  if (cursor !== null) {
    const reach = (axis.to - axis.from) / 150;  // an outage of seconds is too narrow to be hit
    const hit = outages.find(({from_ms, to_ms}) => from_ms - reach <= cursor && cursor <= (to_ms ?? axis.to) + reach);
    if (!hit) return "in service";
    const length = between((hit.to_ms ?? axis.to) - hit.from_ms, hit.unwatched_ms);
    return hit.to_ms === null ? `out of service since ${timeOf(hit.from_ms)}`
      : `out of service for ${length} at ${timeOf(hit.from_ms)}`;
  }
  const total = between(outages.reduce((sum, outage) => sum + lengthOf(axis, outage), 0),
    outages.reduce((sum, outage) => sum + outage.unwatched_ms, 0));
  if (outages.some(({to_ms}) => to_ms === null)) return `out of service now, ${total} in total`;
  return outages.length === 1 ? `1 outage, ${total}` : `${outages.length} outages, ${total} in total`;
}

function outageRow(axis: Axis, resource: string, outages: Outage[]) {
  return (
    <Row key={`outages ${resource}`} name={resource} value={outageWords(axis, outages)}>
      {track(axis, "outages", outages.map((outage) => (
        <rect x={place(axis, outage.from_ms)} width={`${100 * lengthOf(axis, outage) / (axis.to - axis.from)}%`}
          y="0" height="100%" />
      )))}
    </Row>
  );
}

const valueOn = ({cursor, to}: Axis, series: Series, stepMs: number) =>
  valueAt(series, stepMs, cursor ?? to, to - (cursor ?? to) < lateMs(stepMs) ? lateMs(stepMs) : 0);

function plotRow(axis: Axis, series: Series, stepMs: number) {
  const most = scaleOf(series, axis.from);
  return (
    <Row key={`plot ${series.name}`} name={series.name} value={valueOn(axis, series, stepMs)}>
      <div class="plot">
        {track(axis, "values", [
          <line class="grid" x1="0" x2="100%" y1="17" y2="17" />,
          <svg viewBox={viewBoxOf(series, axis.from, axis.to, most)} preserveAspectRatio="none"
            y="17" width="100%" height="42">
            <path d={pathOf(series, stepMs)} vector-effect="non-scaling-stroke" />
          </svg>,
        ])}
        <span class="scale">{withUnit(most, series.unit)}</span>
      </div>
    </Row>
  );
}

export class Timeline extends Component<Props, TimelineState> {
  state: TimelineState = {range: ranges[0], cursor: null, showsAll: false};

  private readonly point = (event: PointerEvent) => {
    const area = (event.currentTarget as Element).getBoundingClientRect();
    this.setState({cursor: clamp((event.clientX - area.left) / area.width)});
  };

  private readonly leave = (event: PointerEvent) => {
    if (event.pointerType === "mouse") this.setState({cursor: null});
  };

  private readonly step = (event: KeyboardEvent) => {
    const cursor = this.state.cursor ?? 1;
    const next = {ArrowLeft: cursor - 0.01, ArrowRight: cursor + 0.01, Home: 0, End: 1}[event.key];
    if (next === undefined) return;
    event.preventDefault();
    this.setState({cursor: clamp(next)});
  };

  private readonly rangeButton = (range: Range) => (
    <button type="button" aria-pressed={this.state.range === range ? "true" : "false"}
      onClick={() => this.setState({range})}>{range.name}</button>
  );

  render() {
    const {now, resources, outages, lastHour, lastWeek} = this.props;
    const {range, cursor, showsAll} = this.state;
    const {series: all, step_ms} = range.ms > hour ? lastWeek : lastHour;
    const series = [...all].sort((a, b) => units.indexOf(a.unit) - units.indexOf(b.unit));
    if (resources.length + outages.length + series.length === 0) return null;
    const axis = axisOf(now, range, cursor);
    const recent = outages.filter(({to_ms}) => to_ms === null || to_ms > axis.from);
    const failed = [...new Set(recent.map((outage) => outage.resource))];
    const steady = resources.filter((name) => !failed.includes(name));
    const shown = showsAll ? series : series.filter(({unit}) => unit !== "ms").slice(0, 6);
    const outagesOf = (name: string) => recent.filter(({resource}) => resource === name);
    const moment = axis.cursor === null ? "" : (range.ms > hour ? dayAndTimeOf : exactTimeOf)(axis.cursor);
    const values = [...failed.map((name) => `${name} ${outageWords(axis, outagesOf(name))}`),
      ...shown.map((each) => `${each.name} ${valueOn(axis, each, step_ms)}`)];
    return (
      <section aria-labelledby="timeline">
        <div class="title">
          <h2 id="timeline">Timeline</h2>
          <div class="choice" role="group" aria-label="Period">
            {ranges.map(this.rangeButton)}
          </div>
        </div>
        <div class="card">
          <div class="axis-area" role="slider" tabIndex={0} aria-label="Moment" aria-valuemin={0} aria-valuemax={100}
            aria-valuenow={Math.round(100 * (cursor ?? 1))} aria-valuetext={[moment || "now", ...values].join("; ")}
            onPointerDown={this.point} onPointerMove={this.point} onPointerLeave={this.leave} onKeyDown={this.step}
            onFocus={() => this.setState((state) => ({cursor: state.cursor ?? 1}))}
            onBlur={() => this.setState({cursor: null})}>
            <p class="moment">
              {moment || `Last ${range.ms === hour ? "hour" : range.name}`}
              {step_ms > 0 && <span class="quiet"> highest value of each {duration(step_ms)}</span>}
            </p>
            {failed.map((name) => outageRow(axis, name, outagesOf(name)))}
            {steady.length > 0 && <Row key="steady" value="no outages" name={steady.length < 5 ? steady.join(", ")
              : `${steady.length}${failed.length > 0 ? " other" : ""} resources`}>
              {track(axis, "outages", null)}
            </Row>}
            {shown.map((each) => plotRow(axis, each, step_ms))}
            <svg class="track labels" aria-hidden="true">
              {axis.ticks.filter(({ms}) => ms < axis.to - (axis.to - axis.from) / 10).map(({ms, label}) =>
                <text x={place(axis, ms)} y="12">{label}</text>)}
            </svg>
          </div>
          {shown.length < series.length &&
            <ShowAll count={series.length} of="plots" onClick={() => this.setState({showsAll: true})} />}
        </div>
      </section>
    );
  }
}
