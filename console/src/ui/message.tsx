// A message as it is stored. Its content is only ever text.
import { useMemo, useState } from "preact/hooks";
import type { StoredMessage } from "../api_types";
import { formatted } from "../core/body_text";
import { plural } from "../core/format";

/** A long body is cut into parts, if possible after a line. The browser lays out only those in sight. */
const PART = /.{1,4000}(?:\n|$)|.{1,4000}/gsu;

export function Message({ title, message }: { title: string; message: StoredMessage }) {
  const headers = Object.entries(message.headers);
  const [asStored, setAsStored] = useState(false);
  const indented = useMemo(() => formatted(message.body), [message.body]);
  const text = asStored ? message.body : indented;
  const parts = useMemo(() => text.match(PART)?.map((part, index) => <span key={index}>{part}</span>), [text]);
  return (
    <figure class="message">
      <figcaption>
        <b>{title}</b> {plural(message.bytes, "byte")}
        {message.encoding === "base64" && ", shown as base64"}
        {message.cut && ", of which this is the beginning"}
        {indented !== message.body && (
          <button type="button" class="quiet small" onClick={() => setAsStored(!asStored)}>
            {asStored ? "Show formatted" : "Show as stored"}
          </button>
        )}
      </figcaption>
      {parts ? <pre>{parts}</pre> : <p class="faint">The body is empty.</p>}
      {headers.length > 0 && (
        <details>
          <summary>{plural(headers.length, "header")}</summary>
          <dl>
            {headers.map(([name, value]) => (
              <div key={name}>
                <dt>{name}</dt>
                <dd>{value}</dd>
              </div>
            ))}
          </dl>
        </details>
      )}
    </figure>
  );
}
