// The items of one store, by phase and filter.
import type { Filter, Store } from "../api_types";
import { changed, link, type Params, query, rangeOf } from "../core/address";
import { capital, countOf, kindOf, titleOf } from "../core/format";
import { useProcess } from "../core/process";
import { Filters } from "../ui/filters";
import { ItemList } from "../ui/item_list";
import { Empty, Loaded, Notes } from "../ui/notices";
import { Card, Heading, toneOf } from "../ui/parts";
import { PHASES } from "./stores";

export function StoreItems({ store, params }: { store: Store; params: Params }) {
  const phase = PHASES.find((one) => one === params.phase);
  const filter: Filter = { phase, text: params.text || undefined, type: params.type || undefined, ...rangeOf(params) };
  const tabs = PHASES.filter((one) => store.counts[one] || one === phase || one === "done");
  return (
    <>
      <Notes tone="warn" texts={[store.trouble]} />
      <Card title={capital(titleOf(store))} of="database">
        <nav class="tabs" aria-label="Phases">
          <a href={changed({ phase: "" })} aria-current={!phase}>
            {filter.text ? "Any phase" : "Unfinished"}
          </a>
          {tabs.map((one) => (
            <a key={one} href={changed({ phase: one })} aria-current={one === phase}>
              {capital(one)}{" "}
              <span class={`count ${one === "done" ? "plain" : toneOf(one)}`}>{countOf(store, one)}</span>
            </a>
          ))}
        </nav>
        <Filters names={["text", "type", "from", "to"]} params={params} />
        <ItemList key={store.id + query(params)} store={store} filter={filter} after={params.after} />
      </Card>
    </>
  );
}

export const StorePage = ({ params }: { params: Params }) => (
  <Loaded live={useProcess().stores}>
    {({ stores, problems }) => {
      const store = stores.find(({ id }) => id === params.store);
      return (
        <>
          <Heading
            title={store?.name ?? "Store"}
            above={["Stores", link("stores")]}
            below={store && `${capital(kindOf(store))} in the data source ${store.source}`}
          />
          {store ? (
            <StoreItems store={store} params={params} />
          ) : (
            <Empty title={`No store ${params.store ?? ""} was found`}>{problems.join(" ")}</Empty>
          )}
        </>
      );
    }}
  </Loaded>
);
