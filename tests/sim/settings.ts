import type { Random } from '@kubelab/component-base';
import type { NodeSettings } from './world/sim-node.ts';

export const FAULTS = [
  'crash',
  'crash-at-io',
  'power-loss',
  'partition',
  'pause',
  'lonely-leader',
  'slow-disk',
  'failed-sync',
  'full-disk',
  'bit-flip',
  'stop',
  'move-leader',
  'hidden',
  'wipe',
  'grow',
  'shrink',
  'replace',
  'promote',
  'move',
] as const;
export type Fault = (typeof FAULTS)[number];

/**
 * The kinds of fault that a "plain" run injects. A plain run uses only simple requests and makes no
 * membership changes, so each of these faults occurs more often than in other runs.
 */
const PLAIN_FAULTS: ReadonlySet<Fault> = new Set(FAULTS.slice(0, FAULTS.indexOf('stop')));

export interface Settings extends NodeSettings {
  readonly clientCount: number;
  /** Share of requests that are complex (`RichRequest`). */
  readonly richShare: number;
  readonly watchCount: number;
  readonly lossRate: number;
  readonly duplicationRate: number;
  readonly delayRate: number;
  readonly stallRate: number;
  /** Rate at which clients' requests, and the responses to them, are lost. */
  readonly clientLossRate: number;
  /** The kinds of faults that may occur in this run. */
  readonly faults: readonly Fault[];
  /** Mean time between two faults. */
  readonly faultIntervalMs: number;
  /** Chance that a machine crashes when a disk operation begins. */
  readonly crashAtIoRate: number;
}

/**
 * Chooses the settings of a run. Each seed gets its own mix of faults. Limits are kept small, so that the run
 * reaches them.
 */
export function settingsOf(random: Random): Settings {
  const pick = <T>(...choices: [T, ...T[]]): T => choices[random.int(choices.length)] ?? choices[0];
  const heartbeatMs = pick(20, 40, 60);
  const nodeCount = pick(1, 3, 3, 3, 5);
  const isPlain = random.float() < 0.4;
  const faults = FAULTS.filter((fault) => random.float() < 0.5 && (!isPlain || PLAIN_FAULTS.has(fault)));
  return {
    nodeCount,
    heartbeatMs,
    electionMs: heartbeatMs * pick(3, 5, 10),
    snapshotCount: pick(3, 5, 20, 10_000),
    walSegmentBytes: pick(4096, 8192, 65_536),
    clientCount: pick(2, 4, 8),
    richShare: isPlain ? 0 : pick(0, 0.3, 0.6),
    watchCount: 3,
    lossRate: pick(0, 0, 0.02, 0.1),
    duplicationRate: pick(0, 0.05),
    delayRate: pick(0, 0, 0.05),
    stallRate: pick(0, 0.1),
    clientLossRate: pick(0, 0, 0.03),
    strictReconfig: pick(true, false),
    autoPromote: pick(true, false),
    quotaBytes: isPlain ? 1 << 30 : pick(1 << 30, 1 << 30, 5_000, 20_000),
    fragmentBytesMax: pick(100, 1000, 1 << 20),
    faults,
    faultIntervalMs: pick(100, 300, 1000),
    crashAtIoRate: faults.includes('crash-at-io') ? pick(0.001, 0.005) : 0,
  };
}
