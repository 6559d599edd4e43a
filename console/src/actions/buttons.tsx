// The buttons for what a store says that it can do.
import type { Filter, Item, Phase, Store } from "../api_types";
import { capital } from "../core/format";
import { openDialog } from "../ui/dialog";
import { Act } from "../ui/parts";
import { EditDialog } from "./edit_dialog";
import { JobDialog, type Which } from "./job_dialog";

const possible = (store: Store, phases: Phase[]) =>
  store.actions.filter((action) => phases.some((phase) => action.phases.includes(phase)));

const plan = (store: Store, action: string, which: Which) =>
  openDialog(<JobDialog store={store} action={action} which={which} />);

export const ItemActions = ({ store, item }: { store: Store; item: Item }) => (
  <div class="row actions">
    {possible(store, [item.phase]).map(({ name, destroys }) => (
      <Act
        key={name}
        kind={destroys ? "destroys" : ""}
        onClick={() =>
          name === "edit" ? openDialog(<EditDialog item={item} />) : plan(store, name, { ids: [item.id] })
        }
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
  const phases = filter.phase ? [filter.phase] : (ticked.length ? ticked : shown).map(({ phase }) => phase);
  return (
    <div class="row actions">
      {possible(store, phases)
        .filter(({ name }) => name !== "edit")
        .map(({ name, destroys }) => (
          <Act key={name} kind={destroys ? "destroys" : ""} onClick={() => plan(store, name, which)}>
            {capital(name)} {ticked.length ? "selected" : "all"}
          </Act>
        ))}
    </div>
  );
}
