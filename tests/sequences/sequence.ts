/** The vocabulary of a sequence. It is plain JSON, so that a failure can be printed and replayed. */
import type { Settings } from './settings.ts';

export type Driver = 'hollow' | 'netns' | 'docker';

/** What these sequences have in common with those in `data/`. */
export interface AnySequence {
  readonly driver: Driver;
  readonly release?: string;
  readonly isLight?: boolean;
  readonly steps: readonly { readonly do: string }[];
}

export interface Sequence {
  readonly driver: Driver;
  /** The commit of the release that runs the commands until the step `update`. */
  readonly release?: string;
  readonly isLight?: boolean;
  /** The default is `kubernetes`. */
  readonly timings?: 'lab' | 'light' | 'repair';
  /** True if the lab is a profile of `kubelab minikube`. */
  readonly isMinikube?: boolean;
  readonly steps: readonly Step[];
}

/** An entry of `nodes` in a configuration file. A test chooses a real folder or port for each name. */
export interface Entry {
  readonly name?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly taints?: readonly string[];
  readonly mounts?: readonly string[];
  readonly ports?: readonly string[];
}

export interface Up {
  readonly do: 'up';
  readonly flags?: Settings;
  readonly nodes?: number;
  readonly apiservers?: number;
  readonly mergesKubeconfig?: boolean;
  readonly file?: { readonly nodes?: readonly Entry[]; readonly settings?: Settings };
}

/** A command of kubelab. Without a member, `stop` and `start` act on the whole lab. */
export type Command =
  | Up
  | { readonly do: 'stop' | 'start'; readonly member?: string }
  | { readonly do: 'kill' | 'pause' | 'resume' | 'cut' | 'reconnect'; readonly member: string }
  | { readonly do: 'remove'; readonly node: string; readonly isForced?: boolean }
  | { readonly do: 'save' | 'reset'; readonly name: string }
  | { readonly do: 'backup' | 'restore' | 'load' | 'join' | 'leave' | 'down' | 'minikube node add' }
  | { readonly do: 'minikube addons'; readonly settings: Settings }
  | { readonly do: `minikube node ${'stop' | 'start' | 'delete'}`; readonly node: string };

/** Something that the user does without changing the lab's settings. Without `text`, `configmap` deletes. */
export type UserAction =
  | { readonly do: 'configmap'; readonly name: string; readonly text?: string }
  | { readonly do: 'run pod'; readonly name: string; readonly node: string }
  | { readonly do: 'delete pod'; readonly name: string }
  | { readonly do: 'scale'; readonly replicas: number }
  | { readonly do: 'label' | 'write volume'; readonly node: string; readonly text: string }
  | { readonly do: 'write file'; readonly node: string; readonly path: string; readonly text: string }
  | { readonly do: 'edit kubeconfig'; readonly switchesUser?: boolean }
  | { readonly do: 'expose' | 'update' };

export interface Interruption {
  readonly signal: 'SIGINT' | 'SIGKILL' | 'SIGSTOP';
  /**
   * The signal is sent at the command's nth file change, connection or child process. See `interrupt.cjs`.
   */
  readonly at: number;
  readonly delayMs?: number;
  /** True if the user then runs the same command again. */
  readonly isRepeated?: boolean;
}

export type Step = (Command | UserAction) & { readonly interruption?: Interruption };

/** The releases whose labs are updated. */
export const VERSION_5 = '58443899';
export const VERSION_6 = '8107e705';

export const NODE_FILES = ['/root/note', '/var/lib/shop/note', '/opt/shop/note'];
