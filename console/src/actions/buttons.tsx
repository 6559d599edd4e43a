// The buttons for what a store says that it can do.
import type { Filter, Item, Store } from "../api_types";
import { capital } from "../core/format";
import { openDialog } from "../ui/dialog";
import { Act } from "../ui/parts";
import { EditDialog } from "./edit_dialog";
import { JobDialog, type Which } from "./job_dialog";
import { SignalDialog } from "./signal_dialog";

const possible = (store: Store, items: Item[]) =>
  store.actions.filter(
    ({ name, phases, offered }) =>
      offered && items.some(({ phase, barred }) => phases.includes(phase) && !barred.includes(name)),
  );

/** The actions that ask for a message, and so take one item. */
const DIALOGS = new Map([
  ["edit", EditDialog],
  ["signal", SignalDialog],
]);

const plan = (store: Store, action: string, which: Which) =>
  openDialog(<JobDialog store={store} action={action} which={which} />);

export const ItemActions = ({ store, item }: { store: Store; item: Item }) => (
  <div class="row actions">
    {possible(store, [item]).map(({ name, destroys }) => (
      <Act
        key={name}
        kind={destroys ? "destroys" : ""}
        onClick={() => {
          const Own = DIALOGS.get(name);
          return Own ? openDialog(<Own item={item} />) : plan(store, name, { ids: [item.id] });
        }}
      >
        {capital(name)}
      </Act>
    ))}
  </div>
);

/** For the ticked items, or else for all that match the filter. */
export function BulkActions(props: { store: Store; filter: Filter; shown: Item[]; ticked?: Item[] }) {
  const { store, filter, shown, ticked = [] } = props;
  const which = ticked.length ? { ids: ticked.map(({ id }) => id) } : { filter };
  if (filter.cause === "" && !ticked.length) return null;
  return (
    <div class="row actions">
      {possible(store, ticked.length ? ticked : shown)
        .filter(({ name }) => !DIALOGS.has(name))
        .map(({ name, destroys }) => (
          <Act key={name} kind={destroys ? "destroys" : ""} onClick={() => plan(store, name, which)}>
            {capital(name)} {ticked.length ? "selected" : "all"}
          </Act>
        ))}
    </div>
  );
}
