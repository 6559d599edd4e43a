// The search field, and the switches for live updates and the theme.
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { address, go, link } from "../core/address";
import { paused } from "../core/live";
import { useProcess } from "../core/process";
import { logOut } from "../core/session";
import { useShared } from "../core/shared";
import { theme } from "../core/theme";
import { Icon } from "./icons";

function Search() {
  const { page, params } = useShared(address);
  const field = useRef<HTMLInputElement>(null);
  const asked = page === "timeline" ? (params.q ?? "") : "";
  useLayoutEffect(() => {
    if (field.current) field.current.value = asked;
  }, [asked]);
  useLayoutEffect(() => {
    const focus = (event: KeyboardEvent) => {
      const typing = event.target instanceof Element && event.target.closest("input:not([type=checkbox]), dialog");
      if (event.key !== "/" || event.metaKey || (event.ctrlKey && !event.altKey) || typing) return;
      event.preventDefault();
      field.current?.focus();
      field.current?.select();
    };
    addEventListener("keydown", focus);
    return () => removeEventListener("keydown", focus);
  }, []);
  const submit = (event: Event) => {
    event.preventDefault();
    go(link("timeline", { q: field.current?.value.trim() }));
  };
  const label = "Find a message by key, event id or trace id";
  return (
    <search>
      <form onSubmit={submit}>
        <Icon name="search" />
        <input ref={field} type="search" aria-label={label} placeholder={label} spellcheck={false} autocomplete="off" />
        <kbd>/</kbd>
      </form>
    </search>
  );
}

function ThemeSwitch() {
  const chosen = useShared(theme);
  const name = chosen === "light" || chosen === "dark" ? chosen : "system";
  const next = { system: "light", light: "dark", dark: "" }[name];
  const label = `Theme: ${name}`;
  return (
    <button type="button" class="quiet" aria-label={label} title={label} onClick={() => theme.set(next)}>
      <Icon name={name} />
    </button>
  );
}

export function TopBar({ gone }: { gone: boolean }) {
  const { info } = useProcess();
  const isPaused = useShared(paused);
  useEffect(() => () => paused.set(false), []);
  return (
    <header class="top">
      <Search />
      {!info.mayWrite && (
        <span class="badge warn" title="This token only reads. Log in with drom.management.token to act.">
          Read only
        </span>
      )}
      <button
        type="button"
        class={`quiet live ${gone ? "bad" : isPaused ? "warn" : "good"}`}
        aria-label={isPaused ? "Resume live updates" : "Pause live updates"}
        onClick={() => paused.set(!isPaused)}
      >
        <span>{gone ? "Offline" : isPaused ? "Paused" : "Live"}</span>
        <Icon name={isPaused ? "play" : "pause"} />
      </button>
      <ThemeSwitch />
      <button type="button" class="quiet" aria-label="Log out" title="Log out" onClick={() => logOut("asked")}>
        <Icon name="leave" />
      </button>
    </header>
  );
}
