// Light, dark, or (empty) that of the system.
import { remembered, Shared } from "./shared";

export const theme = remembered("localStorage", "drom.theme");
/** Counts the changes of colours, for what is drawn on a canvas. */
export const repaints = new Shared(0);

function apply() {
  document.documentElement.dataset.theme = theme.value;
  repaints.set(repaints.value + 1);
}

theme.listeners.add(apply);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", apply);
apply();
