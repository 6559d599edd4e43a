// The log of one endpoint.
import { useContext, useState } from "preact/hooks";
import { type Attempt, call, SessionContext, timeOf, useRead } from "./api";
import { Dialog, Failure } from "./parts";

const PAGE = 50;
const OUTCOMES = {
  delivered: ["good", "delivered"],
  retrying: ["warn", "failed, with retry"],
  failed: ["bad", "given up"],
  resent: ["plain", "sent again"],
  test_failed: ["bad", "test failed"],
} as const;

const Outcome = ({ outcome }: Attempt) => <span class={`badge ${OUTCOMES[outcome][0]}`}>{OUTCOMES[outcome][1]}</span>;

export function AttemptDialog(props: { path: string; id: number; onClose: (news?: string) => void }) {
  const path = `${props.path}/attempts/${props.id}`;
  const { data, failure } = useRead<Attempt>(path);
  const { idHeader, typeHeader } = useContext(SessionContext);
  const resend = () => call("POST", `${path}/resend`).then(() => props.onClose("The event will be sent again."));
  return (
    <Dialog title="Delivery attempt" onClose={() => props.onClose()} action={["Send again", resend]}>
      <Failure text={failure} />
      {data && (
        <>
          <p>
            <Outcome {...data} /> Attempt {data.attempt} at {timeOf(data.time)}, {data.durationMs} ms
          </p>
          <Failure text={data.error} />
          <h3>Request</h3>
          <pre>
            {data.url && `POST ${data.url}\n`}
            {`${idHeader}: ${data.eventId}\n${typeHeader}: ${data.eventType}\nContent-Type: ${data.request?.contentType}\n\n`}
            {data.request?.body}
          </pre>
          <h3>Answer</h3>
          <pre>{data.status ? `${data.status}\n\n${data.answer}`.trim() : "There was none."}</pre>
        </>
      )}
    </Dialog>
  );
}

export function Attempts({ path, onOpen }: { path: string; onOpen: (id: number) => void }) {
  const [failed, setFailed] = useState(false);
  const [before, setBefore] = useState(0);
  const [event, setEvent] = useState("");
  const search = event ? `&event=${encodeURIComponent(event)}` : "";
  const { data, failure } = useRead<Attempt[]>(
    `${path}/attempts?limit=${PAGE}${search}${failed ? "&outcome=failed" : ""}${before ? `&before=${before}` : ""}`,
  );
  const toggle = () => {
    setFailed(!failed);
    setBefore(0);
  };
  const find = (text: string) => {
    setEvent(text.trim());
    setBefore(0);
  };
  return (
    <section class="stack" aria-label="Deliveries">
      <header class="row">
        <h2>Deliveries</h2>
        <label class="check">
          <input type="checkbox" checked={failed} onChange={toggle} /> Only those given up
        </label>
      </header>
      <input
        type="search"
        aria-label="Search by event"
        placeholder="ID, type or key of an event"
        onChange={(change) => find(change.currentTarget.value)}
        onInput={(input) => input.currentTarget.value || find("")}
      />
      <Failure text={failure} />
      {data?.length === 0 && <p class="faint">There are none.</p>}
      <ul>
        {data?.map((one) => (
          <li key={one.id}>
            <button type="button" class="entry" onClick={() => onOpen(one.id)}>
              <span>
                <b>{one.eventType || "Event"}</b>
                <small>{one.eventId}</small>
              </span>
              <span class="faint">{one.status ?? one.error}</span>
              <Outcome {...one} />
              <span class="faint">{timeOf(one.time)}</span>
            </button>
          </li>
        ))}
      </ul>
      <nav class="row" aria-label="Pages of the list">
        {before > 0 && (
          <button type="button" onClick={() => setBefore(0)}>
            Newest
          </button>
        )}
        {data?.length === PAGE && (
          <button type="button" onClick={() => setBefore(data.at(-1)?.id ?? 0)}>
            Older
          </button>
        )}
      </nav>
    </section>
  );
}
