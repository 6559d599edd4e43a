// The small parts of which pages are made.
import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { dateTime, relative } from "../core/format";
import { useProcess } from "../core/process";

export type Tone = "good" | "info" | "warn" | "bad" | "plain";

const TONES: Record<Tone, string[]> = {
  good: ["started", "done", "ok", "closed"],
  info: ["starting", "running", "due", "counting"],
  warn: ["retrying", "suspended", "stopping", "rolled back", "half open", "held closed"],
  bad: ["dead", "parked", "failed", "held open"],
  plain: [],
};

export const toneOf = (word: string) =>
  (Object.keys(TONES) as Tone[]).find((tone) => TONES[tone].includes(word)) ?? "plain";

export const Badge = ({ word, tone }: { word: string; tone?: Tone }) => (
  <span class={`badge ${tone ?? toneOf(word)}`}>{word}</span>
);

export function Heading(props: {
  title: string;
  above?: [title: string, href: string];
  beside?: ComponentChildren;
  below?: ComponentChildren;
  children?: ComponentChildren;
}) {
  const { name } = useProcess().info;
  useEffect(() => {
    document.title = `${props.title} · ${name} · Dromedary`;
  }, [props.title, name]);
  return (
    <header class="heading">
      <div>
        {props.above && <a href={props.above[1]}>{props.above[0]}</a>}
        <div class="row">
          <h1>{props.title}</h1>
          {props.beside}
        </div>
        {props.below && <p>{props.below}</p>}
      </div>
      <div class="row">{props.children}</div>
    </header>
  );
}

const SCOPES = {
  process: ["this process", "Known to this process alone, since its start"],
  database: ["database", "Read from the database: the same for all processes that share it"],
};

export const Scope = ({ of }: { of: keyof typeof SCOPES }) => (
  <span class="scope" title={SCOPES[of][1]}>
    {SCOPES[of][0]}
  </span>
);

/** `of` says where its figures come from; with `each`, each row does. */
export function Card(props: {
  title: string;
  of: keyof typeof SCOPES | "each";
  tools?: ComponentChildren;
  children: ComponentChildren;
}) {
  return (
    <section class="card" aria-label={props.title}>
      <header>
        <h2>{props.title}</h2>
        {props.of !== "each" && <Scope of={props.of} />}
        <div class="row">{props.tools}</div>
      </header>
      {props.children}
    </section>
  );
}

/** A column whose title begins with `>` holds figures. */
export function Table({
  columns,
  kind,
  children,
}: {
  columns: ComponentChildren[];
  kind?: string;
  children: ComponentChildren;
}) {
  return (
    <div class="scroll">
      <table class={kind}>
        <thead>
          <tr>
            {columns.map((title, index) => {
              const figures = typeof title === "string" && title.startsWith(">");
              return (
                <th key={index} scope="col" class={figures ? "figure" : ""}>
                  {figures ? title.slice(1) : title || <span class="unseen">Actions</span>}
                </th>
              );
            })}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

/** Leaves out the facts that have no value. */
export const Facts = ({ facts }: { facts: [string, ComponentChildren][] }) => (
  <dl class="facts">
    {facts
      .filter(([, value]) => value)
      .map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
  </dl>
);

export const When = ({ time }: { time: number | null }) =>
  time === null ? <span class="faint">–</span> : <time title={dateTime(time)}>{relative(time)}</time>;

/** A button that changes something, and so is off for a token that only reads. */
export function Act(props: { onClick: () => void; kind?: string; label?: string; children: ComponentChildren }) {
  const { mayWrite } = useProcess().info;
  return (
    <button
      type="button"
      class={props.kind}
      aria-label={props.label}
      disabled={!mayWrite}
      title={mayWrite ? undefined : "This token only reads"}
      onClick={props.onClick}
    >
      {props.children}
    </button>
  );
}
