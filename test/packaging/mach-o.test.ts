import { expect, test } from "bun:test";
import { chmodSync, cpSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { removeStaleSignature, stripSignature } from "../../src/packaging/mach-o.ts";
import { emptyDirectory } from "../support/directory.ts";

const ROOT = join(import.meta.dir, "../..");
const directory = emptyDirectory();

const CODE_BYTES = 8192;
const SIGNATURE_BYTES = 16;

/**
 * A minimal signed Mach-O file for x64. It has two load commands: one for the __LINKEDIT segment,
 * and one for the code signature.
 */
function machO(): Buffer {
  const file = Buffer.alloc(CODE_BYTES + SIGNATURE_BYTES, "code");
  const header = [0xfeedfacf, 0x1000007, 0, 2, 2, 72 + 16, 0, 0];
  const segment = [0x19, 72, ...Array<number>(16).fill(0)];
  [...header, ...segment, 0x1d, 16, CODE_BYTES, SIGNATURE_BYTES].forEach((value, index) => {
    file.writeUInt32LE(value, 4 * index);
  });
  file.write("__LINKEDIT", 32 + 8);
  file.writeBigUInt64LE(4096n, 32 + 40);
  file.writeBigUInt64LE(BigInt(file.length - 4096), 32 + 48);
  return file;
}

test("removes the signature and its load command", () => {
  const signed = machO();
  const stripped = stripSignature(signed);
  expect([stripped.readUInt32LE(16), stripped.readUInt32LE(20)]).toEqual([1, 72]);
  expect(stripped.readBigUInt64LE(32 + 48)).toBe(BigInt(CODE_BYTES - 4096));
  expect(stripped.subarray(32 + 72, 32 + 72 + 16)).toEqual(Buffer.alloc(16));
  expect(stripped.subarray(32 + 72 + 16)).toEqual(signed.subarray(32 + 72 + 16, CODE_BYTES));
});

test("rejects a file that does not end with a signature", () => {
  for (const file of [Buffer.alloc(64), stripSignature(machO())]) {
    expect(() => stripSignature(file)).toThrow("the file does not end with one");
  }
});

test("does not change an arm64 executable, or an executable for another operating system", () => {
  const arm64 = machO();
  arm64.writeUInt32LE(0x100000c, 4);
  for (const bytes of [arm64, Buffer.from("\x7fELF")]) {
    writeFileSync(`${directory}/eddy`, bytes);
    removeStaleSignature(`${directory}/eddy`);
    expect(readFileSync(`${directory}/eddy`).equals(bytes)).toBe(true);
  }
});

test("the Makefile strips the signature after Bun compiles an executable for an Intel Mac", () => {
  for (const file of ["Makefile", "tsconfig.json", "src/packaging/mach-o.ts"]) {
    cpSync(join(ROOT, file), join(directory, file));
  }
  mkdirSync(`${directory}/dist`);
  writeFileSync(`${directory}/signed`, machO());
  chmodSync(`${directory}/signed`, 0o755);
  const scripts = { compile: "/bin/cp signed dist/eddy" };
  writeFileSync(`${directory}/package.json`, JSON.stringify({ scripts }));
  const args = ["--old-file=node_modules/.installed", `BUN='${process.execPath}'`, "dist/eddy"];
  expect(Bun.spawnSync(["make", ...args], { cwd: directory }).exitCode).toBe(0);
  expect(readFileSync(`${directory}/dist/eddy`).equals(stripSignature(machO()))).toBe(true);
  expect(statSync(`${directory}/dist/eddy`).mode & 0o100).toBe(0o100);
});
