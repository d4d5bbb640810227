// SPDX-License-Identifier: GPL-2.0-or-later
// What happened in the last 7 days, newest first. Each headline opens its details.

import {Component, h} from "preact";
import {Incident} from "./api";
import {ShowAll} from "./parts";
import {dayAndTimeOf, exactTimeOf, zone} from "./words";

const Time = ({ms, text}: {ms: number; text: string}) => <time dateTime={new Date(ms).toISOString()}>{text}</time>;

const IncidentItem = ({incident}: {incident: Incident}) => (
  <details>
    <summary>
      <Time ms={incident.at_ms} text={dayAndTimeOf(incident.at_ms)} />
      <span>{incident.headline}</span>
    </summary>
    <ol>
      {incident.lines.map((line, i) => (
        <li key={i}><Time ms={line.at_ms} text={exactTimeOf(line.at_ms)} /><span>{line.text}</span></li>
      ))}
    </ol>
  </details>
);

const firstCount = 15;

export class Events extends Component<{incidents: Incident[]}, {showsAll: boolean}> {
  state = {showsAll: false};

  render() {
    const newestFirst = [...this.props.incidents].reverse();
    const shown = this.state.showsAll ? newestFirst : newestFirst.slice(0, firstCount);
    return (
      <section aria-labelledby="events">
        <h2 id="events">Events</h2>
        {shown.length === 0 ? <p class="quiet">Nothing happened in the last 7 days.</p> : (
          <div class="card list">
            {shown.map((incident) => <IncidentItem key={`${incident.at_ms} ${incident.lines[0]?.text}`} incident={incident} />)}
          </div>
        )}
        {shown.length < newestFirst.length &&
          <ShowAll count={newestFirst.length} of="events" onClick={() => this.setState({showsAll: true})} />}
        <p class="quiet">Times are in your time zone, {zone}.</p>
      </section>
    );
  }
}
