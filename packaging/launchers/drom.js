#!/bin/sh
':' //; here=$(readlink -f "$0") && exec sh "${here%/*}/drom.sh" "$@"
// The command `drom` of the npm package. For sh, it ends at the line above. Yarn gives it to Node.js whatever its first line says,
// and keeps the package of the architecture where only Node.js finds it.
const { dirname, join } = require("node:path");

let folder = __dirname;
try {
  folder = dirname(require.resolve(`drom-linux-${process.arch}/package.json`));
} catch {
  // This is that package, or drom.sh says that it is missing.
}
process.argv.splice(2, 0, "/bin/sh", join(folder, "drom.sh"));
require("./below_npm.js");
