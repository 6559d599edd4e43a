// The field of the form in which a customer chooses its events: from the catalogue, or by patterns.
import { useState } from "preact/hooks";
import type { EventType } from "./api";

export const typesOf = (form: FormData) =>
  form
    .getAll("eventTypes")
    .flatMap((text) => String(text).split(/[\s,]+/))
    .filter(Boolean);

function Offer({ type, chosen, hidden }: { type: EventType; chosen: boolean; hidden: boolean }) {
  return (
    <li hidden={hidden}>
      <label class="check">
        <input type="checkbox" name="eventTypes" value={type.name} defaultChecked={chosen} /> <b>{type.name}</b>
      </label>
      <p class="faint">{type.description}</p>
      {type.example !== null && (
        <details>
          <summary>Example</summary>
          <pre>{JSON.stringify(type.example, null, 2)}</pre>
        </details>
      )}
    </li>
  );
}

export function EventTypes({ catalogue, chosen }: { catalogue: EventType[]; chosen: string[] }) {
  const [filter, setFilter] = useState("");
  const others = chosen.filter((name) => !catalogue.some((type) => type.name === name));
  const fits = (type: EventType) => `${type.name} ${type.description}`.toLowerCase().includes(filter.toLowerCase());
  return (
    <>
      {catalogue.length > 0 && (
        <fieldset>
          <legend>Events (if you choose none, it gets all)</legend>
          {catalogue.length > 8 && (
            <input
              type="search"
              aria-label="Find an event type"
              placeholder="Find an event type"
              onInput={(event) => setFilter(event.currentTarget.value)}
            />
          )}
          <ul class="offers">
            {catalogue.map((type) => (
              <Offer key={type.name} type={type} chosen={chosen.includes(type.name)} hidden={!fits(type)} />
            ))}
          </ul>
        </fieldset>
      )}
      <label>
        {catalogue.length > 0
          ? "Further event types (* stands for any text)"
          : "Event types (* stands for any text; empty means all)"}
        <input
          name="eventTypes"
          placeholder={catalogue.length > 0 ? "" : "order.*, invoice.paid"}
          defaultValue={others.join(", ")}
        />
      </label>
    </>
  );
}
