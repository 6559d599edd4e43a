// The operations of src/connectors/webhook/customers/operations.cpp, for the customer of the link.
import { createContext } from "preact";
import { useCallback, useEffect, useState } from "preact/hooks";

export interface Endpoint {
  id: string;
  url: string;
  description: string;
  eventTypes: string[];
  headers: Record<string, string>;
  login: Record<string, string>;
  rateLimit: number;
  locked: boolean;
  state: "active" | "paused" | "disabled";
  failingSince: string | null;
  error: string;
  waiting?: number;
}

export interface Attempt {
  id: number;
  eventId: string;
  eventType: string;
  url: string | null;
  attempt: number;
  outcome: "delivered" | "retrying" | "failed" | "resent" | "test_failed";
  time: string;
  status: number | null;
  durationMs: number;
  error: string;
  answer: string;
  request?: { contentType: string; body: string };
}

export interface Secret {
  secret: string;
  oldSecretsUntil: string[];
}

export interface EventType {
  name: string;
  description: string;
  example: unknown;
}

/** What does not change while the page is open. */
export interface Session {
  returnUrl: string;
  idHeader: string;
  typeHeader: string;
  catalogue: EventType[];
}
export const NO_SESSION: Session = { returnUrl: "", idHeader: "webhook-id", typeHeader: "eventType", catalogue: [] };
export const SessionContext = createContext(NO_SESSION);

export const pathOf = ({ id }: Pick<Endpoint, "id">) => `/endpoints/${encodeURIComponent(id)}`;
export const timeOf = (time: string) => new Date(time).toLocaleString();
export const messageOf = (failure: unknown) => (failure instanceof Error ? failure.message : String(failure));

/** The token is the fragment of the link, which no server log and no referrer has. */
export async function call<T>(method: string, path: string, body?: object): Promise<T> {
  const answer = await fetch(location.pathname.replace(/\/$/, "") + path, {
    method,
    headers: { Authorization: `Bearer ${location.hash.slice(1)}`, "Content-Type": "application/json" },
    body: body && JSON.stringify(body),
  });
  const json = await answer.json().catch(() => null);
  if (answer.status === 401) throw new Error("This link has expired. Open the page again from your account.");
  if (!answer.ok) throw new Error(json?.error?.message ?? `The server answered ${answer.status}.`);
  return json;
}

/** Reads `path` now, at `reload`, and every few seconds while the page is visible. */
export function useRead<T>(path: string) {
  const [read, setRead] = useState<{ path: string; data?: T; failure?: string }>({ path });
  const reload = useCallback(
    () =>
      call<T>("GET", path).then(
        (data) => setRead({ path, data }),
        (failure) => setRead((old) => ({ ...(old.path === path && old), path, failure: messageOf(failure) })),
      ),
    [path],
  );
  useEffect(() => {
    reload();
    const timer = setInterval(() => document.hidden || reload(), 3000);
    return () => clearInterval(timer);
  }, [reload]);
  return { ...(read.path === path ? read : { path }), reload };
}
