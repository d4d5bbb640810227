// SPDX-License-Identifier: GPL-2.0-or-later
// What happened in the last 7 days, newest first. Each headline opens its details.

import {Component, h} from "preact";
import {Story} from "./api";
import {dayOf, exactTimeOf, timeOf, zone} from "./words";

const Time = ({ms, text}: {ms: number; text: string}) => <time dateTime={new Date(ms).toISOString()}>{text}</time>;

const StoryItem = ({story}: {story: Story}) => (
  <details>
    <summary>
      <Time ms={story.at_ms} text={`${dayOf(story.at_ms)}, ${timeOf(story.at_ms)}`} />
      <span>{story.headline}</span>
    </summary>
    <ol>
      {story.lines.map((line, i) => (
        <li key={i}><Time ms={line.at_ms} text={exactTimeOf(line.at_ms)} /><span>{line.text}</span></li>
      ))}
    </ol>
  </details>
);

const firstCount = 15;

export class Events extends Component<{stories: Story[]}, {showsAll: boolean}> {
  state = {showsAll: false};

  render() {
    const newestFirst = [...this.props.stories].reverse();
    const shown = this.state.showsAll ? newestFirst : newestFirst.slice(0, firstCount);
    return (
      <section aria-labelledby="events">
        <h2 id="events">Events</h2>
        {shown.length === 0 ? <p class="quiet">Nothing happened in the last 7 days.</p> : (
          <div class="card list">
            {shown.map((story) => <StoryItem key={`${story.at_ms} ${story.lines[0]?.text}`} story={story} />)}
          </div>
        )}
        {shown.length < newestFirst.length && (
          <button type="button" onClick={() => this.setState({showsAll: true})}>
            Show all {newestFirst.length} events
          </button>
        )}
        <p class="quiet">Times are in your time zone, {zone}.</p>
      </section>
    );
  }
}
