// A live tap on one place. The process ends it by time or count, also if the page is gone.
import { useEffect, useState } from "preact/hooks";
import { useSending } from "../actions/signature";
import type { Moment, Tap } from "../api_types";
import { link } from "../core/address";
import { get, post } from "../core/api";
import { clock, duration, plural, relative } from "../core/format";
import { usePoll } from "../core/live";
import { Message } from "../ui/message";
import { Empty, Problem } from "../ui/notices";
import { Act, Badge, Card } from "../ui/parts";

function Caught({ moment }: { moment: Moment }) {
  const q = moment.key || moment.eventId || moment.traceId;
  return (
    <details class="caught">
      <summary>
        <span class="faint">{clock(moment.at)}</span>
        <span class="mono clip">{moment.message?.body.slice(0, 200) || moment.key}</span>
        <Badge word={moment.outcome} />
      </summary>
      <div class="content">
        <p class="faint">
          Took {duration(moment.seconds)}, attempt {moment.attempt}.{" "}
          {q && <a href={link("timeline", { q })}>Timeline</a>}
        </p>
        {moment.error && <p class="error">{moment.error}</p>}
        {moment.message && <Message title="Body" message={moment.message} />}
      </div>
    </details>
  );
}

export function TapCard({ place }: { place: string }) {
  const [tap, setTap] = useState<Tap>();
  const { failure, send } = useSending();
  const open = tap && !tap.ended ? tap.id : "";
  const live = usePoll(open, () => get("taps", { id: open }), { everyMs: 1000, off: !open });
  const lost = live.failure?.status === 404;
  useEffect(() => {
    if (live.data) setTap(live.data);
    if (lost) setTap((old) => old && { ...old, ended: true });
  }, [live.data, lost]);
  useEffect(() => () => void (open && post("taps/stop", { id: open }).catch(() => undefined)), [open]);

  const button = open ? (
    <Act onClick={() => send(() => post("taps/stop", { id: open }))}>Stop the tap</Act>
  ) : (
    <Act kind="primary" onClick={() => send(async () => setTap(await post("taps", { place })))}>
      Start a tap
    </Act>
  );
  return (
    <Card title="Live tap" of="process" tools={button}>
      <Problem failure={failure ?? live.failure} />
      {tap ? (
        <p class="aside" role="status">
          {plural(tap.moments.length, "message")} · {tap.ended ? "the tap has ended" : `it ends ${relative(tap.ends)}`}
        </p>
      ) : (
        <Empty title="See what passes here">A tap copies up to 50 messages, and ends by itself after a minute.</Empty>
      )}
      {tap?.moments.length === 0 && (
        <Empty title="No message has passed here">
          A tap sees only this process, and only what comes after its start.
        </Empty>
      )}
      <div class="catch">
        {tap?.moments.map((moment, index) => (
          <Caught key={index} moment={moment} />
        ))}
      </div>
    </Card>
  );
}
