/** Carries out the restarts that `planRestarts` decides on, without losing pods. */
import { isDeepStrictEqual } from 'node:util';
import { errorMessage } from '@kubelab/component-base';
import { inTurns, type LabState, type MemberStatus, type OpenLab } from '@kubelab/lab';
import {
  describeLab,
  desiredState,
  findMember,
  type LabPlan,
  listNames,
  MEMBER_KINDS,
  type MemberPlan,
  membersOf,
  planRestarts,
  type StartedWith,
} from '@kubelab/lab/plan';
import type { Reporter } from '../reporter.ts';
import { stopContainersOf } from './end-pods.ts';
import { startIfInterrupted } from './finisher.ts';

type States = ReadonlyMap<string, MemberStatus>;

/** Returns the configuration that each running member was started with, if it is known. */
function actualStates({ startedWith = {} }: LabState, states: States): Map<string, StartedWith> {
  return new Map(
    [...states].flatMap(([name, status]) => {
      const known = status.startedWith ?? startedWith[name];
      return status.state === 'down' || known === undefined ? [] : [[name, known]];
    }),
  );
}

/**
 * Stores a changed plan. Static pods do not report their configuration.
 * They are assumed to match the old plan, and that assumption is stored in the same write.
 */
export async function storePlan(lab: OpenLab, plan: LabPlan, down?: readonly string[]): Promise<OpenLab> {
  const isSame = isDeepStrictEqual(JSON.parse(JSON.stringify(plan)), lab.plan);
  const states: States = isSame ? new Map() : await lab.driver.status(lab);
  const silent = lab.plan.members.filter(({ name }) => {
    const { state = 'down', startedWith } = states.get(name) ?? {};
    return state !== 'down' && startedWith === undefined;
  });
  const assumed = Object.fromEntries(silent.map((member) => [member.name, desiredState(lab.plan, member)]));

  const state = await lab.folder.update((latest) => ({
    ...latest,
    plan,
    down: down ?? latest.down,
    ...(silent.length > 0 && { startedWith: { ...assumed, ...latest.startedWith } }),
  }));
  return { ...lab, state, plan };
}

/** Restarts members whose settings changed. `stop()` stops them, and disposing the object starts them. */
export class Restart implements AsyncDisposable {
  readonly members: readonly MemberPlan[];
  readonly nodes: readonly MemberPlan[];
  /** Controller managers to keep down while nodes restart, so that they do not evict those nodes' pods. */
  readonly held: readonly MemberPlan[];
  readonly #lab: OpenLab;
  readonly #states: States;
  readonly #report: Reporter;
  #finisher: Disposable | undefined;
  #hasBegun = false;

  /** Finds the outdated members among `candidates`, and reports them. */
  constructor(lab: OpenLab, states: States, candidates: readonly MemberPlan[], report: Reporter) {
    const { plan } = lab;
    const names = new Set(candidates.map(({ name }) => name));
    const actual = new Map([...actualStates(lab.state, states)].filter(([name]) => names.has(name)));
    const restarts = planRestarts(plan, actual);

    this.#lab = lab;
    this.#states = states;
    this.#report = report;
    this.members = restarts.map(({ member }) => member);
    this.nodes = this.members.filter(({ kind }) => kind === 'node');
    this.held = membersOf(plan, 'controller-manager').filter(
      (each) => this.nodes.length > 0 && this.#isUp(each),
    );

    for (const [changes, group] of Map.groupBy(restarts, (each) => each.changes.join(', '))) {
      const kept = group.some(({ member }) => member.kind === 'node') ? ' Pods and files are kept.' : '';
      report.info(
        `Restarting ${listNames(group.map(({ member }) => member.name))} to change ${changes}.${kept}`,
      );
    }
  }

  /** Stops the outdated members. Call it before starting any member, even if none is outdated. */
  async stop(tell?: (line: string) => void): Promise<void> {
    const lab = this.#lab;
    const { plan, driver, folder } = lab;
    // Switching back to kubelab's own controller manager removes `addons-1` from the plan, so stop it here.
    const addons = { name: 'addons-1', kind: 'addons', index: 1, ports: {}, published: {} } as const;
    if (this.#isUp(addons) && findMember(plan, addons.name) === undefined) await driver.stop(lab, addons);

    this.#hasBegun = this.members.length > 0;
    this.#finisher = await startIfInterrupted(folder, this.#stopped);
    if (this.nodes.length > 0 && describeLab(plan).hasContainers)
      tell?.(
        `waiting up to 40 s for the containers on ${listNames(this.nodes.map(({ name }) => name))} to stop`,
      );
    await stopContainersOf(lab, this.nodes);
    if (this.held.length > 0) await driver.hold(lab, this.held);
    for (const kind of MEMBER_KINDS.toReversed()) {
      const members = this.members.filter((member) => member.kind === kind);
      if (members.length > 0) tell?.(`waiting for ${listNames(members.map(({ name }) => name))} to stop`);
      await inTurns(members, (member) => driver.stop(lab, member));
    }

    // Drop the records of members that are down, because they will start with the plan's current settings.
    const stopped = new Set(this.#stopped.map(({ name }) => name));
    const recorded = Object.entries(lab.state.startedWith ?? {});
    const kept = recorded.filter(([name]) => this.#isUp({ name }) && !stopped.has(name));
    if (kept.length < recorded.length)
      await folder.update((state) => ({ ...state, startedWith: Object.fromEntries(kept) }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _finisher = this.#finisher;
    if (!this.#hasBegun) return;

    // A failed change may have been undone, so the plan is read again.
    const { folder, driver } = this.#lab;
    const start = async () => {
      const state = await folder.read();
      if (state === undefined) return;
      const { plan, down } = state;
      const members = this.#stopped.flatMap(({ name }) =>
        down.includes(name) ? [] : (findMember(plan, name) ?? []),
      );
      await driver.start({ folder, plan }, members, { keepsFilesMissing: describeLab(plan).hasSystemd });
    };
    await start().catch((error: unknown) =>
      this.#report.warn(
        `warning: some members may be down until the next "kubelab up": ${errorMessage(error)}`,
      ),
    );
  }

  get #stopped(): MemberPlan[] {
    return [...new Set([...this.members, ...this.held])];
  }

  #isUp({ name }: Pick<MemberPlan, 'name'>): boolean {
    return (this.#states.get(name)?.state ?? 'down') !== 'down';
  }
}
