import type { Random } from '@kubelab/component-base';
import type { Operator } from './operator.ts';
import type { Fault, Settings } from './settings.ts';
import type { Tearing } from './world/inode.ts';
import type { SimNetwork } from './world/sim-network.ts';
import type { SimNode } from './world/sim-node.ts';
import type { Timeline } from './world/timeline.ts';

export interface NemesisWorld {
  readonly timeline: Timeline;
  readonly random: Random;
  readonly settings: Settings;
  readonly nodes: readonly SimNode[];
  readonly network: SimNetwork;
  readonly operator: Operator;
  readonly onFault: (node: SimNode | undefined, note: string) => void;
  readonly onCrashed: (node: SimNode) => void;
  /** Called when clients temporarily lose access to the member. */
  readonly onHidden: (node: SimNode) => void;
}

/** Multiplies the crash rate for writes that start in the last few bytes of a disk sector. */
const SPLIT_FACTOR = 30;

/**
 * A machine with a full disk crashes after this delay. The delay is short, because crashes during an election
 * reveal the most bugs.
 */
const FULL_DISK_MS = 20;

/** Injects faults until it is stopped. The settings determine their kinds and frequency. */
export class Nemesis {
  readonly #world: NemesisWorld;
  #isOver = false;

  constructor(world: NemesisWorld) {
    this.#world = world;
    const { settings, nodes, network, random } = world;
    const { lossRate, duplicationRate, delayRate, stallRate } = settings;
    Object.assign(network.behaviour, { lossRate, duplicationRate, delayRate, stallRate });
    for (const node of nodes) {
      node.disk.behaviour.onOperation = (_operation, splits) => {
        // `splits` is true if a write starts in the last few bytes of a sector. That applies to one write
        // in 64.
        const rate = settings.crashAtIoRate * (splits ? SPLIT_FACTOR : 1);
        if (!this.#isOver && random.float() < rate) this.#crashSoon(node);
      };
    }
    this.#next();
  }

  /** Stops all faults and restarts all machines. */
  heal(): void {
    this.#isOver = true;
    const { network, nodes, operator } = this.#world;
    network.behaviour.blocked.clear();
    network.behaviour.hidden.clear();
    Object.assign(network.behaviour, { lossRate: 0, duplicationRate: 0, delayRate: 0, stallRate: 0 });
    for (const node of nodes) {
      Object.assign(node.disk.behaviour, { isFull: false, failsSync: false, slowness: 1 });
      node.run.pausedUntilMs = 0;
      operator.start(node);
    }
  }

  crash(node: SimNode, note: string): void {
    const { random, onFault, onCrashed, operator, settings } = this.#world;
    if (!node.isUp) return;
    const mayFlip = !this.#isOver && settings.faults.includes('bit-flip') && operator.canLose(node);
    const tearing = (['all-lost', 'some-lost', 'first-lost', 'none-lost'] as const)[random.int(4)] as Tearing;
    onFault(node, `${note}, ${tearing}`);
    node.crash(tearing);
    if (mayFlip && random.float() < 0.7) {
      const path = node.disk.flipBit();
      node.isDamaged = path !== undefined;
      onFault(node, `bit flipped in ${path}`);
    }
    onCrashed(node);
    // If the node has no data, it has failed to join the cluster. Delay its restart, because an immediate
    // attempt to join would be rejected again.
    if (this.#isOver) return operator.startAfter(node, node.hasData ? 0 : 300);
    operator.startAfter(node, 10 + random.int(random.float() < 0.2 ? 1500 : 300));
  }

  /**
   * Crashes the machine during a disk operation, either just before or just after the operation takes effect.
   */
  #crashSoon(node: SimNode): void {
    const { timeline, random } = this.#world;
    const { run } = node;
    timeline.at(random.float() < 0.5 ? 0 : random.float(), run, { event: 'crash-at-io' }, () => {
      if (!this.#isOver) this.crash(node, 'crash at I/O');
    });
  }

  #next(): void {
    const { timeline, random, settings } = this.#world;
    if (settings.faults.length === 0) return;
    const delayMs = settings.faultIntervalMs * 2 * random.float();
    timeline.at(delayMs, undefined, { event: 'nemesis' }, () => {
      if (this.#isOver) return;
      const fault = settings.faults[random.int(settings.faults.length)];
      if (fault !== undefined) this.#strike(fault);
      this.#next();
    });
  }

  #strike(fault: Fault): void {
    const { nodes, random, timeline, onFault, operator } = this.#world;
    const up = nodes.filter(({ isUp }) => isUp);
    const node = up[random.int(up.length)];
    if (node === undefined) return;
    const { behaviour } = node.disk;
    switch (fault) {
      case 'crash':
        return this.crash(node, 'crash');
      case 'power-loss':
        if (random.float() < 0.2) for (const each of up) this.crash(each, 'power loss');
        return;
      case 'partition':
        return this.#partition();
      case 'lonely-leader':
        return this.#isolateLeader();
      case 'pause':
        node.run.pausedUntilMs = timeline.nowMs + 20 + random.int(2000);
        return onFault(node, `paused until ${node.run.pausedUntilMs.toFixed(3)}`);
      case 'slow-disk':
        behaviour.slowness = 10 ** (1 + 2 * random.float());
        timeline.at(random.int(1000), undefined, { event: 'disk-recovers' }, () => {
          behaviour.slowness = 1;
        });
        return onFault(node, `disk ${behaviour.slowness.toFixed(0)} times slower`);
      case 'failed-sync':
        behaviour.failsSync = true;
        return onFault(node, 'the next sync fails');
      case 'full-disk':
        behaviour.isFull = true;
        timeline.at(FULL_DISK_MS, node.run, { event: 'crash' }, () =>
          this.crash(node, 'exits with a full disk'),
        );
        return onFault(node, 'the disk is full');
      case 'stop':
        return this.#stop(node);
      case 'move-leader':
        return this.#moveLeader();
      case 'hidden':
        return this.#hide(node);
      case 'wipe':
        return this.#wipe(node);
      case 'grow':
        return operator.grow();
      case 'shrink':
        return operator.shrink();
      case 'promote':
        return operator.promote();
      case 'move':
        return operator.move((node) => this.crash(node, 'has moved'));
      case 'replace':
        return operator.replace((lost) => this.crash(lost, 'is gone'));
      // These faults are triggered elsewhere.
      case 'crash-at-io':
      case 'bit-flip':
        return;
    }
  }

  /** Stops a process gracefully. */
  #stop(node: SimNode): void {
    const { timeline, onFault, onCrashed, operator } = this.#world;
    if (node.running === undefined) return;
    const { run } = node;
    onFault(node, 'is stopped');
    timeline.at(0, run, { event: 'stop' }, () => {
      if (this.#isOver) return;
      const ended = (): void => {
        if (node.isUp && node.run === run) node.crash('none-lost');
        onCrashed(node);
        operator.startAfter(node, 50);
      };
      node.stop().then(ended, ended);
    });
  }

  #moveLeader(): void {
    const { nodes, random, timeline, onFault, operator } = this.#world;
    const leader = nodes.find(({ running }) => running?.member.leadership.isLeader === true);
    const members = operator.members();
    const target = members[random.int(members.length)];
    if (leader === undefined || target === undefined) return;
    onFault(leader, `transfers leadership to ${target.name}`);
    timeline.at(0, leader.run, { event: 'move-leader' }, () => {
      const targetID = Number.parseInt(target.raftId, 16);
      // Ignore errors, because the leadership transfer may fail, for example if the target member is down.
      leader.running?.maintenance.moveLeader({ targetID }).catch(() => undefined);
    });
  }

