// All routes of the process with their rates.
import { confirmOrder } from "../actions/confirm";
import type { Route } from "../api_types";
import { link } from "../core/address";
import { post } from "../core/api";
import { capital, duration, number, rate } from "../core/format";
import { useProcess } from "../core/process";
import { meanOf, ofRoute, recent } from "../core/rates";
import { Loaded, NoEngine } from "../ui/notices";
import { Act, Badge, Card, Heading, Table } from "../ui/parts";

const EFFECTS = {
  suspend: "This process takes no new messages from the route's source. Those under way finish.",
  resume: "This process takes messages from the route's source again.",
};

export function RouteSwitch({ route: { id, state } }: { route: Route }) {
  if (state !== "started" && state !== "suspended") return null;
  const action = state === "started" ? "suspend" : "resume";
  const ask = () =>
    confirmOrder({
      verb: capital(action),
      subject: `route ${id}`,
      effect: EFFECTS[action],
      send: (signed) => post("routes/state", { id, action, ...signed }),
    });
  return (
    <div class="row actions">
      <Act onClick={ask}>{capital(action)}</Act>
    </div>
  );
}

function Row({ route }: { route: Route }) {
  const now = recent(useProcess().readings, ofRoute(route.id));
  return (
    <tr>
      <td class="text">
        <a href={link("route", { id: route.id })}>{route.id}</a>
        <small class="mono lines">{route.from}</small>
        {route.trouble && <p class="error">{route.trouble}</p>}
      </td>
      <td class="tight">
        <Badge word={route.state} />
      </td>
      <td class="figure">{rate(now?.perSecond)}</td>
      <td class="figure">{duration(meanOf(route, now))}</td>
      <td class="figure">{number(route.count)}</td>
      <td class={route.errors ? "figure error" : "figure faint"}>{number(route.errors)}</td>
      <td class={route.redelivered ? "figure" : "figure faint"}>{number(route.redelivered)}</td>
      <td class="tight">
        <RouteSwitch route={route} />
      </td>
    </tr>
  );
}

export function RoutesPage() {
  const { info, routes } = useProcess();
  return (
    <>
      <Heading title="Routes" />
      {info.running ? (
        <Card title="All routes" of="process">
          <Loaded live={routes}>
            {(data) => (
              <Table columns={["Route", "State", ">Rate", ">Mean time", ">Exchanges", ">Errors", ">Redelivered", ""]}>
                {data.routes.map((route) => (
                  <Row key={route.id} route={route} />
                ))}
              </Table>
            )}
          </Loaded>
        </Card>
      ) : (
        <NoEngine />
      )}
    </>
  );
}
