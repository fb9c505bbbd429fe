import type { MemberPaths } from '../core/member-command.ts';
import type { MemberPlan } from '../core/plan.ts';
import type { StartedWith } from '../core/restarts.ts';
import type { DriverLab, LabState } from '../folder/folder.ts';
import type { DebugRequest } from './edited-code.ts';
import type { Place } from './volume-archive.ts';

/** The path of the Docker socket inside a node. */
export const DOCKER_SOCKET = '/run/docker.sock';

/** The path inside a node of the file with the pid of the process that runs the node's components. */
export const NODE_PID_FILE = '/run/kubelab-node.pid';

export type MemberState = 'running' | 'paused' | 'restarting' | 'down';

export interface MemberStatus {
  readonly state: MemberState;
  /** The pid of the member's main process on the host, if it has one. */
  readonly pid?: number | undefined;
  /** Whether the member was cut off from the others on request. */
  readonly isCut?: boolean | undefined;
  /** The id of the member's container, if it runs in one. */
  readonly container?: string | undefined;
  /** The number of times that the member has exited and been restarted. */
  readonly restarts?: number | undefined;
  /** True if the member has exited several times, and has not run for ten seconds since. */
  readonly isCrashing?: boolean | undefined;
  /**
   * The version of kubelab that runs the member, or that would run it again without an update. It is empty
   * for releases until 0.7.0. A static pod has none, because it runs its node's version.
   */
  readonly version?: string | undefined;
  /** Unknown for a static pod. */
  readonly startedWith?: StartedWith | undefined;
}

export type { DriverLab };

export interface StartOptions {
  /**
   * If true, certificates and kubeconfigs that the user has removed from a control-plane node are not
   * restored.
   */
  readonly keepsFilesMissing?: boolean;
  /** Reports a step that can take minutes. */
  readonly tell?: ((line: string) => void) | undefined;
}

export interface TerminalOptions {
  /**
   * True if the command will be run in the user's terminal by `runHere`. It then gets a TTY if one is
   * available.
   */
  readonly isHere?: boolean;
}

/**
 * Runs members as containers, in namespaces or as plain processes. Every method can be repeated after an
 * interruption: it completes the missing parts and leaves the existing ones alone.
 */
export interface Driver {
  /** Prepares the networks, volumes and images that all members need. `tell` prints a progress message. */
  prepare(lab: DriverLab, tell: (line: string) => void): Promise<void>;
  /**
   * Waits for the lab's container engine, if there is one. Returns the engine's current time, because a
   * virtual machine's clock lags behind after the host has slept.
   */
  wake?(tell: (line: string) => void): Promise<number>;
  /** Starts these members in this order. Running members are left alone. */
  start(lab: DriverLab, members: readonly MemberPlan[], options?: StartOptions): Promise<void>;
  /** Stops the member gracefully. */
  stop(lab: DriverLab, member: MemberPlan): Promise<void>;
  /**
   * Makes the next processes of these members run the checkout's current code. Replaces any earlier `debug`.
   */
  updateCode(lab: DriverLab, members: readonly MemberPlan[], debug?: DebugRequest): Promise<void>;
  /** Stops these members gracefully and starts them again, without building an image. */
  restart(lab: DriverLab, members: readonly MemberPlan[]): Promise<void>;
  /** Kills the member, as in a crash. A node's pods are killed with it. */
  kill(lab: DriverLab, member: MemberPlan): Promise<void>;
  /** Kills the member and deletes its data, because it is being removed from the lab. */
  discard(lab: DriverLab, member: MemberPlan): Promise<void>;
  /**
   * Replaces the network namespace of a node that is down. A container needs no such step, because it gets a
   * new one at each start.
   */
  renewNetwork?(lab: DriverLab, node: MemberPlan): Promise<void>;
  pause(lab: DriverLab, member: MemberPlan): Promise<void>;
  resume(lab: DriverLab, member: MemberPlan): Promise<void>;
  /** Cuts a member off from the lab's network. It keeps running, but cannot be reached. */
  cut(lab: DriverLab, member: MemberPlan): Promise<void>;
  reconnect(lab: DriverLab, member: MemberPlan): Promise<void>;
  status(lab: DriverLab): Promise<ReadonlyMap<string, MemberStatus>>;
  /** Kills the processes of a lab whose supervisor has died. Does nothing in a healthy lab. */
  clearLeftovers(lab: DriverLab): Promise<void>;
  /** Stops all members and their supervisor, in reverse start order. Their data is kept. */
  stopAll(lab: DriverLab): Promise<void>;
  /** Returns the command that writes a member's log to standard output. */
  logCommand(lab: DriverLab, member: MemberPlan, follow: boolean): Promise<readonly string[]>;
  lastLines(lab: DriverLab, member: MemberPlan): Promise<readonly string[]>;
  /**
   * Returns the command that runs `docker <args>` against a node's engine, or against another socket on the
   * node.
   */
  dockerCommand(
    lab: DriverLab,
    node: MemberPlan,
    args: readonly string[],
    options?: TerminalOptions & { readonly socket?: string },
  ): Promise<readonly string[]>;
  /** Returns the command that runs `kubelab <words>` on a node. */
  kubelabOnNode(lab: DriverLab, node: MemberPlan, words: readonly string[]): Promise<readonly string[]>;
  /** Returns the command that runs `args` in the member's container or namespaces. */
  shellCommand(
    lab: DriverLab,
    member: MemberPlan,
    args: readonly string[],
    options?: TerminalOptions,
  ): Promise<readonly string[]>;
  /** Returns the paths of the member's folders, as seen by a command from `shellCommand`. */
  pathsOf(lab: DriverLab, member: MemberPlan): MemberPaths;
  /**
   * Copies an entry of the member's data folder to `target` on this machine. The member need not be running.
   */
  copyData(lab: DriverLab, member: MemberPlan, entry: string, target: string): Promise<void>;
  /** Replaces the data of a stopped etcd member with what `write` puts into an empty folder. */
  replaceEtcdData(
    lab: DriverLab,
    member: MemberPlan,
    write: (folder: string) => Promise<void>,
  ): Promise<void>;
  /** Returns the folders that store persistent volume data: one per node, plus the shared folder. */
  volumePlaces(lab: DriverLab): Promise<Place[]>;
  /**
   * Kills these controller managers and schedulers for the duration of a reset. Returns a function that
   * starts them again.
   */
  hold(lab: DriverLab, members: readonly MemberPlan[]): Promise<() => Promise<void>>;
  /**
   * Reports whether the node's DNS answers a query for the name, even if with an error. If not, `onError`
   * gets the reason.
   */
  resolves(
    lab: DriverLab,
    node: MemberPlan,
    name: string,
    onError?: (error: unknown) => void,
  ): Promise<boolean>;
  /** Stops all members and removes everything except the lab's folder. */
  destroy(lab: DriverLab, options: { readonly images: boolean }): Promise<void>;
}

/**
 * A lab together with its driver. Every command operates on this type, except `kubelab up` when it creates a
 * new lab.
 */
export interface OpenLab extends DriverLab {
  readonly state: LabState;
  readonly driver: Driver;
}

/** Whether a driver works on this machine, and if not, the reason and a hint. */
export type Probe = { readonly ok: true } | { readonly ok: false; readonly why: string };
