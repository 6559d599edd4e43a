// One endpoint: its state, what can be done with it, and its log.
import { useContext, useState } from "preact/hooks";
import {
  type Attempt,
  call,
  type Endpoint,
  messageOf,
  pathOf,
  type Secret,
  SessionContext,
  timeOf,
  useRead,
} from "./api";
import { AttemptDialog, Attempts } from "./attempts";
import { EndpointForm } from "./endpoint_form";
import { Dialog, Failure, State } from "./parts";

function SecretDialog({ path, onClose }: { path: string; onClose: () => void }) {
  const { data, failure, reload } = useRead<Secret>(`${path}/secret`);
  const ends = data?.oldSecretsUntil.map(timeOf) ?? [];
  const replace = () => call("POST", `${path}/secret`).then(reload);
  return (
    <Dialog title="Signing secret" onClose={onClose} action={["Replace it", replace]}>
      <Failure text={failure} />
      <pre>{data?.secret}</pre>
      <p>
        A library for Standard Webhooks verifies each request with it.{" "}
        {ends.length === 0 && "If you replace it, it still works for 24 hours."}
        {ends.length === 1 && `The secret before it works until ${ends[0]}.`}
        {ends.length > 1 && `The ${ends.length} secrets before it work until ${ends.join("; ")}.`}
      </p>
    </Dialog>
  );
}

export function EndpointPage({ id, onBack }: { id: string; onBack: () => void }) {
  const path = pathOf({ id });
  const { data, failure, reload } = useRead<Endpoint>(path);
  /** A dialog, or the id of an attempt. */
  const [open, setOpen] = useState<"test" | "change" | "secret" | "recover" | "delete" | number>();
  const [news, setNews] = useState("");
  const close = (text = "") => {
    setOpen(undefined);
    if (text) setNews(text);
    reload();
  };
  const tell = (error: unknown) => setNews(messageOf(error));
  const examples = useContext(SessionContext).catalogue.filter((type) => type.example !== null);
  const test = (form?: FormData) => {
    setNews("Sending a test event…");
    return call<Attempt>("POST", `${path}/test`, { eventType: form?.get("eventType") || null }).then((attempt) => {
      setNews("");
      setOpen(attempt.id);
    });
  };
  const recover = async (form: FormData) => {
    const since = new Date(String(form.get("since"))).toISOString();
    const { queued } = await call<{ queued: number }>("POST", `${path}/recover`, { since });
    close(`${queued} ${queued === 1 ? "event" : "events"} will be sent again.`);
  };
  const active = data?.state === "active";
  const buttons = [
    ["Send a test", () => (examples.length > 0 ? setOpen("test") : test().catch(tell))],
    [active ? "Pause" : "Resume", () => call("POST", `${path}/${active ? "pause" : "resume"}`).then(reload, tell)],
    ["Change", () => setOpen("change")],
    ["Secret", () => setOpen("secret")],
    ["Send failed again", () => setOpen("recover")],
    ["Delete", () => setOpen("delete")],
  ] as const;
  const barred = !data?.locked ? [] : ["Pause", "Resume", "Delete", !active && "Send a test"];
  return (
    <>
      <button type="button" class="quiet" onClick={onBack}>
        ← All endpoints
      </button>
      <Failure text={failure} />
      {data && (
        <section class="stack" aria-label="Endpoint">
          <header class="row">
            <h1>{data.url}</h1>
            <State endpoint={data} />
          </header>
          {data.description && <p>{data.description}</p>}
          <p class="faint">
            Events: {data.eventTypes.join(", ") || "all"} · Waiting: {data.waiting}
            {data.rateLimit > 0 && ` · At most ${data.rateLimit} a second`}
            {data.failingSince && ` · Failing since ${timeOf(data.failingSince)}`}
          </p>
          {data.locked && <p>The sender has locked this endpoint. Ask them to change its state or its rate limit.</p>}
          <Failure text={data.error} />
          <div class="row">
            {buttons.map(([label, act]) => (
              <button key={label} type="button" disabled={barred.includes(label)} onClick={act}>
                {label}
              </button>
            ))}
          </div>
          <p role="status">{news}</p>
        </section>
      )}
      {data && <Attempts path={path} onOpen={setOpen} />}
      {open === "test" && (
        <Dialog title="Send a test" onClose={() => close()} action={["Send", test]}>
          <label>
            Event
            <select name="eventType">
              <option value="">endpoint.test</option>
              {examples.map(({ name }) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          </label>
        </Dialog>
      )}
      {open === "change" && <EndpointForm endpoint={data} onSaved={() => close()} onClose={() => close()} />}
      {open === "secret" && <SecretDialog path={path} onClose={() => close()} />}
      {open === "recover" && (
        <Dialog title="Send failed events again" onClose={() => close()} action={["Send again", recover]}>
          <label>
            All that were given up since
            <input name="since" type="datetime-local" required />
          </label>
        </Dialog>
      )}
      {open === "delete" && (
        <Dialog
          title="Delete the endpoint"
          onClose={() => close()}
          action={["Delete", () => call("DELETE", path).then(onBack)]}
        >
          <p>The events that wait for it are deleted too.</p>
        </Dialog>
      )}
      {typeof open === "number" && <AttemptDialog path={path} id={open} onClose={close} />}
    </>
  );
}
