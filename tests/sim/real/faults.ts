import { realClock } from '@kubelab/component-base';
import { CLIENTS, type ProxiedNetwork } from './network.ts';
import type { Trial } from './trial.ts';

/** How many members are killed at once. Each kill picks one of these numbers at random. */
const TOGETHER = [1, 1, 1, 1, 1, 1, 1, 2, 2, 3];
const LOAD_MS = 350;
const DOWN_MS = 300;

/**
 * Kills members `count` times without warning, as a power failure would, and restarts them. Returns how often
 * each was killed.
 */
export async function killOften(trial: Trial, count: number): Promise<Map<string, number>> {
  const { random, cluster, names } = trial;
  const deaths = new Map(names.map((name) => [name, 0]));
  let done = 0;
  while (done < count) {
    await realClock.sleep(random.int(LOAD_MS));
    const together = Math.min(TOGETHER[random.int(TOGETHER.length)] ?? 1, count - done);
    const victims = names.toSorted(() => random.float() - 0.5).slice(0, together);
    await Promise.all(victims.map((name) => cluster.end(name, 'SIGKILL')));
    for (const name of victims) deaths.set(name, (deaths.get(name) ?? 0) + 1);
    done += together;
    await realClock.sleep(random.int(DOWN_MS));
    for (const name of victims) cluster.startMember(name);
    // In most rounds, wait until the members are up. The other rounds skip the wait, so that the next kill
    // may hit a member while it is reading its log.
    if (random.float() < 0.8) for (const name of victims) await trial.answers(name);
  }
  return deaths;
}

/** A pause lasts longer than the election timeout, so that the other members elect a new leader. */
const PAUSE_MS = { min: 1500, more: 1000 };
const RELIEF_MS = 500;

/**
 * Pauses processes with SIGSTOP and resumes them later. The target alternates between the leader and a random
 * member.
 */
export async function pauseOften(trial: Trial, count: number): Promise<void> {
  const { random, cluster, names } = trial;
  for (let i = 0; i < count; i++) {
    const name = i % 2 === 0 ? await cluster.leader() : (names[random.int(names.length)] ?? '');
    cluster.signal(name, 'SIGSTOP');
    await realClock.sleep(PAUSE_MS.min + random.int(PAUSE_MS.more));
    cluster.signal(name, 'SIGCONT');
    await realClock.sleep(random.int(RELIEF_MS));
  }
}

/**
 * One kind of network fault. `set` applies it to the connections between the leader and the other members.
 */
interface NetworkFault {
  readonly name: string;
  set(network: ProxiedNetwork, leader: string, others: readonly string[]): void;
}

const BLACKHOLE = { type: 'blackhole' } as const;
const DROP = { type: 'drop' } as const;
const SLOW = { type: 'delay', delayMs: 150 } as const;

export const NETWORK_FAULTS: readonly NetworkFault[] = [
  {
    name: 'the leader is isolated from its peers, but not from clients',
    set: (network, leader, others) => {
      for (const other of others) network.setBoth(leader, other, BLACKHOLE);
    },
  },
  {
    name: 'the leader can receive but not send',
    set: (network, leader, others) => {
      for (const other of others) network.set(leader, other, BLACKHOLE);
    },
  },
  {
    name: 'the leader can send but not receive',
    set: (network, leader, others) => {
      for (const other of others) network.set(other, leader, BLACKHOLE);
    },
  },
  {
    name: 'the leader reaches only one follower, which reaches both other members',
    set: (network, leader, [, far = '']) => network.setBoth(leader, far, BLACKHOLE),
  },
  {
    name: "a follower's connections are dropped",
    set: (network, leader, [near = '', far = '']) => {
      network.setBoth(leader, near, DROP);
      network.setBoth(far, near, DROP);
    },
  },
  {
    name: 'all links are slow',
    set: (network, leader, others) => {
      for (const a of [leader, ...others]) for (const b of [leader, ...others]) network.set(a, b, SLOW);
    },
  },
  {
    name: 'clients do not reach the leader',
    set: (network, leader) => network.setBoth(CLIENTS, leader, BLACKHOLE),
  },
  {
    name: "a follower's responses to clients are lost",
    set: (network, _, [near = '']) => network.set(near, CLIENTS, BLACKHOLE),
  },
  {
    name: 'all links are down',
    set: (network, leader, others) => {
      for (const a of [leader, ...others])
        for (const b of [leader, ...others]) if (a !== b) network.set(a, b, BLACKHOLE);
    },
  },
];

/**
 * Injects each kind of network fault once. Each fault lasts longer than an election takes, and the network is
 * healed between faults.
 */
export async function breakNetwork(
  trial: Trial,
  troubles: readonly NetworkFault[] = NETWORK_FAULTS,
): Promise<void> {
  const { random, cluster, network, names } = trial;
  for (const trouble of troubles) {
    const leader = await cluster.leader();
    const others = names.filter((name) => name !== leader).toSorted(() => random.float() - 0.5);
    trouble.set(network, leader, others);
    await realClock.sleep(PAUSE_MS.min + random.int(PAUSE_MS.more));
    network.heal();
    await realClock.sleep(random.int(RELIEF_MS));
  }
}
