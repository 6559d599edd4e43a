// One endpoint: its state, what can be done with it, and its log.
import { useState } from "preact/hooks";
import { type Attempt, call, type Endpoint, messageOf, pathOf, type Secret, timeOf, useRead } from "./api";
import { AttemptDialog, Attempts } from "./attempts";
import { EndpointForm } from "./endpoint_form";
import { Dialog, Failure, State } from "./parts";

function SecretDialog({ path, onClose }: { path: string; onClose: () => void }) {
  const { data, failure, reload } = useRead<Secret>(`${path}/secret`);
  const replace = () => call("POST", `${path}/secret`).then(reload);
  return (
    <Dialog title="Signing secret" onClose={onClose} action={["Replace it", replace]}>
      <Failure text={failure} />
      <pre>{data?.secret}</pre>
      <p>
        A library for Standard Webhooks verifies each request with it.{" "}
        {data?.oldSecretUntil
          ? `The secret before it works until ${timeOf(data.oldSecretUntil)}.`
          : "If you replace it, it still works for 24 hours."}
      </p>
    </Dialog>
  );
}

export function EndpointPage({ id, onBack }: { id: string; onBack: () => void }) {
  const path = pathOf({ id });
  const { data, failure, reload } = useRead<Endpoint>(path);
  /** A dialog, or the id of an attempt. */
  const [open, setOpen] = useState<"change" | "secret" | "recover" | "delete" | number>();
  const [news, setNews] = useState("");
  const close = (text = "") => {
    setOpen(undefined);
    if (text) setNews(text);
    reload();
  };
  const tell = (error: unknown) => setNews(messageOf(error));
  const test = () => {
    setNews("Sending a test event…");
    call<Attempt>("POST", `${path}/test`).then((attempt) => {
      setNews("");
      setOpen(attempt.id);
    }, tell);
  };
  const recover = async (form: FormData) => {
    const since = new Date(String(form.get("since"))).toISOString();
    const { queued } = await call<{ queued: number }>("POST", `${path}/recover`, { since });
    close(`${queued} ${queued === 1 ? "event" : "events"} will be sent again.`);
  };
  const active = data?.state === "active";
  const buttons = [
    ["Send a test", test],
    [active ? "Pause" : "Resume", () => call("POST", `${path}/${active ? "pause" : "resume"}`).then(reload, tell)],
    ["Change", () => setOpen("change")],
    ["Secret", () => setOpen("secret")],
    ["Send failed again", () => setOpen("recover")],
    ["Delete", () => setOpen("delete")],
  ] as const;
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
            {data.failingSince && ` · Failing since ${timeOf(data.failingSince)}`}
          </p>
          <Failure text={data.error} />
          <div class="row">
            {buttons.map(([label, act]) => (
              <button key={label} type="button" onClick={act}>
                {label}
              </button>
            ))}
          </div>
          <p role="status">{news}</p>
        </section>
      )}
      {data && <Attempts path={path} onOpen={setOpen} />}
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
