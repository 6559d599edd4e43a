// Sends a saga one of the signals that it can still take.
import { useState } from "preact/hooks";
import type { Item } from "../api_types";
import { post } from "../core/api";
import { Dialog, Dismiss } from "../ui/dialog";
import { Problem } from "../ui/notices";
import { JsonWarning } from "./json_warning";
import { isActive, Outcome, useJob } from "./progress";
import { useSending, useSignature } from "./signature";

export function SignalDialog({ item }: { item: Item }) {
  const [target, setTarget] = useState(item.signals.length === 1 ? item.signals[0] : "");
  const [body, setBody] = useState("");
  const { job, setJob, lost } = useJob();
  const { signed, fields } = useSignature();
  const { busy, failure, send } = useSending();
  const submit = () =>
    send(async () => {
      const replacement = body ? { body } : undefined;
      setJob(
        await post("jobs", { store: item.store, action: "signal", ids: [item.id], target, replacement, ...signed }),
      );
    });
  const taken = job && (isActive(job) || job.changed > 0);
  const buttons = taken ? (
    <Dismiss>Close</Dismiss>
  ) : (
    <>
      <Dismiss />
      <button type="submit" class="primary" disabled={busy}>
        Send the signal
      </button>
    </>
  );
  return (
    <Dialog title={`Signal ${item.key || item.id}`} buttons={buttons} onSubmit={submit}>
      {!taken && (
        <>
          <label>
            Event
            <select required value={target} onChange={(event) => setTarget(event.currentTarget.value)}>
              <option value="" disabled>
                Choose an event
              </option>
              {item.signals.map((name) => (
                <option key={name} value={name}>
                  {name}
                </option>
              ))}
            </select>
          </label>
          <label for="signal-body">Body</label>
          <textarea
            id="signal-body"
            rows={4}
            spellcheck={false}
            value={body}
            onInput={(event) => setBody(event.currentTarget.value)}
          />
          <JsonWarning text={body} />
          {fields}
        </>
      )}
      {job && <Outcome job={job} />}
      <Problem failure={failure ?? lost} />
    </Dialog>
  );
}
