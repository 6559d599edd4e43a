// State that outlives a page, and the browser's storage for it.
import { useLayoutEffect, useState } from "preact/hooks";

export class Shared<T> {
  readonly listeners = new Set<(value: T) => void>();
  constructor(public value: T) {}

  set(value: T) {
    this.value = value;
    for (const listener of this.listeners) listener(value);
  }
}

export function useShared<T>(shared: Shared<T>): T {
  const [, notice] = useState(shared.value);
  useLayoutEffect(() => {
    shared.listeners.add(notice);
    notice(shared.value);
    return () => void shared.listeners.delete(notice);
  }, [shared]);
  return shared.value;
}

/** Where the browser forbids storage, the value lasts until the next reload. */
export function remembered(storage: "localStorage" | "sessionStorage", name: string): Shared<string> {
  const shared = new Shared("");
  try {
    const store = window[storage];
    shared.set(store.getItem(name) ?? "");
    shared.listeners.add((value) => (value ? store.setItem(name, value) : store.removeItem(name)));
  } catch {}
  return shared;
}
