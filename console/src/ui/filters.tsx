// Fields whose values live in the URL.
import { useLayoutEffect, useRef } from "preact/hooks";
import { changed, go, type Params, rangeOf } from "../core/address";
import { local } from "../core/format";

const FIELDS = { text: "Id, key or event id", type: "Type", from: "From", to: "Before" };
type Name = keyof typeof FIELDS;

const isTime = (name: Name) => name === "from" || name === "to";

/** A new answer does not disturb typing: only a new URL sets the field. */
function Field({ name, params }: { name: Name; params: Params }) {
  const input = useRef<HTMLInputElement>(null);
  const time = isTime(name) ? rangeOf(params)[name] : undefined;
  const value = isTime(name) ? (time === undefined ? "" : local(time).slice(0, -4)) : (params[name] ?? "");
  useLayoutEffect(() => {
    if (input.current) input.current.value = value;
  }, [value]);
  const kind = isTime(name) ? ({ type: "datetime-local", step: 1 } as const) : { autocomplete: "off" };
  return (
    <label>
      {FIELDS[name]}
      <input ref={input} name={name} {...kind} />
    </label>
  );
}

export function Filters({ names, params }: { names: Name[]; params: Params }) {
  const form = useRef<HTMLFormElement>(null);
  const set = (value: (name: Name) => string | number) =>
    changed(Object.fromEntries(names.map((name) => [name, value(name)])));
  const submit = (event: Event) => {
    event.preventDefault();
    const entered = new FormData(form.current ?? undefined);
    go(
      set((name) => {
        const text = String(entered.get(name)).trim();
        return text && isTime(name) ? new Date(text).getTime() : text;
      }),
    );
  };
  return (
    <form ref={form} class="filters" onSubmit={submit}>
      {names.map((name) => (
        <Field key={name} name={name} params={params} />
      ))}
      <button type="submit">Filter</button>
      {names.some((name) => params[name]) && (
        <a class="button quiet" href={set(() => "")}>
          Clear
        </a>
      )}
    </form>
  );
}

export const FailuresOnly = ({ params }: { params: Params }) => (
  <label class="check">
    <input type="checkbox" checked={!!params.failures} onChange={() => go(changed({ failures: !params.failures }))} />
    Failures only
  </label>
);
