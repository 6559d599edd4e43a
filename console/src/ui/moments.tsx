// Recorded spans as a waterfall: a table for each trace, with each span below the one that encloses it.
import type { Moment } from "../api_types";
import { link } from "../core/address";
import { clock, dateTime, duration } from "../core/format";
import { Message } from "./message";
import { Badge, Table, toneOf } from "./parts";

const DEPTH_MAX = 8;

/** Depth first. A span whose parent was not recorded begins at the margin. */
function nested(moments: Moment[]): [Moment, number][] {
  const known = new Set(moments.map(({ spanId }) => spanId));
  const children = new Map<string, Moment[]>();
  for (const moment of moments) {
    const parent = moment.parentId && known.has(moment.parentId) ? moment.parentId : "";
    children.set(parent, [...(children.get(parent) ?? []), moment]);
  }
  const depths = new Map<Moment, number>();
  const visit = (moment: Moment, depth: number) => {
    if (depths.has(moment)) return;
    depths.set(moment, depth);
    if (moment.spanId) for (const child of children.get(moment.spanId) ?? []) visit(child, depth + 1);
  };
  for (const moment of [...(children.get("") ?? []), ...moments]) visit(moment, 0);
  return [...depths];
}

function Trace({ id, moments }: { id: string; moments: Moment[] }) {
  const began = Math.min(...moments.map(({ at }) => at));
  const length = Math.max(...moments.map(({ at, seconds }) => at + seconds * 1000)) - began || 1;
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
        {nested(moments).map(([moment, depth], index) => (
          <tr key={index}>
            <td class="tight faint">{clock(moment.at)}</td>
            <td class="text">
              <div class="nested" style={{ "--depth": Math.min(depth, DEPTH_MAX) }}>
                <span class="kind">{moment.level}</span>{" "}
                {moment.level === "route" ? <b>{moment.route} </b> : depth === 0 && `${moment.route}: `}
                <span class={moment.level === "step" ? "" : "mono"}>{moment.what}</span>
                {moment.level === "step" && <span class="faint"> {moment.step}</span>}
                {moment.attempt > 1 && <span class="faint"> · attempt {moment.attempt}</span>}
                {moment.error && <p class="error">{moment.error}</p>}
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
