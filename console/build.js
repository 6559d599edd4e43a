// Writes dist/: the page, its script, its styles, and the licences of the packages in them. dist-portal/ gets
// the customers' page for webhooks, as one file.
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { build } from "esbuild";

const options = { bundle: true, minify: true, format: "esm", target: "es2022", legalComments: "none" };

await build({
  ...options,
  entryPoints: ["src/main.tsx", "src/styles/all.css"].map((file) => ({ in: file, out: "console" })),
  outdir: "dist",
  banner: { js: "/* Contains Preact, dagre and uPlot; see licences.txt. */" },
});
copyFileSync("src/index.html", "dist/index.html");

const inline = async (file) =>
  (await build({ ...options, entryPoints: [`src/portal/${file}`], write: false })).outputFiles[0].text;
mkdirSync("dist-portal", { recursive: true });
writeFileSync(
  "dist-portal/index.html",
  `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Webhooks</title>
<link rel="icon" href="data:,">
<style>${await inline("portal.css")}</style>
<script type="module">/* Contains Preact (MIT). */${await inline("main.tsx")}</script>
<body><noscript>This page needs JavaScript.</noscript></body>
</html>
`,
);

const packages = Object.entries(JSON.parse(readFileSync("package-lock.json", "utf8")).packages);
const licences = packages
  .filter(([folder, entry]) => folder && !entry.dev)
  .map(([folder, { version }]) => {
    const text = readFileSync(`${folder}/LICENSE`, "utf8").replace(/[ \r]+$/gm, "");
    return `== ${folder.replace("node_modules/", "")} ${version}\n\n${text.trim()}\n`;
  });
writeFileSync("dist/licences.txt", ["Dromedary's web console contains these packages.\n", ...licences].join("\n"));
