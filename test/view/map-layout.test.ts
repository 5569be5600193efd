import { expect, test } from "bun:test";
import { nodeNames } from "../../src/tester/workloads/test-options.ts";
import { radialTree, winding } from "../../src/view/page/map-layout.ts";

test("radialTree centres the live root, not a killed one, and keeps nodes apart", () => {
  // n0, the original root, was killed and n3 replaced it.
  const children = { n3: [10, 11, 12], n10: [1], n11: [2], n1: [4, 5, 6], n2: [7, 8, 9] };
  const parents = new Map(
    Object.entries(children).flatMap(([parent, all]) => all.map((node) => [`n${node}`, parent])),
  );
  const points = radialTree(nodeNames(13), parents);
  expect(Math.hypot(points[3]?.x ?? 1, points[3]?.y ?? 1)).toBeCloseTo(0);
  const distances = points.flatMap((one, place) =>
    points.slice(place + 1).map((other) => Math.hypot(one.x - other.x, one.y - other.y)),
  );
  expect(Math.min(...distances)).toBeGreaterThan(0.3);
});

test("the serpentine layout spaces consecutive nodes evenly and ends in opposite corners", () => {
  const points = winding(25);
  const steps = points.slice(1).map(({ x, y }, place) => {
    const before = points[place] ?? { x: NaN, y: NaN };
    return Math.hypot(x - before.x, y - before.y);
  });
  expect(Math.max(...steps)).toBeCloseTo(Math.min(...steps));
  expect([points[0], points[24]]).toEqual([
    { x: -0.92, y: -0.92 },
    { x: 0.92, y: 0.92 },
  ]);
});
