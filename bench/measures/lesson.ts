import { TestLab } from '../../tests/support/lab.ts';
import type { Measure } from '../core/measure.ts';
import { spread } from '../core/stats.ts';
import { realDriver } from '../support/drivers.ts';

const LESSONS = ['labels', 'replicas', 'services', 'rolling-update', 'configuration', 'labels'];
const FIGURE_S = 5;

/**
 * Measures the time from starting a lesson until its introduction appears, in a lab that still has the
 * previous lesson's pods.
 */
export const lesson: Measure = {
  name: 'lesson',
  summary: 'time to switch from one lesson to the next, including reset and setup',
  async run(context) {
    const driver = realDriver(context.drivers);
    if (driver === undefined)
      return [{ what: 'the next lesson', unit: 's', skipped: 'no driver runs containers' }];
    const lab = new TestLab('bench');
    context.defer(() => lab.remove());
    const samples: number[] = [];
    for (const name of LESSONS) {
      const startMs = performance.now();
      await lab.ok(['learn', name, '--driver', driver], { timeoutMs: 300_000 });
      samples.push((performance.now() - startMs) / 1000);
      context.tell(`the lesson "${name}" started in ${samples.at(-1)?.toFixed(2)} s`);
    }
    // Drop the first sample, because it includes the lab's startup time.
    return spread(`the next lesson (${driver})`, samples.slice(1), FIGURE_S);
  },
};
