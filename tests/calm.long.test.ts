import { type LabSize, starvedLabs } from './support/starved-lab.ts';

const FIVE_MINUTES_MS = 5 * 60_000;
const canUseNamespaces = process.platform === 'linux' && process.getuid?.() === 0;
const withContainers: LabSize[] = canUseNamespaces ? [{ driver: 'netns', nodes: 3 }] : [];

/** On a heavily overloaded machine, no pods are evicted from healthy nodes, but the pods of a dead node are still replaced. */
starvedLabs([{ driver: 'hollow', nodes: 3 }], { hogs: 8, busyMs: 15_000 });
starvedLabs([{ driver: 'hollow', nodes: 10 }, ...withContainers], { hogs: 20, busyMs: FIVE_MINUTES_MS });
