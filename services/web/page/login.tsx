// SPDX-License-Identifier: GPL-2.0-or-later
// The form to log in.

import {Component, h} from "preact";
import {login, Refusal} from "./api";

interface LoginState {
  error: string;
  isWaiting: boolean;
}

export class Login extends Component<{onLogin: () => void}, LoginState> {
  state = {error: "", isWaiting: false};

  private user: HTMLInputElement | null = null;

  componentDidMount() {
    this.user?.focus();
  }

  private readonly submit = async (event: Event) => {
    event.preventDefault();
    const data = new FormData(event.target as HTMLFormElement);
    this.setState({isWaiting: true, error: ""});
    try {
      await login(String(data.get("user")), String(data.get("password")));
      this.props.onLogin();
    } catch (error) {
      const message = error instanceof Refusal ? error.message : "The server cannot be reached. Retry, or open this " +
        "page on another node.";
      this.setState({isWaiting: false, error: message});
    }
  };

  render() {
    const {error, isWaiting} = this.state;
    return (
      <main class="login">
        <form class="card" onSubmit={this.submit}>
          <h1>Systole</h1>
          <label>User
            <input name="user" ref={(element) => { this.user = element; }} autocomplete="username" autocapitalize="none"
              spellcheck={false} required />
          </label>
          <label>Password
            <input name="password" type="password" autocomplete="current-password" required />
          </label>
          <p role="alert" class="refused">{error}</p>
          <button type="submit" class="main" disabled={isWaiting}>{isWaiting ? "Logging in…" : "Log in"}</button>
        </form>
      </main>
    );
  }
}
