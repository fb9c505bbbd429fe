import { cpus } from 'node:os';
import { errorMessage } from '@kubelab/component-base';
import { engineUnavailable, startEngine } from '../../tests/support/engine.ts';
import { TestLab } from '../../tests/support/lab.ts';
import type { BenchContext, Measure, Row } from '../core/measure.ts';
import { median, sum } from '../core/stats.ts';
import type { DriverName } from '../support/drivers.ts';

const ROUNDS = 3;
const UP_MS = 300_000;
const FIGURES: Readonly<Record<DriverName, number>> = { netns: 12, docker: 20, hollow: 6 };

/**
 * Times `kubelab up` for a new lab, until the nodes are Ready and DNS responds. The first run also builds
 * anything that is missing, such as the image for the `docker` driver.
 */
export const ready: Measure = {
  name: 'ready',
  summary: 'time and CPU from "kubelab up" until the lab is ready, for each driver',
  async run(context) {
    const rows: Row[] = [];
    for (const driver of ['hollow', 'netns', 'docker'] as const) {
      const figure = { unit: 's', atMost: FIGURES[driver] } as const;
      const missing = await reasonAgainst(context, driver);
      if (missing !== undefined) {
        rows.push({ what: driver, ...figure, skipped: missing });
        continue;
      }
      try {
        const { seconds, cpu } = await rounds(context, driver);
        rows.push(
          { what: `${driver}, median of ${ROUNDS}`, ...figure, value: median(seconds), samples: seconds },
          {
            what: `${driver}, CPU of the whole machine during startup`,
            unit: 's',
            value: median(cpu),
            samples: cpu,
          },
        );
      } catch (error) {
        // The other drivers are measured even if this one fails.
        rows.push({ what: driver, ...figure, failed: lastLine(errorMessage(error)) });
      }
    }
    return rows;
  },
};

/** Returns the last line of a command's output, which usually says why the command failed. */
function lastLine(text: string): string {
  return text.trim().split('\n').at(-1) ?? '';
}

/**
 * Returns the reason why the driver cannot be measured, or undefined if it can. For `docker`, starts a
 * container engine if none is running.
 */
async function reasonAgainst(context: BenchContext, driver: DriverName): Promise<string | undefined> {
  if (driver !== 'docker') return context.drivers.get(driver);
  const why = await engineUnavailable();
  if (why !== false) return why;
  context.defer(await startEngine());
  return undefined;
}

async function rounds(context: BenchContext, driver: DriverName) {
  const seconds: number[] = [];
  const cpu: number[] = [];
  for (let round = 1; round <= ROUNDS; round++) {
    const lab = new TestLab('bench');
    context.defer(() => lab.remove());
    const [startMs, busyBefore] = [performance.now(), busySeconds()];
    await lab.ok(['up', '--driver', driver], { timeoutMs: UP_MS });
    seconds.push((performance.now() - startMs) / 1000);
    cpu.push(busySeconds() - busyBefore);
    context.tell(`${driver}, round ${round}: the lab was ready in ${seconds.at(-1)?.toFixed(1)} s`);
    await lab.remove();
  }
  return { seconds, cpu };
}

/**
 * Returns the total CPU time of all cores so far, in seconds. The whole machine is measured, because starting
 * a lab also uses CPU in container engines, in the kernel and in processes that have since exited.
 */
function busySeconds(): number {
  return sum(cpus().map(({ times }) => times.user + times.nice + times.sys + times.irq)) / 1000;
}
