import type { DriverName } from '../support/drivers.ts';
import type { Cluster } from './cluster.ts';

/** What one run of a shape's work gets. */
export interface Run {
  /** The number of objects that the shape's `has` describes. */
  readonly size: number;
  /** A name that no other run in this cluster has. */
  readonly name: string;
  /** Scales a count down for `--pods`. */
  readonly scaled: (count: number) => number;
  /** Runs the measured part of the work, which handles `count` objects. */
  readonly measure: (count: number, work: () => Promise<unknown>) => Promise<void>;
  /** Runs steps that restore the cluster, unless this is its last run. */
  readonly undo: (steps: () => Promise<unknown>) => Promise<void>;
}

/** A kind of cluster, and work whose cost per object should not depend on that cluster's size. */
export interface Shape {
  /** The large size. The small one is a tenth of it. */
  readonly size: number;
  /** What the size counts. */
  readonly has: string;
  /** What the cost is divided by. */
  readonly per: string;
  /** Set if the shape needs kubelab's nodes. It then runs in a lab, without a comparison with upstream. */
  readonly lab?: { readonly driver: DriverName; readonly nodes: (size: number) => number };
  /** Shapes with the same value run in one cluster, so they must have the same `size`, `setUp` and `grow`. */
  readonly sharedCluster?: string;
  /** Creates the objects that do not depend on the size. */
  setUp?(cluster: Cluster): Promise<unknown>;
  /** Adds the objects that the cluster lacks at this size. */
  grow?(cluster: Cluster, size: number): Promise<unknown>;
  /** Calls `measure` once, and leaves the cluster as large as it was. */
  work(cluster: Cluster, run: Run): Promise<unknown>;
}

/** The common part of the shapes that only need many running pods. */
export const MANY_PODS = {
  size: 3000,
  has: 'pods',
  sharedCluster: 'many pods',
  grow: (cluster: Cluster, size: number) => cluster.fill(size),
};

export type Shapes = Readonly<Record<string, Shape>>;
