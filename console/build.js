// Writes dist/: the page, its script, its styles, and the licences of the packages in them.
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { build } from "esbuild";

await build({
  entryPoints: ["src/main.tsx", "src/styles/all.css"].map((file) => ({ in: file, out: "console" })),
  outdir: "dist",
  bundle: true,
  minify: true,
  format: "esm",
  target: "es2022",
  legalComments: "none",
  banner: { js: "/* Contains Preact, dagre and uPlot; see licences.txt. */" },
});
copyFileSync("src/index.html", "dist/index.html");

const packages = Object.entries(JSON.parse(readFileSync("package-lock.json", "utf8")).packages);
const licences = packages
  .filter(([folder, entry]) => folder && !entry.dev)
  .map(([folder, { version }]) => {
    const text = readFileSync(`${folder}/LICENSE`, "utf8").replace(/[ \r]+$/gm, "");
    return `== ${folder.replace("node_modules/", "")} ${version}\n\n${text.trim()}\n`;
  });
writeFileSync("dist/licences.txt", ["Dromedary's web console contains these packages.\n", ...licences].join("\n"));
