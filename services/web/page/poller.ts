// SPDX-License-Identifier: GPL-2.0-or-later
// Repeats a request while the page is visible.

export class Poller {
  private timer = 0;
  private isRunning = false;

  /** The task must not throw. It runs again `pauseMs` after it has ended, and whenever the page becomes visible. */
  constructor(private readonly task: () => Promise<void>, private readonly pauseMs: () => number) {
    document.addEventListener("visibilitychange", () => this.run());
  }

  async run() {
    if (this.isRunning || document.hidden) return;
    clearTimeout(this.timer);
    this.isRunning = true;
    await this.task();
    this.isRunning = false;
    this.timer = window.setTimeout(() => this.run(), this.pauseMs());
  }
}
