// One page of a store's items, with the actions for one, for the ticked ones and for all that match.
import { useState } from "preact/hooks";
import { BulkActions, ItemActions } from "../actions/buttons";
import type { Filter, Item, Store } from "../api_types";
import { changed, link } from "../core/address";
import { plural } from "../core/format";
import { useLive } from "../core/live";
import { itemLink, State, Waiting } from "./item_parts";
import { Empty, Loaded } from "./notices";
import { Table, When } from "./parts";

const PAGE = 50;
/** The process reads a page and then drops the items of other causes. */
const PAGE_OF_CAUSES = 200;

function Row(props: { store: Store; item: Item; ticked: boolean; withError: boolean; onTick: () => void }) {
  const { store, item } = props;
  return (
    <tr class={props.ticked ? "ticked" : ""}>
      <td class="tight">
        <input type="checkbox" aria-label={`Select ${item.id}`} checked={props.ticked} onChange={props.onTick} />
      </td>
      <td class="tight">
        <a class="mono clip id" href={itemLink(item.store, item.id)} title={item.id}>
          {item.id}
        </a>
      </td>
      <td class="tight">
        {item.key && (
          <a class="clip" href={link("timeline", { q: item.key })} title={`The timeline of ${item.key}`}>
            {item.key}
          </a>
        )}
        <small class="clip">{item.type}</small>
      </td>
      <td class="tight">
        <State item={item} />
        {item.attempts > 0 && <small>{plural(item.attempts, "attempt")}</small>}
      </td>
      <td class="text">
        {item.phase !== "dead" && <Waiting item={item} />}
        {item.error && (
          <p class={props.withError ? "error lines" : "lines"} title={item.error}>
            {item.error}
          </p>
        )}
      </td>

      <td class="figure">
        <When time={item.created} />
      </td>
      <td class="tight">
        <ItemActions store={store} item={item} />
      </td>
    </tr>
  );
}

function Nothing({ filter, more }: { filter: Filter; more: boolean }) {
  if (more) return <Empty title="No match in this stretch">A page reads a limited number of rows. Try the next.</Empty>;
  const { phase, ...rest } = filter;
  if (Object.values(rest).some(Boolean))
    return <Empty title="Nothing matches these filters">Ids, keys and types must match exactly.</Empty>;
  return (
    <Empty title={phase ? `Nothing is ${phase}` : "Nothing is waiting"}>
      {!phase && <a href={changed({ phase: "done" })}>Show what is done</a>}
    </Empty>
  );
}

/** The caller gives it a new `key` for each filter, which clears the ticks. */
export function ItemList({ store, filter, after }: { store: Store; filter: Filter; after?: string }) {
  const live = useLive("items", { store: store.id, ...filter, after, limit: filter.cause ? PAGE_OF_CAUSES : PAGE });
  const [ticks, setTicks] = useState<string[]>([]);
  const toggle = (id: string) => setTicks((old) => (old.includes(id) ? old.filter((one) => one !== id) : [...old, id]));
  return (
    <Loaded live={live}>
      {({ items, next }) => {
        const ticked = items.filter(({ id }) => ticks.includes(id));
        const all = ticked.length === items.length;
        const tickAll = (
          <input
            type="checkbox"
            aria-label="Select all on this page"
            checked={all}
            onChange={() => setTicks(all ? [] : items.map(({ id }) => id))}
          />
        );
        if (!items.length && !next && !after) return <Nothing filter={filter} more={false} />;
        return (
          <>
            {items.length ? (
              <Table kind="items" columns={[tickAll, "Id", "Key", "State", "Why", ">Created", ""]}>
                {items.map((item) => (
                  <Row
                    key={item.id}
                    store={store}
                    item={item}
                    withError={!filter.cause}
                    ticked={ticks.includes(item.id)}
                    onTick={() => toggle(item.id)}
                  />
                ))}
              </Table>
            ) : next ? (
              <Nothing filter={filter} more />
            ) : (
              <Empty title="This is the end of the list" />
            )}
            <footer class="pager">
              <span class="faint">
                {ticked.length ? `${ticked.length} selected` : `${plural(items.length, "item")}, oldest first`}
              </span>
              <BulkActions store={store} filter={filter} shown={items} ticked={ticked} />
              <nav class="row" aria-label="Pages of the list">
                {after && (
                  <a class="button" href={changed({})}>
                    First page
                  </a>
                )}
                {next && (
                  <a class="button" href={changed({ after: next })}>
                    Next page
                  </a>
                )}
              </nav>
            </footer>
          </>
        );
      }}
    </Loaded>
  );
}
