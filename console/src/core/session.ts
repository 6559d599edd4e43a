// The token of this tab. Processes behind one proxy share an origin, so the path is part of its name.
import { remembered, Shared } from "./shared";

export const token = remembered("sessionStorage", `drom.token ${location.pathname}`);
/** The process did not accept the last token. */
export const refused = new Shared(false);

/** Returns the fragment without its `token=`, and the token. Unlike in a query, `+` stands for itself. */
export function splitToken(fragment: string): [string, string] {
  const found = /[#?&]token=([^&]*)/.exec(fragment);
  if (!found) return [fragment, ""];
  const after = fragment.slice(found.index + found[0].length + 1);
  const rest = fragment.slice(0, found.index + (after ? 1 : 0)) + after;
  const given = found[1] ?? "";
  try {
    return [rest, decodeURIComponent(given)];
  } catch {
    return [rest, given];
  }
}

/** Refuses at once what cannot be the value of a header. */
export function logIn(given: string) {
  const usable = /^[ -~]+$/.test(given);
  refused.set(!usable);
  token.set(usable ? given : "");
}

export function logOut(because: "asked" | "refused") {
  refused.set(because === "refused");
  token.set("");
}
