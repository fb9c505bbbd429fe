/** The options of a lab for tests and scripts. All are optional. */
export interface LabOptions {
  /** The default is a new unique name. */
  readonly name?: string;
  /** The default is `docker` where an engine answers, otherwise `netns`, otherwise `hollow` (no containers). */
  readonly driver?: 'docker' | 'netns' | 'hollow';
  /** Runs the members in one process. The default driver is then `hollow`. */
  readonly light?: boolean;
  /** The default is 1. */
  readonly nodes?: number;
  /** The number of store members. The default is 1. */
  readonly etcd?: number;
  /** The default is 1. */
  readonly apiservers?: number;
  /** `kubernetes` selects upstream's timings. The default is `lab`, and in a light lab the slower `light`. */
  readonly timings?: 'lab' | 'light' | 'kubernetes';
  /** The path of a configuration file, as for `kubelab up --config`. */
  readonly config?: string;
  /** Further flags of `kubelab up`. */
  readonly flags?: readonly string[];
  /** Images of the host's engine, or image archives, that are loaded into every node. */
  readonly images?: readonly string[];
  /** The folder that holds the lab. The default is a new one, which is removed with the lab. */
  readonly home?: string;
  /** A file, such as `run.html`, into which the lab is recorded when it ends, also when it ends with the process. */
  readonly record?: string;
  /** Called with each line that kubelab prints while the lab starts. */
  readonly onOutput?: (line: string) => void;
}

/** A running lab. `await using lab = await createLab()` removes it at the end of the block. */
export interface Lab extends AsyncDisposable {
  readonly name: string;
  /** The path of its kubeconfig, for `KUBECONFIG`, `--kubeconfig` and every client library. */
  readonly kubeconfig: string;
  /** `KUBECONFIG` and the variables of etcdctl, for the environment of other programs. */
  readonly env: Readonly<Record<string, string>>;
  /** Runs any command of kubelab on this lab and returns its output. Throws an error with the command's error output when it fails. */
  kubelab(...words: readonly string[]): Promise<string>;
  /** Loads images into all nodes. */
  load(...images: readonly string[]): Promise<void>;
  /** Ends a member immediately, as a crash would. The pods of a node die with it. */
  kill(member: string): Promise<void>;
  stop(member: string): Promise<void>;
  start(member: string): Promise<void>;
  /** Freezes a member: it keeps its connections open but does not answer. */
  pause(member: string): Promise<void>;
  resume(member: string): Promise<void>;
  /** Keeps the objects, the files of claims and the list of nodes. It replaces a save of the same name. */
  save(name?: string): Promise<void>;
  /**
   * Goes back to a save, and resolves when its pods are Ready again. Without a name that is the last `save()` without one, or else the lab
   * as it was when first ready. With `restartPods`, unchanged pods are recreated too. It saves no undo.
   */
  reset(name?: string, options?: { readonly restartPods?: boolean }): Promise<void>;
  status(): Promise<LabStatus>;
  /** Stops the lab and removes everything of it. */
  down(): Promise<void>;
}

export interface LabStatus {
  readonly name: string;
  readonly driver: string;
  readonly members: readonly LabMember[];
}

export interface LabMember {
  readonly name: string;
  readonly kind: string;
  readonly state: 'running' | 'paused' | 'restarting' | 'down';
  readonly role?: 'leader' | 'follower' | 'learner';
}

/** Brings a lab up and resolves when it can be used: nodes are Ready and DNS answers. */
export declare function createLab(options?: LabOptions): Promise<Lab>;
