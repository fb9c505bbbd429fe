import { setTimeout as delay } from 'node:timers/promises';
import type { TestLab } from '../../tests/support/lab.ts';
import type { Measure, Row } from '../core/measure.ts';
import { sum } from '../core/stats.ts';
import { startLab } from '../support/bench-lab.ts';
import { bestDriver } from '../support/drivers.ts';
import { type LabProcess, labProcesses } from '../support/lab-processes.ts';
import { cpuSeconds, pssMegabytes } from '@kubelab/component-base/processes';

/** A process saves its compiled code and returns unused memory during its first half minute. */
const SETTLE_S = 35;
const WINDOW_S = 20;
const HOUR_S = 3600;
const DEMO_MS = 300_000;
const MEMORY_MB = 680;
const CPU_PERCENT = 3;

interface Sample extends LabProcess {
  readonly megabytes: number;
  readonly cpuPercent: number;
}

/**
 * Measures the memory and CPU usage of each process in an idle lab. Container engines and their containers
 * are reported separately.
 */
export const idle: Measure = {
  name: 'idle',
  summary: `memory and CPU of each process of an idle lab, over ${WINDOW_S} s`,
  async run(context) {
    const { lab, driver } = await startLab(context, bestDriver(context.drivers));
    context.tell(`waiting ${SETTLE_S} s for the lab to settle, then measuring for ${WINDOW_S} s`);
    await delay(SETTLE_S * 1000);
    return await rowsOf(lab, driver);
  },
};

/** Like `idle`, but for a lab that has run the demo for a long time. */
export const hour: Measure = {
  name: 'hour',
  summary: 'memory and CPU of a lab that has run the demo for an hour',
  isOnlyByName: true,
  async run(context) {
    const seconds = Number(process.env['BENCH_REST_SECONDS'] ?? HOUR_S);
    const { lab, driver } = await startLab(context, bestDriver(context.drivers));
    await lab.ok(['demo'], { timeoutMs: DEMO_MS });
    context.tell(`running the demo for ${seconds} s`);
    await delay(seconds * 1000);
    return await rowsOf(lab, driver);
  },
};

async function rowsOf(lab: TestLab, driver: string): Promise<Row[]> {
  const samples = await sampleAll(await labProcesses(lab));
  const ours = samples.filter(({ isOurs }) => isOurs);
  const rows = [...Map.groupBy(ours, ({ component }) => component)].map(([component, own]) =>
    componentRow(component, own),
  );
  return [...rows, ...totals(ours, driver), ...engineRows(samples.filter(({ isOurs }) => !isOurs))];
}

async function sampleAll(processes: readonly LabProcess[]): Promise<Sample[]> {
  const before = new Map<number, number>();
  for (const { pid } of processes) before.set(pid, (await cpuSeconds(pid)) ?? 0);
  const startMs = performance.now();
  await delay(WINDOW_S * 1000);
  const samples: Sample[] = [];
  for (const entry of processes) {
    const cpu = await cpuSeconds(entry.pid);
    const seconds = (performance.now() - startMs) / 1000;
    const megabytes = await pssMegabytes(entry.pid);
    if (cpu === undefined || megabytes === undefined) continue;
    const cpuPercent = (100 * (cpu - (before.get(entry.pid) ?? 0))) / seconds;
    samples.push({ ...entry, megabytes, cpuPercent });
  }
  return samples;
}

function componentRow(component: string, samples: readonly Sample[]): Row {
  const sizes = samples.map(({ megabytes }) => megabytes);
  const cpu = sum(samples.map(({ cpuPercent }) => cpuPercent));
  return {
    what: `${component} × ${samples.length}`,
    unit: 'MB',
    value: sum(sizes),
    samples: sizes,
    note: `${cpu.toFixed(2)} % of a core`,
  };
}

function totals(ours: readonly Sample[], driver: string): Row[] {
  const all = `all ${ours.length} kubelab processes (${driver})`;
  const memory = sum(ours.map(({ megabytes }) => megabytes));
  const cpu = sum(ours.map(({ cpuPercent }) => cpuPercent));
  return [
    { what: `${all}, PSS`, unit: 'MB', value: memory, atMost: MEMORY_MB },
    { what: `${all}, CPU`, unit: '% of a core', value: cpu, atMost: CPU_PERCENT },
  ];
}

function engineRows(engines: readonly Sample[]): Row[] {
  if (engines.length === 0) return [];
  const cpu = sum(engines.map(({ cpuPercent }) => cpuPercent));
  const value = sum(engines.map(({ megabytes }) => megabytes));
  return [
    {
      what: `engines, ${engines.length} processes, PSS`,
      unit: 'MB',
      value,
      note: `${cpu.toFixed(2)} % of a core`,
    },
  ];
}
