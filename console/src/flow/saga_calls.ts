// The API lists each call of a saga as a step. A flow shows the calls that end a step below that step.
import type { Step } from "../api_types";
import { stepName } from "../core/names";

export interface Shown extends Step {
  title: string;
  /** Its compensation and completion. No message passes them on its way forward. */
  endings: Shown[];
}

const isEnding = ({ branch }: Step) => branch === "compensation" || branch === "completion";

function titleOf(step: Step): string {
  if (step.name === "sagaStep") return stepName(step.label) || step.name;
  if (step.name === "sagaWait") return "wait";
  if (!isEnding(step)) return step.name;
  return step.branch === "compensation" ? "undo" : "complete";
}

/** The steps on the way forward. A call and the one `to` that makes it become one step. */
export function forwardSteps(steps: Step[]): Shown[] {
  const shown = new Map<string, Shown>();
  const merged = new Set<Step>();
  for (const step of steps) {
    if (merged.has(step)) continue;
    const one: Shown = { ...step, title: titleOf(step), endings: [] };
    if (step.name === "sagaStep") {
      const [first, second] = steps.filter((child) => child.parent === step.place && !isEnding(child));
      const send = first?.name === "to" && !second ? first : undefined;
      if (send) merged.add(send);
      one.label = send?.label ?? "";
    }
    const actionId = step.id.replace(/[^/]*$/, "action");
    const action = isEnding(step) && steps.find(({ id, parent }) => id === actionId && parent === step.parent);
    const owner = isEnding(step) && shown.get(action ? action.place : step.parent);
    if (owner) owner.endings.push(one);
    else shown.set(step.place, one);
  }
  return [...shown.values()];
}
