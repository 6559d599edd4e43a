// A message as it is stored. Its content is only ever text.
import type { StoredMessage } from "../api_types";
import { plural } from "../core/format";

export function Message({ title, message }: { title: string; message: StoredMessage }) {
  const headers = Object.entries(message.headers);
  return (
    <figure class="message">
      <figcaption>
        <b>{title}</b> {plural(message.bytes, "byte")}
        {message.encoding === "base64" && ", shown as base64"}
        {message.cut && ", of which this is the beginning"}
      </figcaption>
      {message.body ? <pre>{message.body}</pre> : <p class="faint">The body is empty.</p>}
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
