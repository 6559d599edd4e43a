// The JSON of the admin API under /api/v1/. Ids and payloads are strings; times are milliseconds since 1970.
// Each request has `Authorization: Bearer TOKEN`; a POST has `Content-Type: application/json`.

/** The body of every 4xx and 5xx. */
export interface Problem {
  error: { code: string; message: string; hint: string };
}

/** GET info */
export interface Info {
  name: string;
  version: string;
  host: string;
  pid: number;
  started: number;
  now: number;
  threads: number;
  /** False under `drom console`: there are no routes, breakers or taps. */
  running: boolean;
  mayWrite: boolean;
  /** What is switched on, and the setting that does it. */
  history: { on: boolean; setting: string };
}

/** Totals of this process since its start; a client makes rates from two readings. */
export interface Figures {
  count: number;
  errors: number;
  seconds: number;
}

export interface Step extends Figures {
  /** Unique in the process. */
  place: string;
  id: string;
  name: string;
  label: string;
  /** The place of the enclosing step; "" at the top of the route. */
  parent: string;
  /** The steps of one parent and branch run in sequence. */
  branch: string;
  location: string;
}

export interface Route extends Figures {
  id: string;
  /** For a tap on the whole route. */
  place: string;
  state: "starting" | "started" | "stopping" | "stopped" | "suspended" | "failed";
  from: string;
  /** Why its source cannot be read; "" if it can. */
  trouble: string;
  /** Messages that kill the process, and stay in its source. */
  setAside: string[];
  redelivered: number;
  /** The routes that it sends to. */
  calls: string[];
  /** Only with `?id=`. Steps are timed while somebody asks for them, and for a minute after. */
  steps?: Step[];
}

/** GET routes, GET routes?id=ID */
export interface Routes {
  now: number;
  routes: Route[];
  /** Those that hold work back at this moment, on the first thread; pools come first. */
  limits?: Limit[];
  /** The processor time of that thread. */
  loopSeconds?: number;
  /** Where the engine has had to guess what a route means, since the start. */
  guesses?: Guess[];
  stalls?: Stall[];
}

/** Work that is due and has not moved for `drom.stallAfter`. Either `route` or `store` is empty. */
export interface Stall {
  route: string;
  store: string;
  seconds: number;
  what: string;
  /** The last one; empty if nothing has failed. */
  error: string;
}

export interface Guess {
  code: string;
  rule: string;
  route: string;
  location: string;
  what: string;
  hint: string;
  count: number;
  /** The guess has failed these messages. */
  refused: boolean;
}

export interface Limit {
  subject: string;
  option: string;
  size: number;
  advice?: string;
  lines?: string;
}

/** GET readings: the totals of each route, taken every five seconds for the last five minutes, oldest first. */
export interface Readings {
  readings: { now: number; routes: (Figures & { id: string })[] }[];
}

/** Every POST that changes something has these. */
export interface Signed {
  actor?: string;
  reason?: string;
}

/** POST routes/state; answers Routes. */
export interface RouteOrder extends Signed {
  id: string;
  action: "suspend" | "resume";
  dryRun?: boolean;
}

/** GET breakers: the entries of the page /breakers. */
export interface Breakers {
  breakers: { name: string; state: string; [figure: string]: unknown }[];
}

/** POST breakers/state; answers Breakers. */
export interface BreakerOrder extends Signed {
  name: string;
  state: "held open" | "closed" | "held closed";
}

/** GET nodes: this process, and those that hold leases in its databases. */
export interface Nodes {
  nodes: { host: string; pid: number; owner: string; self: boolean; holds: string[];
 /** Of its console, if it runs on this host. */
 url?: string }[];
}

export type Phase = "open" | "scheduled" | "due" | "running" | "retrying" | "parked" | "dead" | "done";

export interface Store {
  /** KIND:NAME, with @SOURCE if two would be equal. */
  id: string;
  kind: string;
  name: string;
  source: string;
  /** One that is not `offered` is a second name of another. */
  actions: { name: string; phases: Phase[]; destroys: boolean; offered: boolean }[];
  targets: string[];
  /** Of the database. */
  counts: Record<Phase, number>;
  /** The counts that can be higher, because not all rows were read. */
  atLeast: Phase[];
  oldest: number | null;
  /** Further state, such as the lag of a slot. */
  note: string;
  /** Why nothing moves, or why it cannot be counted. */
  trouble: string;
}

/** GET stores */
export interface Stores {
  now: number;
  countMax: number;
  stores: Store[];
  warnings?: string[];
  problems: string[];
}

