// A route drawn as a flow, with the rate, the time and the errors of each step.
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type { Figures, Route, Step } from "../api_types";
import { changed } from "../core/address";
import { duration, plural, rate } from "../core/format";
import { meanOf, type Pick, type Rate, type Reading, recent } from "../core/rates";
import { Icon } from "../ui/icons";
import { BOX, draw, ENDING, labelWidth } from "./layout";
import { forwardSteps } from "./saga_calls";

const SLOW_SECONDS = 0.005;
const SLOW_SHARE = 0.3;

/** Those without steps inside that take a large share of the route's time. */
function slowSteps(steps: Step[]): Step[] {
  const parents = new Set(steps.map(({ parent }) => parent));
  const leaves = steps.filter(({ place }) => !parents.has(place));
  const all = leaves.reduce((sum, { seconds }) => sum + seconds, 0);
  return leaves.filter((step) => step.seconds >= all * SLOW_SHARE && (meanOf(step) ?? 0) >= SLOW_SECONDS);
}

function Box(props: {
  name: string;
  label: string;
  href: string;
  figures: Figures;
  now?: Rate;
  slow: boolean;
  chosen: boolean;
  ending: string;
}) {
  const { figures, now } = props;
  return (
    <a
      class={`box ${props.ending} ${figures.errors ? "bad" : props.slow ? "warn" : "plain"}`}
      href={props.href}
      title={props.label}
      aria-current={props.chosen}
    >
      <span>
        {props.ending === "compensation" && <Icon name="undo" />}
        <b class="clip">{props.name}</b>
        {figures.errors > 0 && <span class="count bad">{plural(figures.errors, "error")}</span>}
        {props.slow && <span class="count warn">slow</span>}
        <small>{figures.count ? `${rate(now?.perSecond)} · ${duration(meanOf(figures, now))}` : "idle"}</small>
      </span>
      <small class="mono clip">{props.label}</small>
    </a>
  );
}

export function Flow({ route, readings, chosen }: { route: Route; readings: Reading[]; chosen: string }) {
  const steps = route.steps ?? [];
  const shown = forwardSteps(steps);
  const shape = steps.map(({ place, parent, branch, name }) => [place, parent, branch, name]).join();
  // biome-ignore lint/correctness/useExhaustiveDependencies: figures do not move the boxes
  const { width, height, boxes, frames, arrows } = useMemo(() => draw(route.place, shown), [route.place, shape]);
  const view = useRef<HTMLDivElement>(null);
  // Of a flow that is wider than its card, the source is shown first.
  useLayoutEffect(() => {
    const source = view.current?.querySelector(".box")?.getBoundingClientRect();
    const card = view.current?.getBoundingClientRect();
    if (source && card) view.current?.scrollBy(source.x + source.width / 2 - card.x - card.width / 2, 0);
  }, []);
  const slow = slowSteps(shown.flatMap((step) => [step, ...step.endings]));
  const pick =
    (place: string): Pick =>
    (routes) => {
      const read = routes.find(({ id }) => id === route.id);
      return place === route.place ? read : read?.steps?.find((step) => step.place === place);
    };
  const box = (one: Figures & { place: string; title: string; label: string }, area: object, ending = "") => (
    <foreignObject key={one.place} {...area}>
      <Box
        name={one.title}
        label={one.label}
        href={changed({ step: one.place === route.place ? "" : one.place })}
        figures={one}
        now={recent(readings, pick(one.place))}
        slow={slow.some(({ place }) => place === one.place)}
        chosen={one.place === chosen}
        ending={ending}
      />
    </foreignObject>
  );
  return (
    <div ref={view} class="flow">
      <svg viewBox={`0 0 ${width} ${height}`} style={{ "--width": `${width}px` }}>
        <title>The steps of {route.id}</title>
        <marker id="tip" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="6" markerHeight="6" orient="auto">
          <path d="M0 0l8 4-8 4z" />
        </marker>
        {frames.map((frame, index) => (
          <rect key={index} class="frame" rx="10" {...frame} />
        ))}
        {arrows.map(({ path }, index) => (
          <path key={index} class="arrow" d={path} marker-end="url(#tip)" />
        ))}
        {arrows.map(
          ({ label, x, y }, index) =>
            label && (
              <g key={index} class="label" transform={`translate(${x} ${y})`}>
                <rect x={-labelWidth(label) / 2} y="-9" width={labelWidth(label)} height="18" rx="9" />
                <text y="4">{label}</text>
              </g>
            ),
        )}
        {box({ ...route, title: "from", label: route.from }, { ...boxes.get(route.place), ...BOX })}
        {shown.flatMap((step) => {
          const { x = 0, y = 0 } = boxes.get(step.place) ?? {};
          const below = (index: number) => ({
            x: x + ENDING.indent,
            y: y + (index + 1) * (BOX.height + ENDING.gap),
            width: BOX.width - ENDING.indent,
            height: BOX.height,
          });
          return [box(step, { x, y, ...BOX }), ...step.endings.map((one, index) => box(one, below(index), one.branch))];
        })}
      </svg>
    </div>
  );
}
