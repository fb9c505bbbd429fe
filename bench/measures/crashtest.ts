import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as support from '../../tests/crashtest/support.ts';
import type { Measure } from '../core/measure.ts';
import { median } from '../core/stats.ts';

/**
 * Measures the duration of one crashtest trial. The result is larger than crashtest's own overhead, because
 * it includes starting the operator and running the workload.
 */
export const crashtest: Measure = {
  name: 'crashtest',
  summary: 'a trial of kubelab crashtest with a minimal operator, from the reset to the verdict',
  async run(context) {
    const row = { what: 'median trial', unit: 's', atMost: 3 } as const;
    if (support.withoutKubectl !== false) return [{ ...row, skipped: support.withoutKubectl }];
    const folder = await mkdtemp(join(tmpdir(), 'kubelab-bench-'));
    context.defer(() => rm(folder, { recursive: true, force: true }));
    const flags = ['--json', '--budget=40s', `--workload=${support.create({ backups: '1' })}`];
    const { code, stdout, stderr } = await support.crashtest(folder, ...flags, '--', ...support.operator());
    if (code !== 0) throw new Error(`crashtest exited with code ${code}: ${stderr}`);
    const { trials } = JSON.parse(stdout) as { trials: { result: string; durationMs: number }[] };
    const samples = trials.flatMap(({ result, durationMs }) =>
      result === 'passed' ? [durationMs / 1000] : [],
    );
    return [
      {
        ...row,
        value: median(samples),
        samples,
        note: `${samples.length} trials, including the run time of the operator under test`,
      },
    ];
  },
};
