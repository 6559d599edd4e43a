// What is shown before a process has accepted a token.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { logIn, refused, splitToken } from "../core/session";
import { useShared } from "../core/shared";
import { Icon } from "../ui/icons";
import { Notice } from "../ui/notices";

export const Entrance = ({ children }: { children: ComponentChildren }) => (
  <main class="entrance">
    <div class="brand">
      <Icon name="camel" />
      <b>Dromedary</b>
    </div>
    {children}
  </main>
);

export function Login() {
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    document.title = "Log in · Dromedary";
    field.current?.focus();
  }, []);
  const submit = (event: Event) => {
    event.preventDefault();
    const entered = field.current?.value.trim() ?? "";
    logIn(splitToken(entered)[1] || entered);
  };
  return (
    <Entrance>
      <h1>You are not logged in</h1>
      {useShared(refused) && (
        <Notice tone="bad">
          The process does not accept that token. Unless one is set, it makes a new one at each start.
        </Notice>
      )}
      <form onSubmit={submit}>
        <label>
          Token or link
          <input ref={field} type="password" required autocomplete="off" />
        </label>
        <button type="submit" class="primary">
          Log in
        </button>
      </form>
      <p class="faint">
        On the machine of the process, <code>drom console</code> prints a link that logs you in. The setting{" "}
        <code>DROM_MANAGEMENT_TOKEN</code> fixes the token.
      </p>
    </Entrance>
  );
}
