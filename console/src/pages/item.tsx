// One stored item: its state, messages and events.
import { ItemActions } from "../actions/buttons";
import type { Detail } from "../api_types";
import { link, type Params } from "../core/address";
import { capital, dateTime, titleOf } from "../core/format";
import { useLive } from "../core/live";
import { stepName } from "../core/names";
import { useProcess } from "../core/process";
import { FailuresOnly } from "../ui/filters";
import { Events, SagaSteps, State, Waiting } from "../ui/item_parts";
import { Message } from "../ui/message";
import { Empty, Loaded } from "../ui/notices";
import { Card, Facts, Heading } from "../ui/parts";

const toTimeline = (q: string) =>
  q && (
    <a class="mono" href={link("timeline", { q })}>
      {q}
    </a>
  );

function Body({ detail, params }: { detail: Detail; params: Params }) {
  const { item, messages, originals } = detail;
  const { definition: _hash, step = "", ...more } = detail.more;
  return (
    <>
      <Card title="State" of="database">
        <div class="content">
          <SagaSteps detail={detail} />
          <Waiting item={item} />
          {item.error && <p class="error">{item.error}</p>}
          <Facts
            facts={[
              [
                "Id",
                <span key="id" class="mono">
                  {item.id}
                </span>,
              ],
              ["Type", item.type],
              ["Attempts so far", item.attempts > 0 && String(item.attempts)],
              ["Created", item.created !== null && dateTime(item.created)],
              ["Event id", toTimeline(item.eventId)],
              ["Trace id", toTimeline(item.traceId)],
              ["Step", step.split(", ").map(stepName).join(", ")],
              ...Object.entries(more).map(([name, value]): [string, string] => [capital(name), value]),
            ]}
          />
        </div>
      </Card>
      {detail.events.length > 0 && (
        <Card title="Events" of="database" tools={<FailuresOnly params={params} />}>
          <Events detail={detail} failures={!!params.failures} />
        </Card>
      )}
      {messages.length + originals.length > 0 && (
        <Card title={messages.length > 1 ? "Messages" : "Message"} of="database">
          <div class="content">
            {messages.map((message, index) => (
              <Message key={index} title={messages.length > 1 ? `Message ${index + 1}` : "Body"} message={message} />
            ))}
            {originals.map((message, index) => (
              <Message key={index} title={index ? `Before edit ${index + 1}` : "Original"} message={message} />
            ))}
          </div>
        </Card>
      )}
    </>
  );
}

export function ItemPage({ params }: { params: Params }) {
  const store = useProcess().stores.data?.stores.find(({ id }) => id === params.store);
  const live = useLive("item", { store: params.store, id: params.id });
  const missing = live.failure?.status === 404;
  const item = missing ? undefined : live.data?.item;
  const q = item && (item.key || item.eventId || item.traceId);
  return (
    <>
      <Heading
        title={item?.key || (params.id ?? "Item")}
        above={[store ? capital(titleOf(store)) : "Store", link("store", { store: params.store })]}
        beside={item && <State item={item} />}
      >
        {q && (
          <a class="button" href={link("timeline", { q })}>
            Timeline
          </a>
        )}
        {store && item && <ItemActions store={store} item={item} />}
      </Heading>
      {missing ? (
        <Empty title="The store does not hold this item">It may have been finished, discarded or cleaned up.</Empty>
      ) : (
        <Loaded live={live}>{(detail) => <Body detail={detail} params={params} />}</Loaded>
      )}
    </>
  );
}
