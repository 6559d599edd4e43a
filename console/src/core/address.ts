// The page and its filters are in the fragment, `#/PAGE?NAME=VALUE`, so any path prefix works.
import { logIn, splitToken } from "./session";
import { Shared } from "./shared";

export type Params = Record<string, string | undefined>;
export type Values = Record<string, string | number | boolean | undefined>;

export function query(values: Values): string {
  const given = Object.entries(values).filter(([, value]) => value !== undefined && value !== "" && value !== false);
  return given.length ? `?${new URLSearchParams(given.map(([name, value]) => [name, String(value)]))}` : "";
}

export const link = (page: string, values: Values = {}) => `#/${page}${query(values)}`;

/** Also moves a token from the URL into the session. */
function read(): { page: string; params: Params } {
  const [fragment, token] = splitToken(location.hash);
  if (fragment !== location.hash) history.replaceState(null, "", fragment || "#/");
  if (token) logIn(token);
  const [, page = "", search = ""] = /^#\/([^?]*)(.*)/.exec(fragment) ?? [];
  return { page, params: Object.fromEntries(new URLSearchParams(search)) };
}

export const address = new Shared(read());
addEventListener("hashchange", () => address.set(read()));

/** This page with other filters, from its first row. */
export const changed = (values: Values) => link(address.value.page, { ...address.value.params, after: "", ...values });

export function go(target: string) {
  location.hash = target;
}

/** The time range of a page, in milliseconds. */
export function rangeOf(params: Params): { from?: number; to?: number } {
  const time = (text = "") => (/^\d{1,14}$/.test(text) ? Number(text) : undefined);
  return { from: time(params.from), to: time(params.to) };
}
