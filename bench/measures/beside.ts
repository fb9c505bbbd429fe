import { bundleMembers } from '@kubelab/lab/processes';
import { withoutUpstream } from '../../tests/support/upstream.ts';
import { deployment } from '../beside/deployment.ts';
import { Plane, type Side } from '../beside/plane.ts';
import { requests } from '../beside/requests.ts';
import { scheduling } from '../beside/scheduling.ts';
import type { Figure, Trial } from '../beside/trial.ts';
import type { BenchContext, Measure, Row } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { digits } from '../core/table.ts';

const TRIALS: readonly Trial[] = [requests, scheduling, deployment];
const PODS = 1000;
const NODES_MAX = 2000;

export const BESIDE_ROWS = TRIALS.flatMap(({ figures }) => Object.keys(figures));

/**
 * Runs the same workloads alternately on kubelab's control plane and on upstream's. Each row divides
 * kubelab's value by upstream's, and reports the median of that ratio over all rounds.
 */
export const beside: Measure = {
  name: 'beside',
  summary: 'requests, watches, scheduling and a Deployment, relative to upstream Kubernetes',
  async run(context) {
    const { rows: names, isAlone } = context.choices;
    if (withoutUpstream !== false && !isAlone)
      return [{ what: 'comparison with upstream Kubernetes', unit: '×', skipped: withoutUpstream }];
    await bundleMembers();
    const isWanted = (row: string) => names.length === 0 || names.includes(row);
    const rows: Row[] = [];
    for (const trial of TRIALS) {
      const figures = Object.entries(trial.figures).filter(([row]) => isWanted(row));
      if (figures.length === 0) continue;
      const rounds = await runRounds(context, trial, isWanted);
      const samplesOf = (side: Side, row: string) => rounds[side].flatMap((values) => values[row] ?? []);
      for (const [row, figure] of figures)
        rows.push(rowOf(figure, samplesOf('ours', row), samplesOf('theirs', row)));
    }
    return rows;
  },
};

async function runRounds(context: BenchContext, trial: Trial, isWanted: (row: string) => boolean) {
  const { rounds, isAlone } = context.choices;
  const { pods = PODS } = context;
  const size = { pods, nodes: Math.min(Math.ceil(pods / 2), NODES_MAX) };
  const results: Record<Side, Record<string, number>[]> = { ours: [], theirs: [] };
  const sides: readonly Side[] = isAlone ? ['ours'] : ['ours', 'theirs'];
  for (let round = 1; round <= rounds; round++)
    for (const side of round % 2 === 1 ? sides : sides.toReversed()) {
      const plane = await Plane.prepare(side);
      context.defer(() => plane.stop());
      await plane.start();
      const values = await trial.run(plane, size, isWanted);
      results[side].push(values);
      const told = Object.entries(values).map(([row, value]) => `${row} ${digits(value)}`);
      context.tell(`round ${round} of ${rounds}, ${side}: ${told.join(', ')}`);
      await plane.stop();
    }
  return results;
}

function rowOf(figure: Figure, ours: readonly number[], theirs: readonly number[]): Row {
  const { what, unit } = figure;
  if (theirs.length === 0) return { what, unit, value: median(ours), samples: ours };
  const samples = ours.map((value, i) => value / (theirs[i] ?? Number.NaN));
  const range = `${digits(Math.min(...samples))} to ${digits(Math.max(...samples))}`;
  const note = `${digits(median(ours))} ${unit} vs. ${digits(median(theirs))} ${unit}; rounds ${range}`;
  return { ...figure, unit: '×', value: median(samples), note, samples };
}
