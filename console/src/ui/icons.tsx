// Line icons on a grid of 24.

const PATHS = {
  camel: "M5 18v-4c2 0 2-6 5-6s3 6 5 6 2-3 2-7h3M14 14v4",
  overview: "M3 12h4l3-7 4 14 3-7h4",
  routes: "M4 4h6v5H4zM14 15h6v5h-6zM7 9v5a3.5 3.5 0 0 0 3.5 3.5H14",
  dead: "M3 6h18v13H3zM3 7l9 6 9-6",
  sagas: "M4 19h5v-5h5V9h6M17 6l3 3-3 3",
  stores: "M5 6c0-4 14-4 14 0s-14 4-14 0v12c0 4 14 4 14 0V6M5 12c0 4 14 4 14 0",
  jobs: "M4 7l2 2 3-4M4 16l2 2 3-4M13 7h7M13 16h7",
  search: "M17 10.5a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0zM15.5 15.5L20 20",
  system: "M3 5h18v11H3zM9 20h6M12 16v4",
  light:
    "M16 12a4 4 0 1 1-8 0 4 4 0 0 1 8 0zM12 3v1M12 20v1M3 12h1M20 12h1M5.6 5.6l.7.7M17.7 17.7l.7.7M5.6 18.4l.7-.7M17.7 6.3l.7-.7",
  dark: "M20 14.5A8.5 8.5 0 1 1 9.5 4a7 7 0 0 0 10.5 10.5z",
  pause: "M9 6v12M15 6v12",
  play: "M8 6v12l10-6z",
  leave: "M10 4H5v16h5M10 12h10M17 8l4 4-4 4",
  close: "M6 6l12 12M18 6L6 18",
  undo: "M9 14L4 9l5-5M4 9h10a6 6 0 0 1 0 12h-3",
  next: "M9 6l6 6-6 6",
  wait: "M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0zM12 7v5l3 2",
  good: "M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0zM8 12l3 3 5-6",
  info: "M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0zM12 11v5M12 8v.01",
  warn: "M12 4l9.5 16h-19zM12 10v4M12 17v.01",
  bad: "M8 3h8l5 5v8l-5 5H8l-5-5V8zM12 8v5M12 16v.01",
};

export type IconName = keyof typeof PATHS;

export const Icon = ({ name }: { name: IconName }) => (
  <svg class={`icon icon-${name}`} viewBox="0 0 24 24" aria-hidden="true">
    <path d={PATHS[name]} />
  </svg>
);
