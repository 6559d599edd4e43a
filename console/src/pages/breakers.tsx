// The circuit breakers of the process, and the orders for them.
import { confirmOrder } from "../actions/confirm";
import type { BreakerOrder, Breakers } from "../api_types";
import { post } from "../core/api";
import type { Live } from "../core/live";
import { Empty, Loaded } from "../ui/notices";
import { Act, Badge, Card, Table } from "../ui/parts";

const ORDERS: [BreakerOrder["state"], verb: string, effect: string][] = [
  ["closed", "Reset", "Calls pass again, and the breaker judges them anew."],
  ["held open", "Hold open", "This process refuses all calls through it until you reset it."],
];

export const BreakersCard = ({ live }: { live: Live<Breakers> }) => (
  <Card title="Breakers" of="process">
    <Loaded live={live}>
      {({ breakers }) =>
        breakers.length ? (
          <Table columns={["Breaker", "State", ">Calls", ">Failed", ""]}>
            {breakers.map(({ name, state, calls, failed }) => (
              <tr key={name}>
                <td class="name">{name}</td>
                <td class="tight">
                  <Badge word={state} tone={state === "open" ? "bad" : undefined} />
                </td>
                <td class="figure">{String(calls ?? "–")}</td>
                <td class="figure">{String(failed ?? "–")}</td>
                <td class="tight">
                  <div class="row actions">
                    {ORDERS.filter(([wanted]) => wanted !== state).map(([wanted, verb, effect]) => (
                      <Act
                        key={verb}
                        onClick={() =>
                          confirmOrder({
                            verb,
                            subject: `breaker ${name}`,
                            effect,
                            send: (signed) => post("breakers/state", { name, state: wanted, ...signed }),
                          })
                        }
                      >
                        {verb}
                      </Act>
                    ))}
                  </div>
                </td>
              </tr>
            ))}
          </Table>
        ) : (
          <Empty title="No call has a breaker" setting="resilience=standard">
            Give one to an endpoint with this option:
          </Empty>
        )
      }
    </Loaded>
  </Card>
);
