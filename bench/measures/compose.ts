import { join } from 'node:path';
import { composeUnavailable } from '../../tests/support/compose-lab.ts';
import { ROOT } from '../../tests/support/lab.ts';
import type { Measure, Row } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { startLab } from '../support/bench-lab.ts';
import { startComposeLab } from '../support/compose.ts';
import { realDriver } from '../support/drivers.ts';

const ROUNDS = 3;
const DEMO_FIGURE_S = 4.5;
const COMMANDS = [
  'kubectl get pods -A',
  'kubelab status',
  'kubelab why -A',
  'kubelab trace deployment/front -n kubelab-demo',
  'kubelab logs scheduler-1',
  'kubelab record run.html',
  'kubelab save bench --yes',
  'kubelab reset bench',
];

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1000;
}

export const demo: Measure = {
  name: 'demo',
  summary: 'time of "kubelab demo" in a new lab',
  isOnlyByName: true,
  async run(context) {
    const driver = realDriver(context.drivers);
    if (driver === undefined) return [{ what: 'demo', unit: 's', skipped: 'no driver can run containers' }];

    const samples: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      const { lab } = await startLab(context, driver);
      samples.push(await secondsOf(() => lab.ok(['demo'])));
      await lab.remove();
    }
    const what = `${driver}, median of ${ROUNDS}`;
    return [{ what, unit: 's', value: median(samples), samples, atMost: DEMO_FIGURE_S }];
  },
};

/**
 * Runs each command in a new container, in the shell service, and on this machine, always against the same
 * lab.
 */
export const compose: Measure = {
  name: 'compose',
  summary: 'time of "docker compose up", the demo, and commands in a container',
  isOnlyByName: true,
  async run(context) {
    const skipped = await composeUnavailable();
    if (skipped !== false) return [{ what: 'Compose', unit: 's', skipped }];

    const { lab, readySeconds } = await startComposeLab(context);
    const rows: Row[] = [
      { what: 'up, until the nodes are Ready', unit: 's', value: readySeconds },
      { what: 'demo', unit: 's', value: await secondsOf(() => lab.kubelab('demo')) },
    ];

    const env = { KUBECONFIG: lab.kubeconfig, KUBELAB_HOME: join(lab.folder, 'home'), HOME: lab.folder };
    for (const command of COMMANDS) {
      const words = command.split(' ');
      const onHost = words[0] === 'kubelab' ? words.with(0, join(ROOT, 'kubelab')) : words;
      const timed = `TIMEFORMAT=%R; { time ${command} >/dev/null 2>&1; } 2>&1`;
      const ways = {
        'with "docker compose run"': () => secondsOf(() => lab.compose('run', '--rm', ...words)),
        'in the shell': async () => Number(await lab.compose('run', '--rm', 'shell', 'bash', '-c', timed)),
        'on the host': () => secondsOf(() => lab.run(onHost, { env })),
      };
      for (const [way, measure] of Object.entries(ways)) {
        const samples: number[] = [];
        for (let round = 0; round < ROUNDS; round++) samples.push(await measure());
        rows.push({
          what: `${words.slice(0, 2).join(' ')}, ${way}`,
          unit: 's',
          value: median(samples),
          samples,
        });
      }
    }
    return rows;
  },
};
