import { expect, test } from "bun:test";
import { stripSignature } from "../../src/release/mach-o.ts";

const CODE_BYTES = 8192;
const SIGNATURE_BYTES = 16;

/** A minimal signed Mach-O file: a __LINKEDIT segment and a code signature command. */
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
