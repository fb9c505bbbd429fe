/** The vocabulary of a sequence that checks data. It is plain JSON, so that a failure can be replayed. */

export interface DataSequence {
  readonly driver: 'netns' | 'docker';
  /** The commit of the release that runs the commands until the step `update`. */
  readonly release?: string;
  readonly isLight?: boolean;
  readonly steps: readonly Step[];
}

/** The last release whose saves have no record of `hostPath` and `local` volumes. */
export const VERSION_7 = '1d5e4e455';

/** The second node is the one that is added and removed. */
export const NODES = ['node-1', 'node-2'] as const;
export type NodeName = (typeof NODES)[number];

/**
 * A volume is a claim of a built-in class, or a type and a path on the node. `pv` is a `hostPath`
 * PersistentVolume, `pod` is a pod's own `hostPath` volume, and `host` is a folder in the node's `mounts`.
 * Each type has paths inside and outside the folders that the `docker` driver keeps in volumes.
 */
export const VOLUMES = [
  'standard',
  'shared',
  'local:/mnt/disks/one',
  'local:/disks/one',
  'pv:/data/pv',
  'pv:/pv/one',
  'pod:/srv/shop',
  'pod:/var/lib/shop',
  'pod:/opt/shop',
  'pod:/shop',
  // This one contains two others.
  'pod:/mnt',
  'host:/mnt/from-host',
] as const;
export type Volume = (typeof VOLUMES)[number];
export const HOST_VOLUME = 'host:/mnt/from-host';

export const typeOf = (volume: Volume) => volume.replace(/:.*/, '');
export const pathOf = (volume: Volume): string | undefined => volume.split(':')[1];

export interface PodOptions {
  readonly node: NodeName;
  readonly volumes: readonly Volume[];
  /** True if the pod keeps running transactions in a database on its first volume. */
  readonly hasDatabase?: boolean;
  /** A folder with the node's own files that the pod mounts too, as a monitoring agent does. */
  readonly nodeFolder?: '/' | '/etc';
}

/** `run pod` and `write` put the text into each volume of the pod. `static pod` without a text deletes. */
export type UserAction =
  | ({ readonly do: 'run pod'; readonly name: string; readonly text: string } & PodOptions)
  | { readonly do: 'write'; readonly name: string; readonly text: string }
  | { readonly do: 'delete pod'; readonly name: string }
  | { readonly do: 'static pod'; readonly node: NodeName; readonly text?: string };

export type Command =
  | { readonly do: 'up'; readonly nodes: number }
  | { readonly do: 'save' | 'reset' | 'backup' | 'restore'; readonly name: string }
  | { readonly do: 'remove'; readonly deletesData?: boolean }
  /** Stops and starts the lab. In between, `docker system prune` may remove its containers. */
  | { readonly do: 'restart'; readonly removesContainers?: boolean }
  | { readonly do: 'load' | 'update' | 'down' };

export interface PowerCut {
  readonly is: 'power cut';
  /** The command's nth effect: see `interrupt.cjs`. By default, the power fails right after the step. */
  readonly at?: number;
  /** True if the file system has just committed its journal: new files then exist, but may be empty. */
  readonly hasCommitted?: boolean;
}

/** What goes wrong around a step. */
export type Fault =
  PowerCut | { readonly is: 'disk filled by a pod' | 'disk filled by the host' | 'second node down' };

export type Step = (Command | UserAction) & { readonly fault?: Fault };

export function isUserAction(step: Step): step is UserAction & Step {
  return step.do === 'write' || step.do.endsWith(' pod');
}
