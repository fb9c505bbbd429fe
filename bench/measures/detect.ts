import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { getCondition, Lease, Node } from '@kubelab/api';
import { createInformerFactory, type KubeClient } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { composeUnavailable } from '../../tests/support/compose-lab.ts';
import { loadMachine } from '../../tests/support/hog.ts';
import type { BenchContext, Measure, Row } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { nodeReady, startLab } from '../support/bench-lab.ts';
import { startComposeLab } from '../support/compose.ts';

const BUSY_ROUNDS = 4;
const LOOPS = 48;
const WRITERS = 4;
/** Before each kill, the load runs, pauses and runs again for these times. */
const LOAD_MS = { first: 8000, pause: 2000, second: 4000 };
const DETECTION_MS_MAX = 90_000;

interface Subject {
  readonly name: string;
  readonly client: KubeClient;
  /** A folder on the lab's disk. */
  readonly folder: string;
  /** The cgroup that the load must share with the lab. */
  readonly cgroup?: string | undefined;
  operate(operation: 'kill' | 'start', node: string): Promise<unknown>;
}

const SUMMARY =
  "time from a killed node's last heartbeat until it is NotReady, on an idle and on a busy machine";

export const detect: Measure = {
  name: 'detect',
  summary: SUMMARY,
  isOnlyByName: true,
  async run(context) {
    const skipped = context.drivers.get('netns');
    if (skipped !== undefined) return [{ what: 'netns', unit: 's', skipped }];

    const { lab, client } = await startLab(context, 'netns');
    return rounds(context, { name: 'netns', client, folder: lab.home, operate: (...words) => lab.ok(words) });
  },
};

export const detectCompose: Measure = {
  name: 'detect-compose',
  summary: `${SUMMARY}, with Compose`,
  isOnlyByName: true,
  async run(context) {
    const skipped = await composeUnavailable();
    if (skipped !== false) return [{ what: 'Compose', unit: 's', skipped }];

    const { lab, client } = await startComposeLab(context);
    // On a busy machine, Docker can give up waiting for a container that it has killed.
    const operate = (...words: string[]) =>
      lab.compose(...words).catch((error: Error) => {
        if (!error.message.includes('did not receive an exit event')) throw error;
      });
    // Without systemd, all containers together would get the CPU time of one loop, which no lab can run on.
    const cgroup = ['/sys/fs/cgroup/cpu/docker'].find((path) => existsSync(path));
    return rounds(context, { name: 'Compose', client, folder: lab.folder, cgroup, operate });
  },
};

/** The time starts at the last heartbeat, because on a busy machine the kill command itself takes seconds. */
async function rounds(context: BenchContext, subject: Subject): Promise<Row[]> {
  const { name, client, folder, cgroup } = subject;
  const silences = await watchSilences(context, client);
  const load = () => loadMachine(LOOPS, WRITERS, folder, 2 * DETECTION_MS_MAX, cgroup);
  const kill = async (node: string) => {
    const count = silences.length;
    await subject.operate('kill', node);
    const noticed = () => silences.slice(count).find((each) => each.node === node);
    const { seconds } = await eventually(`${node} is NotReady`, noticed, DETECTION_MS_MAX, 200);
    context.tell(`${node} was NotReady after ${seconds.toFixed(1)} s`);
    return seconds;
  };
  const restart = async (node: string) => {
    await subject.operate('start', node);
    await nodeReady(client, node);
  };

  await delay(LOAD_MS.second);
  const idle = await kill('node-3');
  await restart('node-3');

  const busy: number[] = [];
  for (let round = 0; round < BUSY_ROUNDS; round++) {
    const node = `node-${(round % 3) + 1}`;
    {
      using _load = load();
      await delay(LOAD_MS.first);
    }
    await delay(LOAD_MS.pause);
    {
      using _load = load();
      await delay(LOAD_MS.second);
      busy.push(await kill(node));
    }
    await restart(node);
  }

  const mistakes = silences.length - BUSY_ROUNDS - 1;
  if (mistakes > 0) throw new Error(`live nodes became NotReady ${mistakes} times`);
  return [
    { what: `${name}, idle`, unit: 's', value: idle },
    { what: `${name}, busy, median of ${BUSY_ROUNDS}`, unit: 's', value: median(busy), samples: busy },
    {
      what: `${name}, slowest busy run, relative to idle`,
      unit: '×',
      value: Math.max(...busy) / idle,
      atMost: 2,
    },
  ];
}

/** Returns a list that gets an entry whenever a node's Ready condition becomes Unknown. */
async function watchSilences(context: BenchContext, client: KubeClient) {
  const stop = new AbortController();
  context.defer(() => stop.abort());
  const informers = createInformerFactory(client, {
    clock: realClock,
    random: realRandom,
    log: silentLogger,
  });

  const heartbeatsMs = new Map<string, number>();
  informers.filtered(Lease, { namespace: 'kube-node-lease' }).addHandler({
    onUpdate: (_old, { metadata }) => void heartbeatsMs.set(metadata.name, performance.now()),
  });

  const silences: { readonly node: string; readonly seconds: number }[] = [];
  informers.of(Node).addHandler({
    onUpdate(...versions) {
      const [was, is] = versions.map(
        ({ status }) => getCondition(status?.conditions, 'Ready')?.status === 'Unknown',
      );
      const node = versions[1].metadata.name;
      if (is === true && was === false)
        silences.push({ node, seconds: (performance.now() - (heartbeatsMs.get(node) ?? 0)) / 1000 });
    },
  });

  informers.start(stop.signal);
  await informers.waitForSync();
  return silences;
}
