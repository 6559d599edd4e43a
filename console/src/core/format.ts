// Numbers, times and names for people.
import type { Phase, Store } from "../api_types";

let skew = 0;
/** Ages are by the clock of the process, not of the browser. */
export function setClock(processNow: number) {
  skew = processNow - Date.now();
}
export const now = () => Date.now() + skew;

export const number = (value: number) => value.toLocaleString("en");
export const capped = (value: number, isCapped: boolean) => number(value) + (isCapped ? "+" : "");
export const countOf = (store: Store, phase: Phase) => capped(store.counts[phase], store.atLeast.includes(phase));
export const plural = (count: number, word: string) => `${number(count)} ${word}${count === 1 ? "" : "s"}`;
export const capital = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

const short = (value: number) => (value >= 9.95 ? number(Math.round(value)) : String(Number(value.toPrecision(2))));

export const rate = (perSecond?: number) => (perSecond === undefined ? "–" : `${short(perSecond)}/s`);

export function duration(seconds?: number): string {
  if (seconds === undefined) return "–";
  if (seconds === 0) return "0";
  if (seconds < 0.001) return `${short(seconds * 1e6)} µs`;
  if (seconds < 1) return `${short(seconds * 1000)} ms`;
  return seconds < 60 ? `${short(seconds)} s` : age(seconds * 1000);
}

export function age(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3600)} h` : `${number(Math.floor(seconds / 86_400))} d`;
}

export const relative = (time: number) => (time > now() + 500 ? `in ${age(time - now())}` : `${age(now() - time)} ago`);

/** `2026-12-24T18:00:00.000` in the browser's time zone; empty for a time that Date cannot hold. */
export function local(time: number): string {
  const shifted = new Date(time - new Date(time).getTimezoneOffset() * 60_000);
  return Number.isNaN(shifted.getTime()) ? "" : shifted.toISOString().slice(0, -1);
}

export const clock = (time: number) => local(time).slice(11);
export const dateTime = (time: number) => local(time).replace("T", " ").slice(0, -4);

const KINDS = new Map([
  ["saga", "saga service"],
  ["group", "group repository"],
  ["timer", "timer queue"],
  ["dead-letters", "dead letter table"],
  ["deliveries", "webhook queue"],
  ["webhooks", "webhook log"],
  ["endpoints", "webhook endpoints"],
]);
export const kindOf = ({ kind }: Store) => KINDS.get(kind) ?? kind;
/** "outbox events" */
export const titleOf = (store: Store) => `${kindOf(store)} ${store.name}`;
