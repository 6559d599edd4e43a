// Recorded spans as a waterfall: a table for each trace, with each span below the one that encloses it.
import type { Moment } from "../api_types";
import { link } from "../core/address";
import { clock, dateTime, duration } from "../core/format";
import { isGenerated, stepName } from "../core/names";
import { endOf, nested } from "../core/span_tree";
import { Message } from "./message";
import { Badge, Table, toneOf } from "./parts";

const DEPTH_MAX = 8;

function Trace({ id, moments }: { id: string; moments: Moment[] }) {
  const began = Math.min(...moments.map(({ at }) => at));
  const length = Math.max(...moments.map(endOf)) - began || 1;
  const percent = (ms: number) => `${(100 * ms) / length}%`;
  return (
    <div class="trace">
      <p class="aside">
        Trace{" "}
        <a class="mono" href={link("timeline", { q: id })}>
          {id}
        </a>{" "}
        · {dateTime(began)} · {duration(length / 1000)} · {[...new Set(moments.map((one) => one.service))].join(", ")}
      </p>
      <Table columns={["Time", "What happened", "Outcome", ">Took", "When"]}>
        {nested(moments).map(({ moment, depth, error }, index) => (
          <tr key={index}>
            <td class="tight faint">{clock(moment.at)}</td>
            <td class="text">
              <div class="nested" style={{ "--depth": Math.min(depth, DEPTH_MAX) }}>
                <span class="kind">{moment.level}</span>{" "}
                {moment.level === "route" ? <b>{moment.route} </b> : depth === 0 && `${moment.route}: `}
                {moment.level !== "step" ? (
                  <span class="mono">{moment.what}</span>
                ) : isGenerated(moment.step, moment.what) ? (
                  moment.what
                ) : (
                  <>
                    {stepName(moment.step)} <span class="faint">{moment.what}</span>
                  </>
                )}
                {moment.attempt > 1 && <span class="faint"> · attempt {moment.attempt}</span>}
                {error && <p class="error">{error}</p>}
                {moment.message && (
                  <details>
                    <summary>Message</summary>
                    <Message title="Body" message={moment.message} />
                  </details>
                )}
              </div>
            </td>
            <td class="tight">
              <Badge word={moment.outcome} />
            </td>
            <td class="figure">{duration(moment.seconds)}</td>
            <td class="bar">
              <div>
                <i
                  class={moment.outcome === "ok" ? "info" : toneOf(moment.outcome)}
                  style={{ left: percent(moment.at - began), width: percent(moment.seconds * 1000) }}
                />
              </div>
            </td>
          </tr>
        ))}
      </Table>
    </div>
  );
}

export const Moments = ({ moments }: { moments: Moment[] }) => (
  <>
    {[...new Set(moments.map(({ traceId }) => traceId))].map((id) => (
      <Trace key={id} id={id} moments={moments.filter(({ traceId }) => traceId === id)} />
    ))}
  </>
);
