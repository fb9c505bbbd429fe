import type { Clock, Logger, Timer } from '@kubelab/component-base';
import type { LabFolder, LabState } from '@kubelab/lab';
import {
  describeMember,
  findMember,
  firstToStart,
  isNodeName,
  type LabPlan,
  type MemberPlan,
  SUPERVISOR,
  withoutStandby,
} from '@kubelab/lab/plan';
import {
  codeVersion,
  ProcessManager,
  processSpec,
  recordPids,
  type Spawn,
  spawnProcess,
} from '@kubelab/lab/processes';
import { MemberHost } from './shared/member-host.ts';
import { SharedProcesses } from './shared/shared-processes.ts';

/**
 * `up` starts the standby replicas once the lab is ready. If `up` was interrupted, the supervisor starts them
 * after this delay.
 */
const STANDBY_DELAY_MS = 20_000;
/**
 * Some components cannot start until the lab's RBAC roles exist in the upstream API server. `up` normally
 * starts these components. If `up` was interrupted, the supervisor starts them after this delay.
 */
const ROLES_DELAY_MS = 60_000;

/** Keeps the members of one lab running as processes. */
export class KeptMembers {
  readonly folder: LabFolder;
  readonly clock: Clock;
  readonly log: Logger;
  readonly manager: ProcessManager;
  /** Runs the members of a light lab in this process. */
  readonly host: MemberHost;
  readonly #codeVersion = codeVersion();
  #freshProcessCount = 0;
  #recorded = Promise.resolve();
  #isRecordDue = false;
  #lastState: LabState | undefined;
  #standbyTimer: Timer | undefined;

  /** `nameServer` is the address at which nodes reach the host's resolver. */
  constructor(folder: LabFolder, clock: Clock, log: Logger, nameServer = '') {
    this.folder = folder;
    this.clock = clock;
    this.log = log;
    this.host = new MemberHost(clock);
    const sharedProcesses = new SharedProcesses(clock);
    const spawn: Spawn = (name, spec) => {
      this.#record();
      if (spec.shared?.process === SUPERVISOR) return this.host.start(spec.shared);
      return spec.shared === undefined
        ? spawnProcess(name, { ...spec, env: { ...spec.env, KUBELAB_NAME_SERVER: nameServer } })
        : sharedProcesses.start(name, spec.shared, spec);
    };
    this.manager = new ProcessManager(spawn, clock, log);
  }

  /**
   * Starts all members except those that the user has stopped. Required members start immediately, and the
   * others later.
   */
  async startAll(): Promise<LabPlan> {
    const state = await this.#readState();
    const { needed, standby } = withoutStandby(
      state.plan.members.filter(({ name }) => !state.down.includes(name)),
    );
    const first = firstToStart(state.plan, needed);
    const rest = needed.filter((member) => !first.includes(member));
    this.#startWanted(state, first);
    // Read the state again, because the user may have stopped some members in the meantime.
    const startOthers = async () => this.#startWanted(await this.#readState(), [...rest, ...standby]);
    const delayMs = rest.length === 0 ? STANDBY_DELAY_MS : ROLES_DELAY_MS;
    this.#standbyTimer = this.clock.setTimer(delayMs, () => {
      startOthers().catch((err: unknown) => this.log.warn('could not start the standby members', { err }));
    });
    return state.plan;
  }

  /** Starts members with their settings from the current plan. */
  async start(names: readonly string[]): Promise<MemberPlan[]> {
    const { plan } = await this.#readState();
    // A running process cannot load edited code, so members that share one move to a new one.
    const isEdited = codeVersion() !== this.#codeVersion;
    const process = isEdited ? `edited-${plan.name}-${++this.#freshProcessCount}` : undefined;
    return names.map((name) => {
      const member = findMember(plan, name);
      if (member === undefined) throw new Error(`no member "${name}"`);
      this.manager.start(name, processSpec({ folder: this.folder, plan }, member, process));
      return member;
    });
  }

  /** Stops the members kind by kind, in reverse order of their start. */
  async stopAll(): Promise<void> {
    this.#standbyTimer?.cancel();
    await this.manager.stopAll((name) => (isNodeName(name) ? 'node' : name.replace(/-\d+$/, '')));
    await this.#recorded;
  }

  /** Kills all members. Returns the plan that they were last started with. */
  async killAll(): Promise<LabPlan | undefined> {
    this.#standbyTimer?.cancel();
    await Promise.all(this.manager.list().map(({ name }) => this.manager.kill(name)));
    return this.#lastState?.plan;
  }

  #startWanted({ plan, down }: LabState, members: readonly MemberPlan[]): void {
    // Look up each member again, because the plan may have changed since `members` was computed.
    for (const member of members.flatMap(({ name }) => findMember(plan, name) ?? [])) {
      // Static pods are started by their node.
      if (!down.includes(member.name) && describeMember(plan, member).runsAs === 'process')
        this.manager.start(member.name, processSpec({ folder: this.folder, plan }, member));
    }
  }

  /**
   * Writes the list of processes for the next supervisor. The write is deferred, so that it includes the
   * process being started.
   */
  #record(): void {
    if (this.#isRecordDue) return;
    this.#isRecordDue = true;
    this.#recorded = this.#recorded
      .then(() => {
        this.#isRecordDue = false;
        return recordPids(this.folder.path, this.manager.list());
      })
      // The usual cause is a full disk. Members keep running, and the list is written again the next time a
      // member starts.
      .catch((err: unknown) => this.log.warn('could not write the list of processes', { err }));
  }

  async #readState(): Promise<LabState> {
    const state = await this.folder.read();
    if (state === undefined) throw new Error(`there is no lab "${this.folder.name}"`);
    this.#lastState = state;
    return state;
  }
}
