// SPDX-License-Identifier: GPL-2.0-or-later
// The entry of the web page: it asks the server for the state of the cluster, and puts the sections together.

import {Component, h, render} from "preact";
import {getHistory, getState, logout, Refusal, Series, State} from "./api";
import {Databases} from "./databases";
import {AnswerDialog, Prompt} from "./dialog";
import {Events} from "./events";
import {HealthStatement, showInWindow} from "./health";
import {Login} from "./login";
import {Nodes} from "./nodes";
import {Poller} from "./poller";
import {Resources} from "./resources";
import {Timeline} from "./timeline";
import {exactTimeOf} from "./words";

interface AppState {
  needsLogin: boolean;
  data: State | null;  // the last answer
  answeredAt: number;
  whyOld: string;  // "" if `data` is current
  series: Series[];
  prompt: Prompt | null;
}

const oldAfterMs = 10_000;
const waiting = "Waiting for an answer…";

const Header = ({state, onLogout}: {state: State; onLogout: () => void}) => (
  <header>
    <h1>{state.status.cluster}</h1>
    <p class="quiet">Systole on {state.status.self}</p>
    <div class="user">
      <span>{state.user}</span>
      <button type="button" onClick={onLogout}>Log out</button>
    </div>
  </header>
);

class App extends Component<{}, AppState> {
  state: AppState = {needsLogin: false, data: null, answeredAt: 0, whyOld: "", series: [], prompt: null};
  private readonly statePoller =
    new Poller(() => this.update(), () => this.state.data?.health === "well" ? 5_000 : 2_000);
  private readonly historyPoller = new Poller(() => this.updateHistory(), () => 60_000);

  componentDidMount() {
    this.begin();
  }

  componentDidUpdate() {
    const {needsLogin, data, whyOld} = this.state;
    if (needsLogin) document.title = "Log in – Systole";
    else if (whyOld || data) showInWindow(whyOld || !data ? "unknown" : data.health, data?.status.cluster ?? "");
  }

  private readonly begin = () => this.setState({needsLogin: false}, async () => {
    await this.statePoller.run();
    this.historyPoller.run();
  });

  private async update() {
    const {needsLogin, data, answeredAt} = this.state;
    if (needsLogin) return;
    // The page must not show an old state as the present one, for example when the user returns to it after hours.
    const age = Date.now() - answeredAt;
    const timer = setTimeout(() => {
      if (data && !this.state.whyOld) this.setState({whyOld: waiting});
    }, Math.max(700, oldAfterMs - age));
    try {
      this.setState({data: await getState(), answeredAt: Date.now(), whyOld: ""});
    } catch (error) {
      if (error instanceof Refusal && error.status === 401) this.setState({needsLogin: true, data: null, prompt: null});
      else this.setState({whyOld: error instanceof Refusal ? error.message : "The server cannot be reached."});
    } finally {
      clearTimeout(timer);
    }
  }

  private async updateHistory() {
    if (this.state.needsLogin) return;
    const history = await getHistory().catch(() => null);  // the plots can wait, and the other poller reports why
    if (history) this.setState({series: history.series});
  }

  private readonly logOut = async () => {
    await logout().catch(() => null);
    this.statePoller.run();
  };

  private readonly openDialog = (prompt: Prompt) => this.setState({prompt});

  private readonly closeDialog = () => {
    this.setState({prompt: null});
    this.statePoller.run();
  };

  private notice() {
    const {whyOld, data, answeredAt} = this.state;
    return (
      <div role="status" class="notice">
        {whyOld && <p>
          <strong>{whyOld}</strong>{" "}
          {data && `This page shows the state of ${exactTimeOf(answeredAt)}. `}
          {whyOld !== waiting && "It retries every few seconds. Other nodes may answer: open this page there."}
        </p>}
      </div>
    );
  }

  render() {
    const {needsLogin, data, whyOld, series, prompt} = this.state;
    if (needsLogin) return <Login onLogin={this.begin} />;
    if (!data) return <main>{this.notice()}</main>;
    const resources = data.status.resources.map((resource) => resource.id);
    return (
      <div>
        <Header state={data} onLogout={this.logOut} />
        {this.notice()}
        <main class={whyOld ? "old" : ""}>
          <HealthStatement state={data} />
          <Databases state={data} />
          <Nodes state={data} onOpen={this.openDialog} />
          <Resources state={data} onOpen={this.openDialog} />
          <Timeline now={Math.max(data.now_ms, Date.now())} resources={resources} outages={data.outages}
            series={series} />
          <Events incidents={data.incidents} />
        </main>
        <footer class="quiet">Systole {data.status.version}</footer>
        {prompt && <AnswerDialog prompt={prompt} onClose={this.closeDialog} />}
      </div>
    );
  }
}

render(<App />, document.getElementById("app")!);
