/** Generated sequences that once failed, as they were shrunk. Each of them fails with version 0.6.0. */
import { suite, test } from 'node:test';
import { COMMANDS } from './kind.ts';
import { type Sequence, VERSION_5 } from './sequence.ts';
import { verify } from './verify.ts';

const HOLLOW = { driver: 'hollow', isLight: true } as const;

const CASES: Record<string, Sequence> = {
  'repeating an interrupted `up` applies its change': {
    ...HOLLOW,
    steps: [
      { do: 'up', file: { nodes: [{}, {}] } },
      { do: 'up', flags: { metrics: 'false' }, interruption: { signal: 'SIGKILL', at: 9, isRepeated: true } },
    ],
  },
  // A change to `up` can move the moment that the previous case needs.
  'repeating `up` applies its change, wherever it was interrupted': {
    ...HOLLOW,
    steps: [
      { do: 'up' },
      ...Array.from({ length: 20 }, (_, at) => ({
        do: 'up' as const,
        flags: { metrics: String(at % 2 === 1) },
        interruption: { signal: 'SIGINT' as const, at: at + 1, isRepeated: true },
      })),
    ],
  },
  'repeating `minikube addons` applies its change, wherever it was interrupted': {
    ...HOLLOW,
    isMinikube: true,
    steps: [
      { do: 'up' },
      ...[6, 9, 12, 15].map((at, index) => ({
        do: 'minikube addons' as const,
        settings: { metrics: String(index % 2 === 1) },
        interruption: { signal: 'SIGKILL' as const, at, isRepeated: true },
      })),
    ],
  },
  '`down` removes what an interrupted first `up` has left': {
    ...HOLLOW,
    steps: [3, 4, 5, 6, 7].flatMap((at) => [
      { do: 'up' as const, interruption: { signal: 'SIGINT' as const, at } },
      { do: 'down' as const },
    ]),
  },
  'the entries of a file skip a removed node': {
    ...HOLLOW,
    steps: [
      { do: 'up', nodes: 3 },
      { do: 'remove', node: 'node-1' },
      { do: 'up', file: { nodes: [{ labels: { rack: 'a' } }, {}] } },
    ],
  },
  "a reset to a save of an earlier version keeps today's roles": {
    ...HOLLOW,
    release: VERSION_5,
    steps: [{ do: 'up' }, { do: 'update' }, { do: 'start' }, { do: 'reset', name: 'first-ready' }],
  },
  'a taint that a reset has removed stays removed': {
    ...HOLLOW,
    steps: [
      { do: 'up' },
      { do: 'up', file: { nodes: [{ taints: ['dedicated=db:PreferNoSchedule'] }] } },
      { do: 'reset', name: 'first-ready' },
      { do: 'start' },
    ],
  },
};

suite('sequences that once failed', () => {
  for (const [title, sequence] of Object.entries(CASES)) test(title, (t) => verify(t, COMMANDS, sequence));
});
