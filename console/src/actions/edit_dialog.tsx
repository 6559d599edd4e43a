// Edits one stored message as text, and retries it.
import { useEffect, useMemo, useState } from "preact/hooks";
import type { Item, StoredMessage } from "../api_types";
import { asFailure, Failure, get, post } from "../core/api";
import { formatted } from "../core/body_text";
import { Dialog, Dismiss, openDialog } from "../ui/dialog";
import { Icon } from "../ui/icons";
import { Notice, Problem } from "../ui/notices";
import { edited, fromStored, toStored } from "./exact_text";
import { JsonWarning } from "./json_warning";
import { isActive, Outcome, useJob } from "./progress";
import { useSending, useSignature } from "./signature";

type Header = [name: string, value: string];

function Headers({ headers, onChange }: { headers: Header[]; onChange: (headers: Header[]) => void }) {
  return (
    <details>
      <summary>Headers ({headers.length})</summary>
      {headers.map(([name, value], index) => (
        <div key={index} class="header-row">
          <input
            aria-label={`Name of header ${index + 1}`}
            value={name}
            onInput={(event) => onChange(headers.with(index, [event.currentTarget.value, value]))}
          />
          <input
            aria-label={`Value of header ${name || index + 1}`}
            value={value}
            onInput={(event) => onChange(headers.with(index, [name, event.currentTarget.value]))}
          />
          <button
            type="button"
            class="quiet"
            aria-label={`Remove header ${name || index + 1}`}
            onClick={() => onChange(headers.toSpliced(index, 1))}
          >
            <Icon name="close" />
          </button>
        </div>
      ))}
      <button type="button" class="small" onClick={() => onChange([...headers, ["", ""]])}>
        Add a header
      </button>
    </details>
  );
}

function Editor({ item, message }: { item: Item; message: StoredMessage }) {
  const [body, setBody] = useState(() => fromStored(message.body));
  const indented = useMemo(() => formatted(body.shown), [body]);
  const [headers, setHeaders] = useState<Header[]>();
  const { job, setJob, lost } = useJob();
  const { signed, fields } = useSignature();
  const { busy, failure, send } = useSending();
  const submit = () =>
    send(async () => {
      const named = headers?.filter(([name, value]) => name || value);
      if (named && new Set(["", ...named.map(([name]) => name)]).size <= named.length)
        throw new Failure(400, "Each header needs a name of its own.");
      const replacement = {
        body: toStored(body),
        encoding: message.encoding,
        headers: named && Object.fromEntries(named),
      };
      setJob(await post("jobs", { store: item.store, action: "edit", ids: [item.id], replacement, ...signed }));
    });
  // An edit that was refused stays in its field.
  const taken = job && (isActive(job) || job.changed > 0);
  const buttons = taken ? (
    <Dismiss>Close</Dismiss>
  ) : (
    <>
      <Dismiss />
      <button type="submit" class="primary" disabled={busy}>
        Save and retry
      </button>
    </>
  );
  return (
    <Dialog title={`Edit and retry ${item.key || item.id}`} wide={!taken} buttons={buttons} onSubmit={submit}>
      {!taken && (
        <>
          {item.error && <Notice tone="warn">{item.error}</Notice>}
          <label for="edited-body">{message.encoding === "base64" ? "Body, as base64" : "Body"}</label>
          <textarea
            id="edited-body"
            rows={10}
            spellcheck={false}
            value={body.shown}
            onInput={({ currentTarget: { value } }) => setBody((old) => edited(old, value))}
          />
          <JsonWarning text={body.shown} before={message.body} />
          <p class="faint">
            {indented !== body.shown && (
              <button type="button" class="small" onClick={() => setBody(edited(body, indented))}>
                Format
              </button>
            )}{" "}
            The original is kept. A secret that you leave as <code>***</code> keeps its stored value.
          </p>
          <Headers headers={headers ?? Object.entries(message.headers)} onChange={setHeaders} />
          {fields}
        </>
      )}
      {job && <Outcome job={job} />}
      <Problem failure={failure ?? lost} />
    </Dialog>
  );
}

/** Reads the message once, so that no refresh replaces what is being typed. */
export function EditDialog({ item }: { item: Item }) {
  const [failure, setFailure] = useState<Failure>();
  useEffect(() => {
    let wanted = true;
    get("item", { store: item.store, id: item.id })
      .then((detail) => {
        const [message, second] = detail.messages;
        if (!message || second) throw new Failure(400, "Only an item with one message can be edited.");
        if (message.cut) throw new Failure(400, "This message is too large to be edited here.");
        if (wanted) openDialog(<Editor item={detail.item} message={message} />);
      })
      .catch((error) => setFailure(asFailure(error)));
    return () => {
      wanted = false;
    };
  }, [item]);
  return (
    <Dialog title={`Edit and retry ${item.key || item.id}`} buttons={<Dismiss />} onSubmit={() => undefined}>
      {failure ? <Problem failure={failure} /> : <p class="loading">Loading…</p>}
    </Dialog>
  );
}
