// The page on which a customer manages its webhook endpoints. It is no part of the operator's console.
import { render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { call, type Endpoint, type EventType, NO_SESSION, type Session, SessionContext, useRead } from "./api";
import { EndpointForm } from "./endpoint_form";
import { EndpointPage } from "./endpoint_page";
import { Failure, State } from "./parts";

function Endpoints({ onOpen }: { onOpen: (id: string) => void }) {
  const { data, failure } = useRead<Endpoint[]>("/endpoints");
  const [adding, setAdding] = useState(false);
  return (
    <section class="stack" aria-label="Endpoints">
      <header class="row">
        <h1>Webhooks</h1>
        {data && (
          <button type="button" class="primary" onClick={() => setAdding(true)}>
            Add an endpoint
          </button>
        )}
      </header>
      <Failure text={failure} />
      {data?.length === 0 && <p class="faint">Add a URL, and it gets a signed request for each of your events.</p>}
      <ul>
        {data?.map((one) => (
          <li key={one.id}>
            <button type="button" class="entry" onClick={() => onOpen(one.id)}>
              <span>
                <b>{one.url}</b>
                <small>{one.description}</small>
              </span>
              <span class="faint">{one.eventTypes.join(", ") || "all events"}</span>
              <State endpoint={one} />
            </button>
          </li>
        ))}
      </ul>
      {adding && <EndpointForm onSaved={({ id }) => onOpen(id)} onClose={() => setAdding(false)} />}
    </section>
  );
}

function Portal() {
  const [id, setId] = useState("");
  const [session, setSession] = useState(NO_SESSION);
  useEffect(() => {
    // The list of endpoints shows a failure.
    Promise.all([call<Session>("GET", "/session"), call<EventType[]>("GET", "/event-types")]).then(
      ([read, catalogue]) => setSession({ ...read, catalogue }),
      () => {},
    );
  }, []);
  return (
    <SessionContext.Provider value={session}>
      <main>
        {/^https?:\/\//.test(session.returnUrl) && <a href={session.returnUrl}>← Back to the application</a>}
        {id ? <EndpointPage id={id} onBack={() => setId("")} /> : <Endpoints onOpen={setId} />}
      </main>
    </SessionContext.Provider>
  );
}

addEventListener("hashchange", () => location.reload());
render(<Portal />, document.body);
