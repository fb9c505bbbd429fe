/** Short forms of generated sequences that once failed. */
import { suite, test } from 'node:test';
import { verify } from '../verify.ts';
import { DATA } from './kind.ts';
import { type NodeName, type Step, type Volume, VOLUMES } from './sequence.ts';

const CUT = { is: 'power cut', hasCommitted: true } as const;
const START = [{ do: 'up', nodes: 1 }, { do: 'load' }] as const;
const BACK_UP_AND_RESTORE = [
  { do: 'backup', name: 'one' },
  { do: 'down' },
  { do: 'restore', name: 'one' },
] as const;

const pod = (node: NodeName, volumes: readonly Volume[]) =>
  ({ do: 'run pod', name: 'writer', text: 'v1', node, volumes }) as const;

const CASES: Record<string, Step[]> = {
  'a backup of a running database is consistent': [
    ...START,
    { ...pod('node-1', ['standard']), hasDatabase: true },
    ...BACK_UP_AND_RESTORE,
  ],
  'a backup has every kind of volume, and the static pods': [
    ...START,
    pod('node-1', VOLUMES),
    { do: 'static pod', node: 'node-1', text: 'v2' },
    ...BACK_UP_AND_RESTORE,
  ],
  'a reset restores every kind of volume, and leaves the node and the host alone': [
    ...START,
    { ...pod('node-1', VOLUMES), nodeFolder: '/' },
    { do: 'save', name: 'one' },
    { do: 'write', name: 'writer', text: 'v2' },
    { do: 'reset', name: 'one' },
  ],
  'an undo brings back the data of a node that the reset removed': [
    ...START,
    { do: 'up', nodes: 2 },
    pod('node-2', ['pv:/pv/one', 'pod:/srv/shop']),
    { do: 'reset', name: 'first-ready' },
    { do: 'reset', name: 'before-reset' },
  ],
  '`remove` keeps a node with the data of a deleted pod': [
    { do: 'up', nodes: 2 },
    { do: 'load' },
    pod('node-2', ['pv:/data/pv', 'pod:/shop']),
    { do: 'delete pod', name: 'writer' },
    { do: 'remove' },
  ],
  'a pod that started just before a power cut runs again': [
    ...START,
    { ...pod('node-1', ['standard']), fault: CUT },
  ],
  'a power cut during `up` does not ruin the lab': [30, 48, 70].flatMap((at) => [
    { do: 'up', nodes: 1, fault: { ...CUT, at } },
    { do: 'down' },
  ]),
  'a save survives a power cut': [
    { do: 'up', nodes: 1 },
    { do: 'save', name: 'one', fault: { is: 'power cut' } },
    { do: 'reset', name: 'one' },
  ],
  '`down` leaves nothing of a restore that a power cut followed': [
    { do: 'up', nodes: 1 },
    { do: 'backup', name: 'one' },
    { do: 'down' },
    { do: 'restore', name: 'one', fault: { is: 'power cut' } },
    { do: 'down' },
  ],
  'a disk that a pod has filled can be freed': [
    ...START,
    pod('node-1', ['standard']),
    { do: 'save', name: 'one', fault: { is: 'disk filled by a pod' } },
  ],
};

suite('sequences with data that once failed', () => {
  for (const [title, steps] of Object.entries(CASES))
    test(title, (t) => verify(t, DATA, { driver: 'netns', isLight: true, steps }));
});
