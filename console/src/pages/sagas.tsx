// The sagas of one service, with what each waits for.
import { link, type Params } from "../core/address";
import { useProcess } from "../core/process";
import { Empty, Loaded, Notes } from "../ui/notices";
import { Heading } from "../ui/parts";
import { StoreItems } from "./store";

export const SagasPage = ({ params }: { params: Params }) => (
  <Loaded live={useProcess().stores}>
    {({ stores, problems }) => {
      const services = stores.filter(({ kind }) => kind === "saga");
      const store = services.find(({ id }) => id === params.store) ?? services[0];
      return (
        <>
          <Heading title="Sagas" below={store && "Open one by its id to see its steps."}>
            {services.length > 1 &&
              services.map(({ id, name, source }) => (
                <a key={id} class="button" href={link("sagas", { store: id })} aria-current={id === store?.id}>
                  {name} <span class="faint">{source}</span>
                </a>
              ))}
          </Heading>
          <Notes tone="warn" texts={problems} />
          {store ? (
            <StoreItems store={store} params={params} />
          ) : (
            <Empty title="No saga is stored" setting="type: drom.sqlSagaService">
              Sagas appear here when a bean keeps them in a database:
            </Empty>
          )}
        </>
      );
    }}
  </Loaded>
);
