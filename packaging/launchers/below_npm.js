// below_npm.js PROGRAM ARGS...: stands between npm or Yarn and the program. A terminal sends Ctrl-C to both, and npm passes
// its signal on. That second signal would end drom at once, so it stops here.
"use strict";
const { spawn } = require("node:child_process");
const { readFileSync } = require("node:fs");
const { signals } = require("node:os").constants;

function isInForeground() {
  // qemu-user invents /proc/self/stat, with 0 for both groups.
  const stat = readFileSync("/proc/thread-self/stat", "utf8");
  const [, , group, , , groupOfTerminal] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return group === groupOfTerminal;
}

process.on("SIGINT", () => isInForeground() || drom.kill("SIGINT"));
process.on("SIGTERM", () => drom.kill("SIGTERM"));
const drom = spawn(process.argv[2], process.argv.slice(3), { stdio: "inherit" });

drom.on("exit", (code, signal) => {
  process.exitCode = code ?? 128 + signals[signal];
  if (!signal) return;
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
});
