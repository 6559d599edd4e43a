// Adds an endpoint, or changes one.
import { useContext } from "preact/hooks";
import { call, type Endpoint, pathOf, SessionContext } from "./api";
import { EventTypes, typesOf } from "./event_types";
import { LoginFields, loginOf } from "./login_fields";
import { Dialog } from "./parts";

function fieldsOf(form: FormData) {
  const text = (name: string) => String(form.get(name)).trim();
  const header = (line: string) => {
    const colon = line.indexOf(":");
    if (colon < 1) throw new Error("Write each header as Name: value.");
    return [line.slice(0, colon).trim(), line.slice(colon + 1).trim()];
  };
  return {
    url: text("url"),
    description: text("description"),
    eventTypes: typesOf(form),
    login: loginOf(form),
    headers: Object.fromEntries(
      text("headers")
        .split(/\s*\n\s*/)
        .filter(Boolean)
        .map(header),
    ),
    rateLimit: Number(text("rateLimit")),
  };
}

export function EndpointForm(props: { endpoint?: Endpoint; onSaved: (saved: Endpoint) => void; onClose: () => void }) {
  const { endpoint } = props;
  const { catalogue } = useContext(SessionContext);
  const save = async (form: FormData) =>
    props.onSaved(await call(endpoint ? "PATCH" : "POST", endpoint ? pathOf(endpoint) : "/endpoints", fieldsOf(form)));
  const headers = Object.entries(endpoint?.headers ?? {}).map((header) => header.join(": "));
  return (
    <Dialog
      title={endpoint ? "Change the endpoint" : "Add an endpoint"}
      onClose={props.onClose}
      action={["Save", save]}
    >
      <label>
        URL
        <input name="url" required placeholder="https://example.com/webhooks" defaultValue={endpoint?.url} />
      </label>
      <label>
        Description
        <input name="description" defaultValue={endpoint?.description} />
      </label>
      <EventTypes catalogue={catalogue} chosen={endpoint?.eventTypes ?? []} />
      <LoginFields login={endpoint?.login ?? {}} />
      <label>
        Further headers, one in each line
        <textarea name="headers" rows={2} placeholder="Name: value" defaultValue={headers.join("\n")} />
      </label>
      <label>
        Most requests a second ({endpoint?.locked ? "set by the sender" : "empty means no limit"})
        <input
          name="rateLimit"
          type="number"
          min={0}
          readOnly={endpoint?.locked}
          defaultValue={endpoint?.rateLimit || ""}
        />
      </label>
    </Dialog>
  );
}
