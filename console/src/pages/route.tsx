// One route as a flow, beside the step that the URL selects.
import type { Route } from "../api_types";
import { link, type Params } from "../core/address";
import { duration, number } from "../core/format";
import { useLive } from "../core/live";
import { isGenerated, stepName } from "../core/names";
import { useProcess } from "../core/process";
import { meanOf, ofRoute, type Reading, useReadings } from "../core/rates";
import { Flow } from "../flow/flow";
import { TapCard } from "../flow/tap";
import { Charts } from "../ui/chart";
import { Empty, Loaded, NoEngine, Notes } from "../ui/notices";
import { Badge, Card, Facts, Heading } from "../ui/parts";
import { RouteSwitch } from "./routes";

const routeLinks = (ids: string[]) =>
  ids.length > 0 && (
    <span class="row">
      {ids.map((id) => (
        <a key={id} href={link("route", { id })}>
          {id}
        </a>
      ))}
    </span>
  );

function Body({ route, readings, place }: { route: Route; readings: Reading[]; place?: string }) {
  const process = useProcess();
  const step = route.steps?.find((one) => one.place === place);
  const chosen = step ?? route;
  const callers = process.routes.data?.routes.filter(({ calls }) => calls.includes(route.id)) ?? [];
  return (
    <>
      <Notes tone="warn" texts={[route.trouble]} />
      <div class="flow-page">
        <Card title="Flow" of="process">
          <Flow route={route} readings={readings} chosen={chosen.place} />
          <p class="aside">Steps are timed while this page is open. Choose one to tap it.</p>
        </Card>
        <div class="beside">
          <Card title={step ? `Step ${step.name}` : "The whole route"} of="process">
            <div class="content">
              <p class="mono">{step ? (step.name === "sagaStep" ? stepName(step.label) : step.label) : route.from}</p>
              <Facts
                facts={[
                  ["Exchanges", number(chosen.count)],
                  ["Errors", number(chosen.errors)],
                  ["Mean time", duration(meanOf(chosen))],
                  ["Id", step && !isGenerated(step.id, step.name) && stepName(step.id) === step.id && step.id],
                  ["Defined at", step?.location.replace(/.*\//, "")],
                  ["Sends to", !step && routeLinks(route.calls)],
                  ["Called by", !step && routeLinks(callers.map(({ id }) => id))],
                ]}
              />
            </div>
          </Card>
          <TapCard key={chosen.place} place={chosen.place} />
        </div>
      </div>
      <Charts readings={process.readings} pick={ofRoute(route.id)} />
    </>
  );
}

export function RoutePage({ params }: { params: Params }) {
  const { running } = useProcess().info;
  const live = useLive("routes", { id: params.id }, { off: !running });
  const readings = useReadings(live.data);
  const route = live.data?.routes.find(({ id }) => id === params.id);
  return (
    <>
      <Heading
        title={params.id ?? "Route"}
        above={["Routes", link("routes")]}
        beside={route && <Badge word={route.state} />}
      >
        {route && <RouteSwitch route={route} />}
      </Heading>
      {running ? (
        <Loaded live={live}>
          {() =>
            route ? (
              <Body route={route} readings={readings} place={params.step} />
            ) : (
              <Empty title="There is no such route" />
            )
          }
        </Loaded>
      ) : (
        <NoEngine />
      )}
    </>
  );
}
