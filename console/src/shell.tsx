// The frame around each page, and the readings that all pages share.
import type { FunctionComponent } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { address, link, type Params } from "./core/address";
import { get } from "./core/api";
import { dateTime, setClock } from "./core/format";
import { useLive, usePoll } from "./core/live";
import { ProcessContext } from "./core/process";
import { useReadings } from "./core/rates";
import { useShared } from "./core/shared";
import { DeadLettersPage } from "./pages/dead_letters";
import { ItemPage } from "./pages/item";
import { JobsPage } from "./pages/jobs";
import { Entrance } from "./pages/login";
import { OverviewPage } from "./pages/overview";
import { RoutePage } from "./pages/route";
import { RoutesPage } from "./pages/routes";
import { SagasPage } from "./pages/sagas";
import { StorePage } from "./pages/store";
import { StoresPage } from "./pages/stores";
import { TimelinePage } from "./pages/timeline";
import { Dialogs } from "./ui/dialog";
import { Empty, Notice, Problem } from "./ui/notices";
import { Sidebar } from "./ui/sidebar";
import { TopBar } from "./ui/top_bar";

const PAGES = new Map<string, FunctionComponent<{ params: Params }>>([
  ["", OverviewPage],
  ["routes", RoutesPage],
  ["route", RoutePage],
  ["timeline", TimelinePage],
  ["dead-letters", DeadLettersPage],
  ["sagas", SagasPage],
  ["stores", StoresPage],
  ["store", StorePage],
  ["item", ItemPage],
  ["jobs", JobsPage],
]);

const SILENCE_MS = 10_000;

const NoPage = () => (
  <Empty title="There is no such page">
    <a href={link("")}>Go to the overview</a>
  </Empty>
);

/** Also tells of a frozen process, whose connections hang. */
function useInfo() {
  const [silent, setSilent] = useState(false);
  const load = async () => {
    const timer = setTimeout(setSilent, SILENCE_MS, true);
    const info = await get("info").finally(() => clearTimeout(timer));
    setClock(info.now);
    setSilent(false);
    return info;
  };
  const { data, failure } = usePoll("info", load, { always: true });
  return { info: data, failure, gone: silent || failure?.status === 0 };
}

export function Shell() {
  const { page, params } = useShared(address);
  const { info, failure, gone } = useInfo();
  const stores = useLive("stores", {}, { off: !info });
  const routes = useLive("routes", {}, { off: !info?.running });
  const past = useLive("readings", {}, { everyMs: 300_000, off: !info?.running });
  const readings = useReadings(routes.data, past.data?.readings);
  const main = useRef<HTMLElement>(null);
  const subject = [page, params.store, params.id].join("\n");
  // biome-ignore lint/correctness/useExhaustiveDependencies: each new subject begins at its top
  useEffect(() => {
    scrollTo(0, 0);
    if (document.activeElement === document.body) main.current?.focus({ preventScroll: true });
  }, [subject]);

  if (!info)
    return (
      <Entrance>
        {gone ? <Notice tone="bad">The process does not answer. Trying again…</Notice> : <p>Connecting…</p>}
        <Problem failure={gone ? undefined : failure} />
      </Entrance>
    );
  const Page = PAGES.get(page) ?? NoPage;
  return (
    <ProcessContext.Provider value={{ info, stores, routes, readings }}>
      <div class="shell">
        <button type="button" class="skip" onClick={() => main.current?.focus()}>
          Skip to the content
        </button>
        <Sidebar page={page} store={params.store} />
        <TopBar gone={gone} />
        <main ref={main} tabIndex={-1} class={gone ? "stale" : ""}>
          {gone && (
            <Notice tone="bad">
              <b>The process does not answer.</b> This page is as of {dateTime(info.now)}, and goes on when the process
              is back. <code>drom console --url DATABASE</code> shows the stored work without it.
            </Notice>
          )}
          <Problem failure={gone ? undefined : failure} />
          {!info.running && (
            <Notice tone="info">
              <b>No engine runs here.</b> You see what the database holds. What you retry moves once an engine runs on
              it.
            </Notice>
          )}
          <Page key={subject} params={params} />
        </main>
        <Dialogs />
      </div>
    </ProcessContext.Provider>
  );
}
