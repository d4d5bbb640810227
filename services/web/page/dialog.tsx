// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that shows an answer of the cluster, and in which the user confirms an action after its dry run.

import {Component, h} from "preact";
import {Action, act, Answer, ask, Question} from "./api";

/** What a button asks for: a question, or an action with the name of the button that confirms it. */
export type Prompt = {title: string} & ({question: Question} | {action: Action; confirm: string});

interface Props {
  prompt: Prompt;
  onClose: () => void;
}

interface DialogState {
  step: "asking" | "answered" | "acting" | "done";
  answer: Answer | null;
}

export class AnswerDialog extends Component<Props, DialogState> {
  state: DialogState = {step: "asking", answer: null};
  private element: HTMLDialogElement | null = null;
  private closeButton: HTMLButtonElement | null = null;

  componentDidMount() {
    this.element?.showModal();
    const {prompt} = this.props;
    this.show("answered", "question" in prompt ? ask(prompt.question) : act(prompt.action, false));
  }

  private async show(step: "answered" | "done", response: Promise<Answer>) {
    const answer = await response.catch((error: Error) => ({
      ok: false,
      text: error.name === "AbortError" ? "The cluster did not answer in time. Check its state on this page."
        : error instanceof TypeError ? "The server cannot be reached. Check the state of the cluster, then retry."
        : error.message,
    }));
    this.setState({step, answer});
  }

  private readonly confirm = () => {
    const {prompt} = this.props;
    if (!("action" in prompt)) return;
    this.closeButton?.focus();  // the focused button disappears
    this.setState({step: "acting", answer: null});
    this.show("done", act(prompt.action, true));
  };

  private introduction(): string {
    const {step, answer} = this.state;
    if (step === "asking") return "Asking the cluster…";
    if (step === "acting") return "The cluster is working on it…";
    if ("question" in this.props.prompt) return "";
    if (step === "done") return answer?.ok ? "Done." : "There was a problem:";
    return answer?.ok ? "Dry run: nothing has been changed yet." : "This is not possible now:";
  }

  render() {
    const {prompt, onClose} = this.props;
    const {step, answer} = this.state;
    const mayConfirm = "action" in prompt && (step === "asking" || step === "answered" && answer?.ok);
    const introduction = this.introduction();
    const effects = answer?.ok && answer.effects || [];
    const hasWarning = answer?.text.includes("\n  ! ");  // as the scheduler marks its problems
    const text = answer?.text && <pre tabIndex={0}>{answer.text.trimEnd()}</pre>;
    return (
      <dialog ref={(element) => { this.element = element; }} aria-labelledby="dialog-title" onClose={onClose}>
        <h2 id="dialog-title">{prompt.title}</h2>
        <div class="answer" aria-live="polite" aria-busy={step === "asking" || step === "acting" ? "true" : "false"}>
          {introduction && <p class={answer && !answer.ok ? "refused" : ""}>{introduction}</p>}
          {effects.length > 0 && (
            <div class="effects">
              <h3>What clients will notice</h3>
              <ul>{effects.map((each) => <li key={each}>{each}</li>)}</ul>
            </div>
          )}
          {effects.length === 0 ? text
            : <details open={hasWarning}><summary>What the cluster would do</summary>{text}</details>}
        </div>
        <div class="buttons">
          <button type="button" ref={(element) => { this.closeButton = element; }}
            onClick={() => this.element?.close()}>
            {mayConfirm ? "Cancel" : "Close"}
          </button>
          {mayConfirm && (
            <button type="button" class="main" disabled={step === "asking"} onClick={this.confirm}>
              {prompt.confirm}
            </button>
          )}
        </div>
      </dialog>
    );
  }
}
