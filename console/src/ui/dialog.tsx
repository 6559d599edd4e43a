// One modal dialog at a time. The shell holds it, so it stays when the row that opened it goes.
import type { ComponentChildren, VNode } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { address } from "../core/address";
import { Shared, useShared } from "../core/shared";
import { Icon } from "./icons";

const shown = new Shared<VNode | undefined>(undefined);
address.listeners.add(() => shown.set(undefined));

export const openDialog = (dialog: VNode) => shown.set(dialog);
export const closeDialog = () => shown.set(undefined);

export function Dialogs() {
  useEffect(() => closeDialog, []);
  return useShared(shown) ?? null;
}

export function Dialog(props: {
  title: string;
  wide?: boolean;
  buttons: ComponentChildren;
  onSubmit: () => void;
  children: ComponentChildren;
}) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const opener = document.activeElement;
    const dialog = element.current;
    dialog?.showModal();
    dialog?.querySelector<HTMLElement>("textarea, :is(input, select):invalid")?.focus();
    return () => {
      dialog?.close();
      if (opener instanceof HTMLElement) opener.focus();
    };
  }, []);
  const submit = (event: Event) => {
    event.preventDefault();
    props.onSubmit();
  };
  return (
    <dialog ref={element} class={props.wide ? "wide" : ""} aria-labelledby="dialog-title" onCancel={closeDialog}>
      <form onSubmit={submit}>
        <header>
          <h2 id="dialog-title">{props.title}</h2>
          <button type="button" class="quiet" aria-label="Close the dialog" onClick={closeDialog}>
            <Icon name="close" />
          </button>
        </header>
        <div class="content">{props.children}</div>
        <footer>{props.buttons}</footer>
      </form>
    </dialog>
  );
}

export const Dismiss = ({ children = "Cancel" }: { children?: string }) => (
  <button type="button" onClick={closeDialog}>
    {children}
  </button>
);
