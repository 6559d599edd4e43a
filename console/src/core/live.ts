// Keeps an answer of the API fresh: one request at a time, and none while paused or out of sight.
import { useEffect, useRef, useState } from "preact/hooks";
import { query, type Values } from "./address";
import { asFailure, type Failure, type Gets, get, orders } from "./api";
import { Shared, useShared } from "./shared";

export const paused = new Shared(false);

/** After a failure `data` is the last good answer. */
export interface Live<T> {
  data?: T;
  failure?: Failure;
}

export interface Pace {
  everyMs?: number;
  /** Goes on while the lists are paused. */
  always?: boolean;
  off?: boolean;
}

/** A new `key` drops the old answer. A slow request is repeated less often. */
export function usePoll<T>(key: string, load: () => Promise<T>, { everyMs = 2000, always, off }: Pace = {}): Live<T> {
  const [state, setState] = useState<Live<T> & { key: string }>({ key });
  const latest = useRef(load);
  latest.current = load;
  const round = useShared(orders);
  // biome-ignore lint/correctness/useExhaustiveDependencies: a new round asks again at once
  useEffect(() => {
    let wanted = !off;
    let timer = 0;
    const ask = async (first: boolean) => {
      const began = performance.now();
      if (first || !(document.hidden || (paused.value && !always))) {
        const result: Live<T> = await latest.current().then(
          (data) => ({ data }),
          (error) => ({ failure: asFailure(error) }),
        );
        if (wanted && (first || always || !paused.value))
          setState((old) => ({ key, data: old.key === key ? old.data : undefined, ...result }));
      }
      if (wanted) timer = setTimeout(ask, Math.max(everyMs, Math.min(performance.now() - began, 5000)), false);
    };
    if (wanted) void ask(true);
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, [key, round, everyMs, always, off]);
  return state.key === key ? state : {};
}

export const useLive = <P extends keyof Gets>(path: P, values: Values = {}, pace: Pace = {}) =>
  usePoll(path + query(values), () => get(path, values), pace);
