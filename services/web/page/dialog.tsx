// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that shows an answer of the cluster, and in which the user confirms an action after its dry run.

import {Component, h} from "preact";
import {Action, act, Answer, ask, Question} from "./api";

/** What a button asks for: a question, or an action with the name of the button that confirms it. */
export type Wish = {title: string} & ({question: Question} | {action: Action; confirm: string});

interface Props {
  wish: Wish;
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
  private isOpen = true;

  componentDidMount() {
    this.element?.showModal();
    const {wish} = this.props;
    this.show("answered", "question" in wish ? ask(wish.question) : act(wish.action, false));
  }

  componentWillUnmount() {
    this.isOpen = false;
  }

  private async show(step: "answered" | "done", request: Promise<Answer>) {
    const answer = await request.catch((error: Error) => ({
      ok: false,
      text: error.name === "AbortError" ? "The cluster did not answer in time. Check its state on this page."
        : error instanceof TypeError ? "The server cannot be reached. Check the state of the cluster, then retry."
        : error.message,
    }));
    if (this.isOpen) this.setState({step, answer});
  }

  private readonly confirm = () => {
    const {wish} = this.props;
    if (!("action" in wish)) return;
    this.closeButton?.focus();  // the focused button disappears
    this.setState({step: "acting", answer: null});
    this.show("done", act(wish.action, true));
  };

  private readonly close = () => this.element?.close();

  private introduction(): string {
    const {step, answer} = this.state;
    if (step === "asking") return "Asking the cluster…";
    if (step === "acting") return "The cluster is working on it…";
    if ("question" in this.props.wish) return "";
    if (step === "done") return answer?.ok ? "Done." : "There was a problem:";
    return answer?.ok ? "Dry run: nothing has been changed yet." : "This is not possible now:";
  }

  render() {
    const {wish, onClose} = this.props;
    const {step, answer} = this.state;
    const mayConfirm = "action" in wish && (step === "asking" || step === "answered" && answer?.ok);
    const introduction = this.introduction();
    return (
      <dialog ref={(element) => (this.element = element)} aria-labelledby="dialog-title" onClose={onClose}>
        <h2 id="dialog-title">{wish.title}</h2>
        <div class="answer" aria-live="polite" aria-busy={step === "asking" || step === "acting" ? "true" : "false"}>
          {introduction && <p class={answer && !answer.ok ? "refused" : ""}>{introduction}</p>}
          {answer?.text && <pre tabIndex={0}>{answer.text.trimEnd()}</pre>}
        </div>
        <div class="buttons">
          <button type="button" ref={(element) => (this.closeButton = element)} onClick={this.close}>
            {mayConfirm ? "Cancel" : "Close"}
          </button>
          {mayConfirm && "action" in wish && (
            <button type="button" class="main" disabled={step === "asking"} onClick={this.confirm}>
              {wish.confirm}
            </button>
          )}
        </div>
      </dialog>
    );
  }
}
