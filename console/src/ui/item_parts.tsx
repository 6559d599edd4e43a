// What is said of a stored item wherever it appears.
import type { Detail, Item, ItemEvent } from "../api_types";
import { link } from "../core/address";
import { capital, clock, dateTime, number, relative } from "../core/format";
import { stepName } from "../core/names";
import { Icon } from "./icons";
import { Badge, Table, toneOf } from "./parts";

export const itemLink = (store: string, id: string) => link("item", { store, id });

/** A saga that was undone has ended, but not well. */
export const State = ({ item }: { item: Item }) => {
  const undone = item.phase === "done" && /compensated|cancel|discard|abandon/.test(item.state);
  return <Badge word={item.state || item.phase} tone={undone ? "plain" : toneOf(item.phase)} />;
};

/** The item counts the attempts that have ended. The number of the next one would be a second count. */
const withoutNumber = (text: string) =>
  text
    .replace(/^attempt \d+/, "the next attempt")
    .replace(/(?<=^its turn for )attempt \d+ of |(?<='), attempt \d+/, "");

export function Waiting({ item: { wait, store } }: { item: Item }) {
  if (!wait) return null;
  const text = withoutNumber(wait.text);
  return (
    <div class="wait">
      {" "}
      <Icon name="wait" />{" "}
      <div>
        <p title={text}>
          Waits for {text}
          {wait.item && (
            <>
              : <a href={itemLink(store, wait.item)}>{wait.item}</a>
            </>
          )}
        </p>
        <small class="clip">
          {wait.until !== null && (
            <time title={dateTime(wait.until)}>
              {capital(relative(wait.until))}
              {wait.target && " · "}
            </time>
          )}
          {wait.target && (
            <>
              Target <span class="mono">{wait.target}</span>
            </>
          )}
        </small>
      </div>
    </div>
  );
}

const TONES: Record<string, string> = {
  begun: "info",
  waits: "info",
  planned: "plain",
  left: "plain",
  compensated: "plain",
  rejected: "bad",
};

/** The branch that a step has taken, the signal that has counted, and each call that took several attempts. */
function facts(event: ItemEvent, { item, more }: Detail): string {
  // The item has the count for the step at which it stands.
  const counted = item.attempts > 0 && more.step?.split(", ").includes(event.step);
  const tries = (count: number, of: string): string => (count > 1 && !counted ? `${number(count)} attempts${of}` : "");
  return [
    event.decision,
    event.signal,
    tries(event.attempts, ""),
    tries(event.compensationAttempts, " to compensate"),
    tries(event.completionAttempts, " to complete"),
  ]
    .filter(Boolean)
    .join(", ");
}

/** The path of a saga: its steps in the order in which they began, each with its latest event. */
export function SagaSteps({ detail }: { detail: Detail }) {
  const own = detail.events.filter(({ step, what }) => step && what !== "signal");
  const latest = [...new Map(own.map((event) => [event.step, event])).values()].filter(
    ({ what }) => what !== "skipped",
  );
  const shown = latest.slice(-12);
  if (!shown.length) return null;
  return (
    <ol class="steps" aria-label="Steps">
      {(shown.length < latest.length || detail.eventsBefore > 0) && <li class="plain">…</li>}
      {shown.map((event) => (
        <li key={event.step} class={event.failed ? "bad" : (TONES[event.what] ?? "good")}>
          <b>{stepName(event.step)}</b>
          <small>{[event.what, facts(event, detail)].filter(Boolean).join(": ")}</small>
        </li>
      ))}
    </ol>
  );
}

export function Events({ detail, failures }: { detail: Detail; failures: boolean }) {
  const events = detail.events.filter(({ failed }) => failed || !failures);
  const hasSteps = events.some(({ step }) => step);
  return (
    <>
      {detail.eventsBefore > 0 && <p class="aside">{number(detail.eventsBefore)} earlier events are left out.</p>}
      {!events.length && <p class="aside">None of these events is a failure.</p>}
      {events.length > 0 && (
        <Table columns={["Time", ...(hasSteps ? ["Step"] : []), "Event", "Detail"]}>
          {events.map((event, index) => (
            <tr key={index}>
              <td class="tight faint">
                {event.at === null ? "–" : <time title={dateTime(event.at)}>{clock(event.at)}</time>}
              </td>
              {hasSteps && <td class="tight">{stepName(event.step)}</td>}
              <td class={event.failed ? "tight error" : "tight"}>{event.what}</td>
              <td class="text">
                {event.actor && <b>{event.actor} </b>}
                {[facts(event, detail), event.detail].filter(Boolean).join("; ")}
              </td>
            </tr>
          ))}
        </Table>
      )}
    </>
  );
}
