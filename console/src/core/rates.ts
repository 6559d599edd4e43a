// Rates from the totals of successive readings.
import { useRef } from "preact/hooks";
import type { Figures, Route, Routes } from "../api_types";

const KEPT_MS = 300_000;
const WINDOW_MS = 10_000;

export type Pick = (routes: Route[]) => Figures | undefined;

export interface Rate {
  perSecond: number;
  errorsPerSecond: number;
  /** Seconds for one message; absent if none has passed. */
  mean?: number;
}

export function useReadings(latest: Routes | undefined): Routes[] {
  const kept = useRef<Routes[]>([]);
  if (latest && latest !== kept.current.at(-1))
    kept.current = [...kept.current.filter(({ now }) => now < latest.now && now > latest.now - KEPT_MS), latest];
  return kept.current;
}

/** Nothing if a total has fallen, as it does at a restart. */
export function between(earlier: Routes | undefined, later: Routes | undefined, pick: Pick): Rate | undefined {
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
export function recent(readings: Routes[], pick: Pick): Rate | undefined {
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

export const ofAll = (routes: Route[]): Figures =>
  routes.reduce(
    (sum, one) => ({
      count: sum.count + one.count,
      errors: sum.errors + one.errors,
      seconds: sum.seconds + one.seconds,
    }),
    { count: 0, errors: 0, seconds: 0 },
  );
