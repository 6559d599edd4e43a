// Turns the tree of a route's steps into boxes and arrows, placed by dagre.
import { type EdgeLabel, Graph, type GraphLabel, layout, type NodeLabel, type Point } from "@dagrejs/dagre";
import type { Route, Step } from "../api_types";

export const BOX = { width: 300, height: 50 };
const MARGIN = 12;
const LABEL_CHARACTERS = 36;

export interface Drawing {
  width: number;
  height: number;
  /** The upper left corner of each place. */
  boxes: Map<string, Point>;
  /** One around each step that has steps inside. */
  frames: (Point & { width: number; height: number })[];
  arrows: (Point & { path: string; label: string })[];
}

function groupBy(steps: Step[], key: (step: Step) => string): Map<string, Step[]> {
  const groups = new Map<string, Step[]>();
  for (const step of steps) groups.set(key(step), [...(groups.get(key(step)) ?? []), step]);
  return groups;
}

/** Whether a message can pass the step without entering any of its branches. */
const canSkip = (step: Step, branches: string[]) =>
  step.name === "filter" || (step.name === "choice" && !branches.includes("otherwise"));

function curve(points: Point[]): string {
  return points
    .map(({ x, y }, index) => {
      const from = points[index - 1];
      return from ? `C${from.x} ${(from.y + y) / 2} ${x} ${(from.y + y) / 2} ${x} ${y}` : `M${x} ${y}`;
    })
    .join("");
}

export function draw(route: Route): Drawing {
  const graph = new Graph<GraphLabel, NodeLabel, EdgeLabel>({ compound: true });
  graph.setGraph({ nodesep: 24, edgesep: 24, ranksep: 20, marginx: MARGIN, marginy: MARGIN });
  const inside = groupBy(route.steps ?? [], ({ parent }) => parent);
  const labels = new Map<string, string>();

  /** Connects the branches of `place`, and returns the places at which they end. */
  const addBranches = (place: string, steps: Step[], frame?: string): string[] =>
    // dagre puts the branch that was added last on the left.
    [...groupBy(steps, ({ branch }) => branch)].reverse().flatMap(([branch, listed]) => {
      // A saga goes back from its last step.
      const sequence = branch === "compensation" ? listed.toReversed() : listed;
      let ends = [place];
      for (const step of sequence) {
        graph.setNode(step.place, { ...BOX });
        const label = step === sequence[0] ? branch : "";
        const text = label.length > LABEL_CHARACTERS ? `${label.slice(0, LABEL_CHARACTERS - 1)}…` : label;
        labels.set(step.place, text);
        for (const end of ends)
          graph.setEdge(end, step.place, {
            weight: ends.length > 1 ? 1 : 4,
            ...(text && { width: text.length * 6.6, height: 18, labelpos: "c" }),
          });
        ends = addStep(step, frame);
      }
      return ends;
    });

  const addStep = (step: Step, outer?: string): string[] => {
    const children = inside.get(step.place);
    const frame = children ? `frame ${step.place}` : outer;
    if (children && frame) graph.setNode(frame, { width: 0, height: 0 });
    if (children && frame && outer) graph.setParent(frame, outer);
    if (frame) graph.setParent(step.place, frame);
    if (!children) return step.name === "stop" ? [] : [step.place];
    const ends = addBranches(step.place, children, frame);
    const branches = children.map(({ branch }) => branch);
    return canSkip(step, branches) ? [...ends, step.place] : ends;
  };

  graph.setNode(route.place, { ...BOX });
  addBranches(route.place, inside.get("") ?? []);
  layout(graph);

  const corner = (name: string) => {
    const { x = 0, y = 0, width, height } = graph.node(name);
    return { x: x - width / 2, y: y - height / 2, width, height };
  };
  const isFrame = (name: string) => name.startsWith("frame ");
  const places = graph.nodes().filter((name) => !isFrame(name));
  return {
    width: Math.max(...graph.nodes().map((name) => corner(name).x + corner(name).width)) + MARGIN,
    height: graph.graph().height ?? 0,
    boxes: new Map(places.map((place) => [place, corner(place)])),
    frames: graph.nodes().filter(isFrame).map(corner),
    arrows: graph.edges().map((edge) => {
      const { points = [], x = 0, y = 0 } = graph.edge(edge);
      const [from, to] = [corner(edge.v), corner(edge.w)];
      const start = { x: from.x + BOX.width / 2, y: from.y + BOX.height };
      const end = { x: to.x + BOX.width / 2, y: to.y - 1 };
      return { x, y, path: curve([start, ...points.slice(1, -1), end]), label: labels.get(edge.w) ?? "" };
    }),
  };
}
