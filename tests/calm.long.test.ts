import { starvedLab } from './support/starved-lab.ts';

const FIVE_MINUTES_MS = 5 * 60_000;

/** On a heavily overloaded machine, no pods are evicted from healthy nodes, but the pods of a dead node are still replaced. */
starvedLab({ name: 'calm', driver: 'hollow', nodes: 3, hogs: 8, busyMs: 15_000 });
starvedLab({ name: 'calm-ten', driver: 'hollow', nodes: 10, hogs: 20, busyMs: FIVE_MINUTES_MS });
if (process.platform === 'linux' && process.getuid?.() === 0) {
  starvedLab({ name: 'calm-real', driver: 'netns', nodes: 3, hogs: 20, busyMs: FIVE_MINUTES_MS });
}
