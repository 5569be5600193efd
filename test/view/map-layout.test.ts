import { expect, test } from "bun:test";
import { nodeNames } from "../../src/harness/workloads/test-options.ts";
import { radialTreeLayout, serpentineLayout } from "../../src/view/page/map-layout.ts";

test("the radial tree layout centres the current root and keeps all nodes apart", () => {
  // n0, the original root, was killed and n3 replaced it.
  const children = { n3: [10, 11, 12], n10: [1], n11: [2], n1: [4, 5, 6], n2: [7, 8, 9] };
  const parents = new Map(
    Object.entries(children).flatMap(([parent, nodes]) =>
      nodes.map((node) => [`n${node}`, parent]),
    ),
  );
  const points = radialTreeLayout(nodeNames(13), parents);
  expect(Math.hypot(points[3]?.x ?? 1, points[3]?.y ?? 1)).toBeCloseTo(0);
  const distances = points.flatMap((a, index) =>
    points.slice(index + 1).map((b) => Math.hypot(a.x - b.x, a.y - b.y)),
  );
  expect(Math.min(...distances)).toBeGreaterThan(0.3);
});

test("the serpentine layout spaces consecutive nodes evenly, with the first and last nodes in opposite corners", () => {
  const points = serpentineLayout(25);
  const steps = points.slice(1).map(({ x, y }, index) => {
    const previous = points[index] ?? { x: NaN, y: NaN };
    return Math.hypot(x - previous.x, y - previous.y);
  });
  expect(Math.max(...steps)).toBeCloseTo(Math.min(...steps));
  expect([points[0], points[24]]).toEqual([
    { x: -0.92, y: -0.92 },
    { x: 0.92, y: 0.92 },
  ]);
});
