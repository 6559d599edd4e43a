// Rates from the totals of successive readings.
import { useRef } from "preact/hooks";
import type { Figures, Step } from "../api_types";

const KEPT_MS = 300_000;
const WINDOW_MS = 10_000;

type Totals = Figures & { id: string; steps?: Step[] };

export interface Reading {
  now: number;
  routes: Totals[];
}

export type Pick = (routes: Totals[]) => Figures | undefined;

export interface Rate {
  perSecond: number;
  errorsPerSecond: number;
  /** Seconds for one message; absent if none has passed. */
  mean?: number;
}

/** `past` are those that the process took before the first of this page. */
export function useReadings(latest: Reading | undefined, past: Reading[] = []): Reading[] {
  const kept = useRef<Reading[]>([]);
  if (latest && latest !== kept.current.at(-1))
    kept.current = [...kept.current.filter(({ now }) => now < latest.now && now > latest.now - KEPT_MS), latest];
  const first = kept.current[0]?.now ?? 0;
  const oldest = (latest?.now ?? 0) - KEPT_MS;
  return [...past.filter(({ now }) => now > oldest && now < first), ...kept.current];
}

/** Nothing if a total has fallen, as it does at a restart. */
export function between(earlier: Reading | undefined, later: Reading | undefined, pick: Pick): Rate | undefined {
  if (!earlier || !later || later.now <= earlier.now) return undefined;
  const [a, b] = [pick(earlier.routes), pick(later.routes)];
  if (!a || !b || b.count < a.count || b.errors < a.errors) return undefined;
  const [count, seconds] = [b.count - a.count, (later.now - earlier.now) / 1000];
  return {
    perSecond: count / seconds,
    errorsPerSecond: (b.errors - a.errors) / seconds,
    mean: count ? (b.seconds - a.seconds) / count : undefined,
  };
}

/** Over the last ten seconds. */
export function recent(readings: Reading[], pick: Pick): Rate | undefined {
  const last = readings.at(-1);
  const first = readings.find(({ now }) => last && now >= last.now - WINDOW_MS);
  return between(first, last, pick);
}

/** The recent mean, or that of all messages while none passes. */
export const meanOf = (figures: Figures, rate?: Rate) =>
  rate?.mean ?? (figures.count ? figures.seconds / figures.count : undefined);

export const ofRoute =
  (id: string): Pick =>
  (routes) =>
    routes.find((route) => route.id === id);

export const ofAll = (routes: Totals[]): Figures =>
  routes.reduce(
    (sum, one) => ({
      count: sum.count + one.count,
      errors: sum.errors + one.errors,
      seconds: sum.seconds + one.seconds,
    }),
    { count: 0, errors: 0, seconds: 0 },
  );
