// Arranges the recorded spans of one trace so that each follows the one that encloses it.
import type { Moment } from "../api_types";

const SLACK_MS = 0.05;

export interface Line {
  moment: Moment;
  depth: number;
  /** Empty if a span inside has the same. */
  error: string;
}

export const endOf = ({ at, seconds }: Moment) => at + seconds * 1000;

/** Most steps are not recorded. What they hold goes to the nearest span of its route that covers its time. */
function parentOf(moments: Moment[], index: number, byId: Map<string, Moment>): Moment | undefined {
  const own = moments[index];
  const named = own && byId.get(own.parentId);
  if (!own || named || own.level === "route") return named;
  return moments
    .slice(0, index)
    .findLast(
      (other) =>
        other.level !== "send" &&
        other.route === own.route &&
        other.service === own.service &&
        other.parentId !== own.parentId &&
        endOf(other) + SLACK_MS >= endOf(own),
    );
}

/** `moments` are oldest first. A step that only repeats the outcome of its send is left out. */
export function nested(moments: Moment[]): Line[] {
  const byId = new Map(moments.filter(({ spanId }) => spanId).map((moment) => [moment.spanId, moment]));
  const children = new Map<Moment | undefined, Moment[]>();
  moments.forEach((moment, index) => {
    const parent = parentOf(moments, index, byId);
    children.set(parent, [...(children.get(parent) ?? []), moment]);
  });
  const lines: Line[] = [];
  const seen = new Set<Moment>();
  const visit = (moment: Moment, depth: number) => {
    if (seen.has(moment)) return;
    seen.add(moment);
    const inside = children.get(moment) ?? [];
    const same = inside.filter(({ error }) => error === moment.error);
    const repeats =
      /^toD?$/.test(moment.what) && same.some((one) => one.outcome === moment.outcome && one.attempt >= moment.attempt);
    if (!repeats) lines.push({ moment, depth, error: same.length ? "" : moment.error });
    for (const child of inside) visit(child, repeats ? depth : depth + 1);
  };
  // Ids from outside can form a ring, which has no root.
  for (const moment of [...(children.get(undefined) ?? []), ...moments]) visit(moment, 0);
  return lines;
}
