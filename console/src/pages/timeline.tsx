// What happened to one message: where it is now, what the stores hold of it, and its history.
import { useEffect, useState } from "preact/hooks";
import { ItemActions } from "../actions/buttons";
import type { Detail, Timeline } from "../api_types";
import { link, type Params, rangeOf } from "../core/address";
import { capital, plural, titleOf } from "../core/format";
import { useLive } from "../core/live";
import { useProcess } from "../core/process";
import { FailuresOnly, Filters } from "../ui/filters";
import { Icon } from "../ui/icons";
import { Events, itemLink, SagaSteps, State, Waiting } from "../ui/item_parts";
import { Moments } from "../ui/moments";
import { Empty, Loaded, Prose } from "../ui/notices";
import { Card, Heading, When } from "../ui/parts";

function Stored({ detail, failures }: { detail: Detail; failures: boolean }) {
  const { item, events } = detail;
  const store = useProcess().stores.data?.stores.find(({ id }) => id === item.store);
  return (
    <li class="stored">
      <div class="row">
        <a href={itemLink(item.store, item.id)}>{store ? capital(titleOf(store)) : item.store}</a>
        <State item={item} />
        <span class="faint">
          {item.type && `${item.type} · `}
          {item.attempts > 0 && `${plural(item.attempts, "attempt")} · `}
          <When time={item.created} />
        </span>
        {store && <ItemActions store={store} item={item} />}
      </div>
      <SagaSteps detail={detail} />
      <Waiting item={item} />
      {item.error && <p class="error">{item.error}</p>}
      {events.length > 0 && (
        <details>
          <summary>{plural(events.length + detail.eventsBefore, "event")}</summary>
          <Events detail={detail} failures={failures} />
        </details>
      )}
    </li>
  );
}

/** Only what the stores hold can say that a message is stuck. */
function Summary({ timeline: { summary, stored } }: { timeline: Timeline }) {
  const has = (...phases: string[]) => stored.some(({ item }) => phases.includes(item.phase));
  const failing = stored.some(({ item }) => item.error && item.phase !== "done");
  const tone = has("dead", "parked") ? "bad" : failing || has("retrying") ? "warn" : "info";
  return (
    <div class={`summary ${tone}`} role="status">
      <Icon name={tone} />
      <p>
        <Prose text={summary} />
      </p>
    </div>
  );
}

function NoHistory({ params }: { params: Params }) {
  const { history, running } = useProcess().info;
  if (params.failures || params.from || params.to) return <Empty title="Nothing recorded matches these filters" />;
  if (history.on)
    return (
      <Empty title="Nothing is recorded under this name">
        An event id or a trace id must match exactly. Old records are removed by age and size.
      </Empty>
    );
  return (
    <Empty title={running ? "History is off" : "The database has no history of it"} setting={history.setting}>
      To see each route, step and attempt of a message, start the engine with:
    </Empty>
  );
}

export function TimelinePage({ params }: { params: Params }) {
  const { q = "" } = params;
  const failures = !!params.failures;
  const live = useLive("timeline", { search: q, ...rangeOf(params), failures }, { off: !q });
  const { history } = useProcess().info;
  const [asked, setRanged] = useState(false);
  const ranged = asked || params.from || params.to;
  const timeline = live.data;
  const [only, another] = timeline?.similar ?? [];
  useEffect(() => {
    if (only && !another) location.replace(link("timeline", { q: only }));
  }, [only, another]);
  if (!q)
    return (
      <>
        <Heading title="Timeline" />
        <Empty title="Which message?">
          Press <kbd>/</kbd> and enter a business key, an event id or a trace id.
        </Empty>
      </>
    );
  const saidBelow = (note: string) => !history.on && !timeline?.moments.length && note.includes(history.setting);
  return (
    <>
      <Heading title={q} />
      {timeline && <Summary timeline={timeline} />}
      {!!timeline?.similar?.length && (
        <Card title="Similar keys" of="database">
          <div class="content">
            <p class="row">
              {timeline.similar.map((key) => (
                <a key={key} class="button" href={link("timeline", { q: key })}>
                  {key}
                </a>
              ))}
            </p>
          </div>
        </Card>
      )}
      {timeline?.notes
        .filter((note) => !saidBelow(note))
        .map((note) => (
          <p key={note} class="note">
            <Prose text={note} />
          </p>
        ))}
      {timeline && timeline.stored.length > 0 && (
        <Card title="Where it is stored" of="database">
          <ul>
            {timeline.stored.map((detail) => (
              <Stored key={itemLink(detail.item.store, detail.item.id)} detail={detail} failures={failures} />
            ))}
          </ul>
        </Card>
      )}
      <Card
        title="History"
        of="database"
        tools={
          <>
            {!ranged && (
              <button type="button" class="quiet small" onClick={() => setRanged(true)}>
                Time range
              </button>
            )}
            <FailuresOnly params={params} />
          </>
        }
      >
        {ranged && <Filters names={["from", "to"]} params={params} />}
        <Loaded live={live}>
          {({ moments, capped }) => (
            <>
              {capped && <p class="aside">These are the latest 1,000 records. A time range shows earlier ones.</p>}
              {moments.length ? <Moments moments={moments} /> : <NoHistory params={params} />}
            </>
          )}
        </Loaded>
      </Card>
    </>
  );
}
