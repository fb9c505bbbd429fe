import type { MemberStatus, OpenLab } from '@kubelab/lab';
import { lastError, type MemberPlan } from '@kubelab/lab/plan';
import { examineUnits } from '../cluster/node-units.ts';
import { nameFlag } from '../core/text.ts';

/** A member that exits this many times during startup is not expected to recover. */
const EXITS_MAX = 5;
/** A crashing systemd unit that has been restarted this many times is not expected to recover. systemd restarts it every 10 seconds. */
const UNIT_RESTARTS_MAX = 2;
const UNITS_MS = 5000;

/** Finds lab processes that have been crash-looping since the status snapshot `before`. */
export class FailingMembers {
  readonly #lab: OpenLab;
  readonly #before: ReadonlyMap<string, MemberStatus>;
  #unitsDueMs = performance.now() + UNITS_MS;
  /** The members that startup is currently waiting for. */
  awaited: readonly MemberPlan[] = [];

  constructor(lab: OpenLab, before: ReadonlyMap<string, MemberStatus>) {
    this.#lab = lab;
    this.#before = before;
  }

  /** Returns the member whose log is most likely to explain the failure. */
  async suspect(): Promise<MemberPlan | undefined> {
    return (await this.#worst())?.member ?? this.awaited[0];
  }

  async #worst(): Promise<{ readonly member: MemberPlan; readonly ends: number } | undefined> {
    const states = await this.#lab.driver.status(this.#lab);
    const counts = this.#lab.plan.members.map((member) => {
      const since = this.#before.get(member.name)?.restarts ?? 0;
      return { member, ends: (states.get(member.name)?.restarts ?? 0) - since };
    });
    return counts.filter(({ ends }) => ends > 0).toSorted((a, b) => b.ends - a.ends)[0];
  }

  /** Describes the member that has crashed most often, with its last error. Throws if that member is not expected to recover. */
  async describe(): Promise<string | undefined> {
    const worst = await this.#worst();
    if (worst === undefined) return this.#describeUnits();
    const reason = lastError(await this.#lab.driver.lastLines(this.#lab, worst.member));
    const text = `${worst.member.name} has exited ${worst.ends === 1 ? 'once' : `${worst.ends} times`}: ${reason}`;
    // Restarts after a lost leader election are not fatal, because on a busy machine a leader often renews its Lease too late.
    if (worst.ends < EXITS_MAX || reason.includes('leader election lost')) return text;
    const name = nameFlag(this.#lab.plan);
    throw new Error(`${text} (see "kubelab logs ${worst.member.name}${name}")`);
  }

  /** Checks the systemd units of a node, because a node with systemd keeps running even if its kubelet crashes. */
  async #describeUnits(): Promise<undefined> {
    const [member] = this.awaited;
    if (member === undefined || performance.now() < this.#unitsDueMs) return undefined;
    const node = member.host ?? member.name;
    const problem = await examineUnits(this.#lab, node);
    this.#unitsDueMs = performance.now() + UNITS_MS;
    if (problem?.isDown !== true || (problem.isCrashing && problem.restarts < UNIT_RESTARTS_MAX))
      return undefined;
    const log = `kubelab ssh ${node}${nameFlag(this.#lab.plan)} -- journalctl -u ${problem.unit}`;
    throw new Error(`${problem.answer} ${problem.evidence.at(-1)} (see "${log}")`);
  }
}