export interface Item {
  store: string;
  id: string;
  key: string;
  type: string;
  state: string;
  phase: Phase;
  error: string;
  /** The error without what differs between messages. */
  cause: string;
  attempts: number;
  created: number | null;
  eventId: string;
  traceId: string;
  wait: { text: string; until: number | null; item: string; target: string } | null;
  /** The actions that it refuses, also in their phases. */
  barred: string[];
  /** Those that a saga can still take. */
  signals: string[];
  /** Its row in the store's own words. GET summary and GET record have more of these, for the commands. */
  columns?: Record<string, unknown>;
}

/** `text` is an id, a key or an event id. */
export interface Filter {
  text?: string;
  key?: string;
  type?: string;
  phase?: Phase;
  cause?: string;
  from?: number;
  to?: number;
}

/** GET items?store=ID&after=NEXT&limit=100 and a Filter. A page can be short or empty and still have a `next`. */
export interface Items {
  items: Item[];
  next: string;
}

export interface StoredMessage {
  /** Secrets appear as `***`. An edit that leaves such a value as it is keeps the stored one. */
  body: string;
  encoding: "text" | "base64";
  headers: Record<string, string>;
  /** The size of the stored body. If `cut`, this is only its beginning, and it cannot be edited. */
  bytes: number;
  cut: boolean;
}

export interface ItemEvent {
  at: number | null;
  what: string;
  step: string;
  detail: string;
  actor: string;
  failed: boolean;
  /** The rest is about the step of a saga. */
  attempts: number;
  compensationAttempts: number;
  completionAttempts: number;
  decision: string;
  signal: string;
}

/** GET item?store=ID&id=ID */
export interface Detail {
  item: Item;
  messages: StoredMessage[];
  originals: StoredMessage[];
  events: ItemEvent[];
  eventsBefore: number;
  more: Record<string, string>;
}

/** GET dead-letters: the dead and parked items of all stores by cause, from the oldest 1,000 of each. */
export interface DeadLetters {
  groups: { store: string; phase: Phase; cause: string; count: number; capped: boolean; example: Item }[];
  problems: string[];
}

/**
 * POST jobs; answers Job. It collects the ids (100,000 at most) and then acts on exactly those. With `dryRun` it
 * stays `planned` until POST jobs/start. `edit` takes one id and a `replacement`.
 */
export interface JobOrder extends Signed {
  store: string;
  action: string;
  ids?: string[];
  /** In place of `ids`; `{}` selects all that the action applies to. */
  filter?: Filter;
  /** For `edit`, where the headers stay unless they are given, and as the body of a `signal`. */
  replacement?: { body: string; encoding?: "text" | "base64"; headers?: Record<string, string> };
  /** The subscriber of a `replay`, or the name of a `signal`. */
  target?: string;
  dryRun?: boolean;
}

/** GET jobs?id=ID; POST jobs/start and jobs/cancel with {id, actor, reason}. Each POST waits up to a second for the job to rest. */
export interface Job {
  id: string;
  state: "counting" | "planned" | "running" | "done" | "cancelled" | "failed";
  store: string;
  action: string;
  actor: string;
  reason: string;
  at: number;
  total: number;
  /** More items match than one job takes. */
  more: boolean;
  handled: number;
  changed: number;
  /** The first 20 of each. */
  sample: Item[];
  refused: string[];
  warning: string;
  error: string;
}

/** GET jobs: the latest 100 of this process, newest first. Orders for routes and breakers are among them. */
export interface Jobs {
  jobs: Job[];
}

export interface Moment {
  at: number;
  seconds: number;
  /** The process that recorded it. */
  service: string;
  route: string;
  step: string;
  level: "route" | "step" | "send";
  /** The kind of step, or the endpoint. */
  what: string;
  outcome: "ok" | "stopped" | "failed" | "rolled back" | "cancelled";
  attempt: number;
  error: string;
  key: string;
  eventId: string;
  traceId: string;
  spanId: string;
  parentId: string;
  /** Only where bodies are recorded, and in a tap. */
  message?: StoredMessage;
}

/** GET timeline?q=TEXT&from=&to=&failures=true, for a business key, an event id or a trace id. */
export interface Timeline {
  /** One sentence: where the message is now. */
  summary: string;
  /** What the stores hold of it now, without messages. */
  stored: Detail[];
  /** From the history, oldest first; the latest 1,000. */
  moments: Moment[];
  capped: boolean;
  /** Why something is missing, with the setting that fills it. */
  notes: string[];
  /** If nothing matches `search` exactly: up to 10 keys that contain the text, in any case. */
  similar?: string[];
}

/** POST taps with {place, seconds (60, at most 300), limit (50, at most 200)}; GET taps?id=ID; POST taps/stop with {id}. */
export interface Tap {
  id: string;
  place: string;
  ends: number;
  ended: boolean;
  moments: Moment[];
}
