// Places panels in the grid without leaving holes.
//
// The panels keep their order, and each goes to the highest free place. If it does not fit there, the
// panels beside that place get wider, or else those above it get taller.

/** @typedef {{ x: number, y: number, width: number, height: number }} Box in columns and rows */

const COLUMNS = 12;

/** Returns the highest free place. @param {Box[]} boxes */
function firstGap(boxes) {
  const depths = Array.from({ length: COLUMNS }, (_, x) =>
    Math.max(0, ...boxes.map((b) => (b.x <= x && x < b.x + b.width ? b.y + b.height : 0))),
  );
  const y = Math.min(...depths);
  const x = depths.indexOf(y);
  const end = depths.findIndex((depth, i) => i > x && depth > y);
  return { x, y, width: (end < 0 ? COLUMNS : end) - x };
}

/** Closes a gap, or makes it one row shallower. @param {Box[]} boxes @param {ReturnType<typeof firstGap>} gap */
function close(boxes, { x, y, width }) {
  /** The panels that begin in the gap's row and reach it without a break. @type {Box[]} */
  const beside = [];
  for (const b of boxes.toReversed())
    if (b.y === y && b.x + b.width === (beside[0]?.x ?? x)) beside.unshift(b);

  if (!beside.length) {
    for (const b of boxes) if (b.y + b.height === y && b.x >= x && b.x < x + width) b.height++;
    return;
  }

  const before = beside.reduce((sum, b) => sum + b.width, 0);
  const first = beside[0].x;
  const stretched = (/** @type {number} */ edge) =>
    first + Math.round(((edge - first) * (before + width)) / before);
  for (const b of beside) {
    b.width = stretched(b.x + b.width) - stretched(b.x);
    b.x = stretched(b.x);
  }
}

/** Returns a box for each panel. Together they fill a rectangle. @param {{ width?: number, height?: number }[]} panels */
export function layout(panels) {
  /** @type {Box[]} */
  const boxes = [];
  /** @param {number} width */
  function makeRoom(width) {
    for (let gap = firstGap(boxes); gap.width < width; gap = firstGap(boxes)) close(boxes, gap);
  }

  for (const { width = 6, height = 2 } of panels) {
    makeRoom(width);
    boxes.push({ ...firstGap(boxes), width, height });
  }
  makeRoom(COLUMNS);
  return boxes;
}
