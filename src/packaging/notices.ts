/** Generates NOTICES: the third-party software in the executable, with its licences. */

import { join } from "node:path";
import packageJson from "../../package.json";
import { bundledPackages } from "../view/bundle.ts";

const ROOT = join(import.meta.dir, "../..");

/** Returns the text of NOTICES. Rejects if a bundled package has no LICENSE file. */
export async function makeNotices(): Promise<string> {
  const [, bunVersion] = packageJson.packageManager.split("@");
  const bunLicence = await Bun.file(
    join(ROOT, "node_modules/bun-types/docs/project/license.mdx"),
  ).text();
  const lgpl = await Bun.file(join(import.meta.dir, "LGPL-2.1.txt")).text();
  const packages = await Promise.all(bundledPackages().map(describePackage));
  return [
    "In addition to eddy itself (see LICENSE), the eddy executable contains:\n",
    `- Bun ${bunVersion}, with JavaScriptCore and other libraries\n`,
    "- the packages listed at the end of this file, bundled into the HTML pages that eddy generates\n",
    "You can rebuild eddy with a different Bun, and therefore a different JavaScriptCore: `make build`\n" +
      "uses the version in package.json, and `bun build --compile-executable-path` accepts any other.\n",
    section(`Bun ${bunVersion}`),
    withoutFrontMatter(bunLicence),
    section("GNU Lesser General Public License 2.1 (JavaScriptCore, TinyCC)"),
    lgpl,
    ...packages,
  ].join("\n");
}

async function describePackage(name: string): Promise<string> {
  const directory = join(ROOT, "node_modules", name);
  const { version } = await Bun.file(join(directory, "package.json")).json();
  return `${section(`${name} ${version}`)}\n${await Bun.file(join(directory, "LICENSE")).text()}`;
}

function section(title: string): string {
  return `\n${"=".repeat(80)}\n${title}\n${"=".repeat(80)}\n`;
}

function withoutFrontMatter(page: string): string {
  return page.replace(/^---\n[^]*?\n---\n/u, "");
}
