// Rates or times of the recent readings, drawn by uPlot.
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { clock, duration, now, rate } from "../core/format";
import { between, type Pick, type Rate, type Reading, recent } from "../core/rates";
import { useShared } from "../core/shared";
import { repaints } from "../core/theme";
import { Card } from "./parts";

const HEIGHT = 150;
const SPAN_MIN_MS = 30_000;

interface Kind {
  title: string;
  show: (value?: number) => string;
  /** The top of the axis while all values are zero. */
  top: number;
  lines: { label: string; tone: string; value: (rate: Rate) => number | undefined }[];
}

const THROUGHPUT: Kind = {
  title: "Throughput",
  show: rate,
  top: 1,
  lines: [
    { label: "Exchanges", tone: "info", value: (one) => one.perSecond },
    { label: "Errors", tone: "bad", value: (one) => one.errorsPerSecond },
  ],
};

const TIME: Kind = {
  title: "Time in a route",
  show: duration,
  top: 0.01,
  lines: [{ label: "Mean", tone: "info", value: (one) => one.mean }],
};

/** A canvas cannot read CSS variables. */
function colour(host: HTMLElement, name: string): string {
  host.style.color = `var(--${name})`;
  return getComputedStyle(host).color;
}

function options(host: HTMLElement, kind: Kind): uPlot.Options {
  const font = `11px ${getComputedStyle(host).fontFamily}`;
  const axis = { font, stroke: colour(host, "faint"), ticks: { show: false } };
  return {
    width: host.clientWidth,
    height: HEIGHT,
    ms: 1,
    padding: [8, 28, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false } },
    scales: {
      x: {
        range: ({ data: [times] }) => {
          const last = times[times.length - 1] ?? now();
          return [Math.min(times[0] ?? last, last - SPAN_MIN_MS), last];
        },
      },
      y: { range: (_, __, max) => [0, max * 1.15 || kind.top] },
    },
    axes: [
      { ...axis, size: 28, space: 90, grid: { show: false }, values: (_, all) => all.map((t) => clock(t).slice(0, 8)) },
      { ...axis, size: 62, grid: { stroke: colour(host, "line"), width: 1 }, values: (_, all) => all.map(kind.show) },
    ],
    series: [
      {},
      ...kind.lines.map(({ tone }) => {
        const stroke = colour(host, tone);
        return { stroke, width: 1.5, fill: stroke.replace(")", ", 0.1)"), points: { size: 3 } };
      }),
    ],
  };
}

function Chart({ kind, readings, pick }: { kind: Kind; readings: Reading[]; pick: Pick }) {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const paint = useShared(repaints);
  // biome-ignore lint/correctness/useExhaustiveDependencies: other colours need a new plot
  useEffect(() => {
    const element = host.current;
    if (!element) return undefined;
    const made = new uPlot(options(element, kind), [[]], element);
    const sizes = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height: HEIGHT }));
    sizes.observe(element);
    plot.current = made;
    return () => {
      sizes.disconnect();
      made.destroy();
    };
  }, [kind, paint]);
  useEffect(() => {
    const rates = readings.map((reading, index) => between(readings[index - 1], reading, pick));
    const lines = kind.lines.map(({ value }) => rates.map((one) => (one && value(one)) ?? null));
    plot.current?.setData([readings.map((reading) => reading.now), ...lines]);
  });
  const latest = recent(readings, pick);
  return (
    <Card title={kind.title} of="process">
      <dl class="legend">
        {kind.lines.map(({ label, tone, value }) => (
          <div key={label} class={tone}>
            <dt>{label}</dt>
            <dd>{kind.show(latest && value(latest))}</dd>
          </div>
        ))}
      </dl>
      <div ref={host} class="chart" role="img" aria-label={`${kind.title} of the last minutes`} />
    </Card>
  );
}

export const Charts = (props: { readings: Reading[]; pick: Pick }) => (
  <div class="pair">
    <Chart kind={THROUGHPUT} {...props} />
    <Chart kind={TIME} {...props} />
  </div>
);
