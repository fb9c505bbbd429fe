import { starvedLab } from './support/starved-lab.ts';

/** On a machine that is far too busy no pods are lost, and a node that dies meanwhile is still replaced. */
starvedLab({ name: 'calm', driver: 'hollow', nodes: 3, hogs: 8, busyMs: 15_000 });