  #hide(node: SimNode): void {
    const { network, timeline, random, onFault, onHidden } = this.#world;
    const { hidden } = network.behaviour;
    hidden.add(node.name);
    onFault(node, 'is unreachable for clients');
    onHidden(node);
    timeline.at(random.int(1500), undefined, { event: 'partition-ends' }, () => hidden.delete(node.name));
  }

  /**
   * Replaces a machine's disk with an empty one. A retired machine is preferred over `chosen`, because it
   * cannot restart until its disk is wiped.
   */
  #wipe(chosen: SimNode): void {
    const { nodes, onFault, operator, random } = this.#world;
    const retired = nodes.find((node) => node.isRetired && !node.isOut);
    const node = retired ?? chosen;
    if (retired === undefined && !operator.canLose(node)) return;
    this.crash(node, 'crash');
    onFault(node, 'has a new disk');
    operator.wipe(node);
    // Sometimes restart the other members too, so that they are still starting when this member joins.
    if (random.float() < 0.3) for (const other of nodes) this.crash(other, 'crash with it');
  }

  /**
   * Isolates and pauses the leader, lets the others continue without it, and resumes it before it can learn
   * that it was replaced.
   */
  #isolateLeader(): void {
    const { nodes, random, timeline, network, settings, onFault } = this.#world;
    const leader = nodes.find(({ running }) => running?.member.leadership.isLeader === true);
    if (leader === undefined) return;
    leader.run.pausedUntilMs = timeline.nowMs + settings.electionMs * (2 + 2 * random.float());
    const { blocked } = network.behaviour;
    const cut = nodes
      .filter((node) => node !== leader)
      .flatMap(({ name }) => [`${name}>${leader.name}`, `${leader.name}>${name}`]);
    for (const way of cut) blocked.add(way);
    const aloneMs = leader.run.pausedUntilMs - timeline.nowMs + random.int(200);
    timeline.at(aloneMs, undefined, { event: 'partition-ends' }, () => {
      for (const way of cut) blocked.delete(way);
    });
    onFault(leader, `cut off, paused until ${leader.run.pausedUntilMs.toFixed(3)}`);
  }

  /** Partitions the network. Each direction of a link is blocked separately. */
  #partition(): void {
    const { nodes, random, timeline, network, onFault } = this.#world;
    const { blocked } = network.behaviour;
    const isWhole = random.float() < 0.3;
    const sides = new Map(nodes.map(({ name }) => [name, random.int(2)]));
    const cut: string[] = [];
    for (const a of nodes) {
      for (const b of nodes) {
        const isCut = isWhole ? sides.get(a.name) !== sides.get(b.name) : random.float() < 0.3;
        if (a === b || !isCut) continue;
        blocked.add(`${a.name}>${b.name}`);
        cut.push(`${a.name}→${b.name}`);
      }
    }
    onFault(undefined, `cut ${cut.join(' ')}`);
    timeline.at(50 + random.int(1500), undefined, { event: 'partition-ends' }, () => blocked.clear());
  }
}
