/** The options for creating a lab from a test or script. All are optional. */
export interface LabOptions {
  /** The default is a new unique name. */
  readonly name?: string;
  /**
   * The default is `docker` if a container engine is running, and otherwise `netns`. `hollow` nodes run no
   * containers.
   */
  readonly driver?: 'docker' | 'netns' | 'hollow';
  /** Runs the members in one process. The default driver is then `hollow`. */
  readonly light?: boolean;
  /** The number of nodes. The default is 1. */
  readonly nodes?: number;
  /** The number of etcd members. The default is 1. */
  readonly etcd?: number;
  /** The default is 1. */
  readonly apiservers?: number;
  /**
   * The set of timings to use. `kubernetes` selects the timings of upstream Kubernetes. The default is `lab`.
   * If the `light` option is set, the default is the slower `light` set.
   */
  readonly timings?: 'lab' | 'light' | 'repair' | 'kubernetes';
  /** The path of a configuration file, as for `kubelab up --config`. */
  readonly config?: string;
  /** Further flags of `kubelab up`. */
  readonly flags?: readonly string[];
  /**
   * Images to load into every node. Each is the name of an image in the host's container engine, or the path
   * of an image archive.
   */
  readonly images?: readonly string[];
  /**
   * CustomResourceDefinitions to install: objects, or the paths of files, folders or kustomizations. They are
   * established when `createLab` resolves, and `reset()` keeps them.
   */
  readonly crds?: readonly (string | object)[];
  /**
   * Aborts the start: `createLab` removes what it has started, and rejects. Has no effect once the lab is
   * ready.
   */
  readonly signal?: AbortSignal;
  /** The folder that holds the lab. The default is a new one, which is removed with the lab. */
  readonly home?: string;
  /**
   * A file, such as `run.html`, to write a recording of the lab to. It is written when the lab is removed or
   * the process exits.
   */
  readonly record?: string;
  /** Called with each line that kubelab prints while the lab starts. */
  readonly onOutput?: (line: string) => void;
}

/** A running lab. `await using lab = await createLab()` removes it at the end of the block. */
export interface Lab extends SharedLab, AsyncDisposable {
  /** Stops the lab and deletes all its data. */
  down(): Promise<void>;
}

/** Identifies a lab. It is plain JSON, so that it can be passed to other processes. */
export interface LabHandle {
  readonly name: string;
  readonly home: string;
}

/** Everything that you can do with a running lab, except removing it. */
export interface SharedLab {
  readonly name: string;
  /** The argument of `attachLab`. */
  readonly handle: LabHandle;
  /**
   * The path of the lab's kubeconfig file, for use with `KUBECONFIG`, `--kubeconfig` or any client library.
   */
  readonly kubeconfig: string;
  /** Environment variables to pass to other programs: `KUBECONFIG` and the etcdctl settings. */
  readonly env: Readonly<Record<string, string>>;
  /**
   * Runs a kubelab command on this lab and returns its stdout. If the command fails, throws an error that
   * contains its stderr.
   */
  kubelab(...words: readonly string[]): Promise<string>;
  /** Loads images into all nodes. */
  load(...images: readonly string[]): Promise<void>;
  /** Kills a node or component to simulate a crash. Killing a node also kills its pods. */
  kill(member: string): Promise<void>;
  /** Stops a node or component gracefully. A node terminates its pods first. */
  stop(member: string): Promise<void>;
  /** Starts a node or component, and resolves when it works. Rejects with its error if it crashes. */
  start(member: string): Promise<void>;
  /** Freezes a node or component: its connections stay open, but it does not respond. */
  pause(member: string): Promise<void>;
  /** Unfreezes a paused node or component. */
  resume(member: string): Promise<void>;
  /** Saves the objects, the volume data and the list of nodes. Replaces a save of the same name. */
  save(name?: string): Promise<void>;
  /**
   * Restores a save, and resolves when its pods are Ready. The default is the last unnamed `save()`, or else
   * the lab's initial state. With `restartPods`, unchanged pods are recreated too. The reset cannot be
   * undone.
   */
  reset(name?: string, options?: { readonly restartPods?: boolean }): Promise<void>;
  /** Returns the state of every node and component, like `kubelab status --json`. */
  status(): Promise<LabStatus>;
}

export interface LabStatus {
  readonly name: string;
  readonly driver: string;
  readonly members: readonly LabMember[];
  /** Only present if there is a problem, such as a full disk. */
  readonly problems?: readonly string[];
  /** Only present if a component's watches keep failing. */
  readonly failingWatches?: readonly {
    readonly member: string;
    readonly component: string;
    readonly resources: readonly string[];
    readonly since: string;
    readonly error: string;
  }[];
  /** Only present if the watches of a member could not be checked. */
  readonly uncheckedWatches?: readonly string[];
}

export interface LabMember {
  readonly name: string;
  readonly kind: string;
  readonly state: 'running' | 'paused' | 'restarting' | 'down';
  readonly role?: 'leader' | 'follower' | 'learner';
  /** Only present while the member, or `process` on a node, keeps crashing. */
  readonly crashLoop?: { readonly process?: string; readonly restarts?: number; readonly lastError: string };
}

/** Starts a lab, and resolves when its nodes are Ready and DNS responds. */
export declare function createLab(options?: LabOptions): Promise<Lab>;

/** Connects to a lab that another process has created, and leaves its removal to that process. */
export declare function attachLab(handle: LabHandle): Promise<SharedLab>;
