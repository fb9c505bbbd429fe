/**
 * Pure functions that choose the board's layout from its width and content. A node is drawn as a large box
 * with pod names if there are few nodes, as a small box with dots if there are many, and as a bar if there
 * are very many. The selected node always shows its pod names.
 */
export type Density = 'names' | 'tiles' | 'dots' | 'bars';

export interface BoardLayout {
  readonly columns: number;
  readonly density: Density;
  /** Whether a node's header has room for more than the name. */
  readonly isRoomy: boolean;
}

export interface BoardInput {
  readonly widthPx: number;
  /** The number of pods on each node. */
  readonly podCounts: readonly number[];
  /** The user's zoom, as an offset from the automatic level of detail. Positive values show more detail. */
  readonly zoom: number;
}

const DENSITIES: readonly Density[] = ['names', 'tiles', 'dots', 'bars'];
/** The minimum width of a node's box at each density. */
const BOX_PX: Readonly<Record<Density, number>> = { names: 250, tiles: 170, dots: 112, bars: 104 };
/** The maximum number of pod names in one box. */
const NAMES_MAX = 14;
/** With more nodes than this, the board shows no names. */
const NAMED_NODES_MAX = 12;
const TILED_NODES_MAX = 40;
const TILES_MAX = 60;
const DOTTED_NODES_MAX = 150;
const DOTS_MAX = 120;

export function layoutBoard({ widthPx, podCounts, zoom }: BoardInput): BoardLayout {
  const most = Math.max(0, ...podCounts);
  const nodes = podCounts.length;
  const limits = [
    [NAMED_NODES_MAX, NAMES_MAX],
    [TILED_NODES_MAX, TILES_MAX],
    [DOTTED_NODES_MAX, DOTS_MAX],
  ] as const;
  const fitting = limits.findIndex(([nodesMax, podsMax]) => nodes <= nodesMax && most <= podsMax);
  const furthest = DENSITIES.length - 1;
  const place = (fitting < 0 ? furthest : fitting) - zoom;
  const density = DENSITIES[Math.min(furthest, Math.max(0, place))] ?? 'dots';
  const columnsMax = Math.max(1, Math.floor(widthPx / BOX_PX[density]));
  return {
    columns: evenColumns(nodes, columnsMax),
    density,
    isRoomy: density === 'names' || density === 'tiles',
  };
}

/**
 * Returns the fewest columns that fit `count` boxes in the same number of rows as `most` columns would. This
 * evens out the rows: eight boxes look better in two rows of four than in rows of six and two.
 */
function evenColumns(count: number, most: number): number {
  if (count <= most) return Math.max(1, count);
  return Math.ceil(count / Math.ceil(count / most));
}
