// What a page says beside its data, or in its place.
import type { ComponentChildren } from "preact";
import type { Failure } from "../core/api";
import { capital } from "../core/format";
import type { Live } from "../core/live";
import { Icon } from "./icons";

export function Notice({ tone, children }: { tone: "good" | "info" | "warn" | "bad"; children: ComponentChildren }) {
  return (
    <div class={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
      <Icon name={tone} />
      <div>{children}</div>
    </div>
  );
}

export const Notes = ({ tone, texts }: { tone: "info" | "warn"; texts: string[] }) => (
  <>
    {texts.filter(Boolean).map((text) => (
      <Notice key={text} tone={tone}>
        <Prose text={text} />
      </Notice>
    ))}
  </>
);

/** A sentence of the process, in which backquotes mark code. */
export const Prose = ({ text }: { text: string }) => (
  <>
    {capital(text)
      .split(/`([^`]+)`/)
      .map((part, index) => (index % 2 ? <code key={index}>{part}</code> : part))}
  </>
);

export function Problem({ failure }: { failure?: Failure }) {
  if (!failure) return null;
  return (
    <Notice tone="bad">
      <Prose text={failure.message} /> <span class="faint">{failure.code}</span>
      <p class="faint">
        <Prose text={failure.hint} />
      </p>
    </Notice>
  );
}

/** Says why there is nothing, and which setting fills it. */
export function Empty(props: { title: string; setting?: string; children?: ComponentChildren }) {
  return (
    <div class="empty">
      <b>{props.title}</b>
      {props.children && <p>{props.children}</p>}
      {props.setting && <code>{props.setting}</code>}
    </div>
  );
}

export const NoEngine = () => (
  <Empty title="Routes need a running engine" setting="drom run --console FILE">
    This console only reads a database. Start the routes with their own console:
  </Empty>
);

/** The shell tells of a process that is gone, so old data stays without a further notice. */
export function Loaded<T>({ live, children }: { live: Live<T>; children: (data: T) => ComponentChildren }) {
  return (
    <>
      <Problem failure={live.data && live.failure?.status === 0 ? undefined : live.failure} />
      {live.data ? children(live.data) : !live.failure && <p class="loading">Loading…</p>}
    </>
  );
}
