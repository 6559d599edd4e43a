import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { type Endpoint, messageOf } from "./api";

export const Failure = ({ text }: { text?: string }) =>
  text ? (
    <p class="error" role="alert">
      {text}
    </p>
  ) : null;

export function State({ endpoint: { state, failingSince } }: { endpoint: Endpoint }) {
  const word = state === "active" && failingSince ? "failing" : state;
  return (
    <span class={`badge ${{ active: "good", failing: "warn", paused: "plain", disabled: "bad" }[word]}`}>{word}</span>
  );
}

export interface DialogProps {
  title: string;
  onClose: () => void;
  /** Its label, and what it does. The dialog stays open if that fails. */
  action?: [string, (form: FormData) => Promise<unknown>];
  children: ComponentChildren;
}

export function Dialog({ title, onClose, action, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState("");
  useEffect(() => dialog.current?.showModal(), []);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    setBusy(true);
    action?.[1](new FormData(event.target as HTMLFormElement))
      .catch((error) => setFailure(messageOf(error)))
      .finally(() => setBusy(false));
  };
  return (
    <dialog ref={dialog} onClose={onClose} aria-label={title}>
      <form onSubmit={submit}>
        <header>
          <h2>{title}</h2>
        </header>
        <div class="stack">
          {children}
          <Failure text={failure} />
        </div>
        <footer>
          <button type="button" onClick={onClose}>
            Close
          </button>
          {action && (
            <button type="submit" class="primary" disabled={busy}>
              {action[0]}
            </button>
          )}
        </footer>
      </form>
    </dialog>
  );
}
