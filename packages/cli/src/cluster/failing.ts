import { manifestFile, manifestName, type MemberStatus, type OpenLab } from '@kubelab/lab';
import { withoutManifests } from '@kubelab/lab/folder';
import { findMember, lastError, type MemberPlan } from '@kubelab/lab/plan';
import { tryRun } from '@kubelab/lab/processes';
import { entriesSince, hasLostElection, podFailure, repeatedExit } from '../core/node-log.ts';
import { nameFlag } from '../core/text.ts';
import { examineUnits } from './node-units.ts';

/** A member that exits this many times during startup is not expected to recover. */
const EXITS_MAX = 5;
/**
 * A crashing systemd unit that has been restarted this many times is not expected to recover. systemd
 * restarts it every 10 seconds.
 */
const UNIT_RESTARTS_MAX = 2;
/** The interval at which the units, processes and static pods inside a node are checked. */
const NODES_MS = 4000;

type States = ReadonlyMap<string, MemberStatus>;

/** Finds lab processes that have been crash-looping since the status snapshot `before`. */
export class FailingMembers {
  readonly #lab: OpenLab;
  readonly #before: States;
  readonly #sinceMs = Date.now();
  #nodesDueMs = performance.now() + NODES_MS;
  #culprit: MemberPlan | undefined;
  /** The members that startup is currently waiting for. */
  awaited: readonly MemberPlan[] = [];

  constructor(lab: OpenLab, before: States) {
    this.#lab = lab;
    this.#before = before;
  }

  /** Returns the member whose log is most likely to explain the failure. */
  async suspect(): Promise<MemberPlan | undefined> {
    return this.#culprit ?? this.#worst(await this.#lab.driver.status(this.#lab))?.member ?? this.awaited[0];
  }

  #worst(states: States): { readonly member: MemberPlan; readonly ends: number } | undefined {
    const counts = this.#lab.plan.members.map((member) => {
      const since = this.#before.get(member.name)?.restarts ?? 0;
      return { member, ends: (states.get(member.name)?.restarts ?? 0) - since };
    });
    return counts.filter(({ ends }) => ends > 0).toSorted((a, b) => b.ends - a.ends)[0];
  }

  /**
   * Describes the member that has crashed most often, or an awaited one that is cut off. Throws if a crashing
   * one will not recover.
   */
  async describe(): Promise<string | undefined> {
    const states = await this.#lab.driver.status(this.#lab);
    if (performance.now() >= this.#nodesDueMs) {
      await this.#checkAwaitedNode();
      await this.#checkStaticPods(states);
      this.#nodesDueMs = performance.now() + NODES_MS;
    }
    const worst = this.#worst(states);
    if (worst === undefined) {
      const cut = this.awaited.find(({ name }) => states.get(name)?.isCut === true)?.name;
      return cut && `${cut} is cut off: run "kubelab reconnect ${cut}${nameFlag(this.#lab.plan)}"`;
    }
    const lines = await this.#lab.driver.lastLines(this.#lab, worst.member);
    const reason = lastError(lines);
    const text = `${worst.member.name} has exited ${worst.ends === 1 ? 'once' : `${worst.ends} times`}: ${reason}`;
    if (worst.ends < EXITS_MAX || hasLostElection(entriesSince(lines, this.#sinceMs))) return text;
    return this.#fail(worst.member, text);
  }

  #fail(member: MemberPlan, text: string, command = `logs ${member.name}${nameFlag(this.#lab.plan)}`): never {
    this.#culprit = member;
    throw new Error(`${text} (see "kubelab ${command}")`);
  }

  /**
   * Checks the processes and systemd units of a node, because a node keeps running even if its kubelet or its
   * runtime crashes.
   */
  async #checkAwaitedNode(): Promise<void> {
    const lab = this.#lab;
    const [member] = this.awaited;
    const node = member && findMember(lab.plan, member.host ?? member.name);
    if (node?.kind !== 'node') return;
    const problem = await examineUnits(lab, node.name);
    if (problem?.isDown === true && (!problem.isCrashing || problem.restarts >= UNIT_RESTARTS_MAX)) {
      const command = `ssh ${node.name}${nameFlag(lab.plan)} -- journalctl -u ${problem.unit}`;
      this.#fail(node, `${problem.answer} ${problem.evidence.at(-1)}`, command);
    }
    const lines = await lab.driver.lastLines(lab, node);
    const exit = repeatedExit(entriesSince(lines, this.#sinceMs));
    if (exit === undefined) return;
    const before = lines.slice(0, lines.lastIndexOf(exit.line));
    this.#fail(node, `${exit.process} on ${node.name} keeps exiting: ${lastError(before)}`);
  }

  /** Checks the control plane's static pods, whose failures only their kubelet sees. */
  async #checkStaticPods(states: States): Promise<void> {
    const lab = this.#lab;
    const { plan, driver } = lab;
    const down = plan.members.filter(
      ({ name }) => states.get(name)?.state === 'down' && !lab.state.down.includes(name),
    );
    const removed = down.length === 0 ? [] : await withoutManifests(lab);
    for (const [host = '', members] of Map.groupBy(down, (member) => member.host)) {
      const node = findMember(plan, host);
      if (node === undefined || states.get(host)?.state !== 'running') continue;
      // The log only serves to fail early. Without it, the caller keeps waiting until its deadline.
      const log = (await tryRun(await driver.logCommand(lab, node, false))) ?? '';
      // On a node that was already running, a pod's last failure may be minutes old, because the kubelet
      // backs off.
      const entries = entriesSince(
        log.split('\n'),
        this.#before.get(host)?.state === 'running' ? 0 : this.#sinceMs,
      );
      for (const member of members.filter((each) => !removed.includes(each))) {
        const failure = podFailure(
          entries,
          `${manifestName(plan, member)}-${host}`,
          manifestFile(plan, member),
        );
        if (failure === undefined) continue;
        if (!failure.isCrashing) this.#fail(node, `${member.name} cannot start on ${host}: ${failure.why}`);
        const lines = await driver.lastLines(lab, member);
        if (!hasLostElection(entriesSince(lines, 0)))
          this.#fail(member, `${member.name} keeps exiting: ${lastError(lines)}`);
      }
    }
  }
}
