// All stores with their counts.
import type { Phase, Store } from "../api_types";
import { link } from "../core/address";
import { age, capital, countOf, kindOf } from "../core/format";
import { useProcess } from "../core/process";
import { Empty, Loaded, Notes } from "../ui/notices";
import { Card, Heading, Table, toneOf } from "../ui/parts";

export const PHASES: Phase[] = ["open", "scheduled", "due", "running", "retrying", "parked", "dead", "done"];

function Row({ store, now }: { store: Store; now: number }) {
  const { id, name, source, counts, oldest, trouble } = store;
  return (
    <tr>
      <td class="name">
        <a href={link("store", { store: id })}>{name}</a>{" "}
        <span class="faint">
          {kindOf(store)} in {source}
        </span>
        {trouble && <p class="error">{trouble}</p>}
      </td>
      {PHASES.map((phase) => (
        <td key={phase} class="figure">
          {counts[phase] ? (
            <a class={`count ${phase === "done" ? "plain" : toneOf(phase)}`} href={link("store", { store: id, phase })}>
              {countOf(store, phase)}
            </a>
          ) : (
            <span class="faint">{countOf(store, phase)}</span>
          )}
        </td>
      ))}
      <td class="figure faint">{oldest === null ? "–" : age(now - oldest)}</td>
    </tr>
  );
}

export const StoresCard = () => (
  <Card title="Stored work" of="database">
    <Loaded live={useProcess().stores}>
      {({ stores, now, problems }) => (
        <>
          <Notes tone="warn" texts={problems} />
          {stores.length > 0 && (
            <Table columns={["Store", ...PHASES.map((phase) => `>${capital(phase)}`), ">Oldest"]}>
              {stores.map((store) => (
                <Row key={store.id} store={store} now={now} />
              ))}
            </Table>
          )}
          {!stores.length && !problems.length && (
            <Empty title="No work is stored" setting="to: outbox:events">
              Outboxes, sagas, durable groups and timers appear here. This step makes an outbox:
            </Empty>
          )}
        </>
      )}
    </Loaded>
  </Card>
);

export const StoresPage = () => (
  <>
    <Heading title="Stores" below="Outboxes, subscribers, sagas, groups, timers, dead letter tables and webhooks." />
    <StoresCard />
  </>
);
