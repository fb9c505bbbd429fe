/** Routes for `docker stats`, `top` and `events`. */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { cpus, totalmem } from 'node:os';
import { promisify } from 'node:util';
import { harmless } from '@kubelab/component-base/errors';
import type { ContainerStats, RuntimeEvent } from '../../core/runtime.ts';
import { HttpError } from '../../http-error.ts';
import { watchEvents } from '../../runtime/cri/events.ts';
import { cgroupStats } from '../../runtime/docker/cgroup-stats.ts';
import type { Container } from './container.ts';
import { isTrue } from './container-routes.ts';
import { anyOf, hasLabels, parseFilters } from './filters.ts';
import type { Exchange, Route } from './server.ts';

const run = promisify(execFile);
const SAMPLE_MS = 1000;
const NANOSECONDS_A_TICK = 10_000_000;

export const usageRoutes: readonly Route[] = [
  { on: 'GET /containers/{id}/stats', handle: stats },
  {
    on: 'GET /containers/{id}/top',
    async handle({ engine, parts, query, reply }) {
      const { id } = await engine.findRunning(parts['id'] ?? '');
      const pids = new Set((await engine.tasks.pids(id)).map(String));
      const words = (query.get('ps_args') ?? '-ef').split(/\s+/).filter(Boolean);
      const { stdout } = await run('ps', words.length === 0 ? ['-ef'] : words).catch((error: Error) => {
        throw new HttpError(500, `error running ps: ${error.message}`);
      });
      reply(200, processTable(stdout, pids));
    },
  },
  { on: 'GET /events', handle: events },
];

/** Parses the output of `ps`, and returns the rows that belong to the container. */
export function processTable(
  output: string,
  pids: ReadonlySet<string>,
): { readonly Titles: string[]; readonly Processes: string[][] } {
  const [head = '', ...lines] = output.trim().split('\n');
  const titles = head.trim().split(/\s+/);
  const at = titles.indexOf('PID');
  if (at < 0) throw new HttpError(400, "Couldn't find PID field in ps output");
  const rows = lines.map((line) => {
    const words = line.trim().split(/\s+/);
    return [...words.slice(0, titles.length - 1), words.slice(titles.length - 1).join(' ')];
  });
  return { Titles: titles, Processes: rows.filter((row) => pids.has(row[at] ?? '')) };
}

interface Sample {
  readonly counted: ContainerStats | undefined;
  readonly machineNanoseconds: number;
}

async function stats({ engine, parts, query, signal, stream }: Exchange): Promise<void> {
  const container = await engine.find(parts['id'] ?? '');
  const isStreaming = query.get('stream') === null || isTrue(query.get('stream'));
  const sample = async (): Promise<Sample> => ({
    counted:
      container.pid === 0 ? undefined : await cgroupStats(container.pid, engine.clock.now(), container.id),
    machineNanoseconds: machineTime(await readFile('/proc/stat', 'utf8')),
  });
  const response = stream('application/json');
  let before: Sample | undefined = isTrue(query.get('one-shot')) ? undefined : await sample();
  do {
    if (before !== undefined)
      await engine.clock.sleep(SAMPLE_MS, signal).catch(harmless('only an abort interrupts the sleep'));
    const now = await sample();
    response.write(`${JSON.stringify(shownStats(container, now, before))}\n`);
    if (!isStreaming) break;
    before = now;
  } while (!signal.aborted);
  response.end();
}

/**
 * Returns the total time of all CPUs (busy plus idle) in nanoseconds, from the first line of /proc/stat. The
 * guest columns are not added.
 */
function machineTime(text: string): number {
  const [first = ''] = text.split('\n');
  const ticks = first.trim().split(/\s+/).slice(1, 9).map(Number);
  return ticks.reduce((sum, one) => sum + one, 0) * NANOSECONDS_A_TICK;
}

function shownStats(container: Container, now: Sample, before: Sample | undefined): object {
  const { counted } = now;
  const cpuOf = (sample: Sample | undefined) => ({
    cpu_usage: {
      total_usage: sample?.counted?.cpuNanoseconds ?? 0,
      usage_in_usermode: sample?.counted?.userNanoseconds ?? 0,
      usage_in_kernelmode: sample?.counted?.systemNanoseconds ?? 0,
    },
    system_cpu_usage: sample?.machineNanoseconds ?? 0,
    online_cpus: cpus().length,
    throttling_data: {
      periods: sample?.counted?.periods ?? 0,
      throttled_periods: sample?.counted?.throttledPeriods ?? 0,
      throttled_time: sample?.counted?.throttledNanoseconds ?? 0,
    },
  });
  const limit = container.spec.linux?.resources?.memory?.limit ?? 0;
  const networks = (counted?.network ?? []).map((one) => [
    one.name,
    {
      rx_bytes: one.rxBytes,
      rx_packets: one.rxPackets,
      rx_errors: one.rxErrors,
      rx_dropped: one.rxDropped,
      tx_bytes: one.txBytes,
      tx_packets: one.txPackets,
      tx_errors: one.txErrors,
      tx_dropped: one.txDropped,
    },
  ]);
  const read = (sample: Sample | undefined) =>
    sample?.counted === undefined ? '0001-01-01T00:00:00Z' : new Date(sample.counted.atMs).toISOString();
  return {
    read: read(now),
    preread: read(before),
    id: container.id,
    name: `/${container.name}`,
    num_procs: 0,
    pids_stats: { current: counted?.processCount ?? 0 },
    cpu_stats: cpuOf(now),
    precpu_stats: cpuOf(before),
    memory_stats:
      counted === undefined
        ? {}
        : {
            usage: counted.memoryBytes,
            // Docker clients subtract the inactive cache from the usage. Its field name depends on the cgroup
            // version, so both names are set.
            stats: {
              inactive_file: counted.memoryBytes - counted.workingSetBytes,
              total_inactive_file: counted.memoryBytes - counted.workingSetBytes,
            },
            limit: limit > 0 ? limit : totalmem(),
          },
    blkio_stats: { io_service_bytes_recursive: null },
    networks: Object.fromEntries(networks),
  };
}

const EVENT_FILTERS = ['type', 'event', 'container', 'label', 'image'];
const ACTIONS = { started: 'start', died: 'die', oom: 'oom', removed: 'destroy' } as const;

async function events({ engine, query, signal, stream }: Exchange): Promise<void> {
  const filters = parseFilters(query.get('filters'), EVENT_FILTERS);
  const [since, until] = ['since', 'until'].map((name) => Number(query.get(name) ?? 0) * 1000);
  const now = engine.clock.now();
  if (since !== undefined && since > 0 && since < now - SAMPLE_MS)
    throw new HttpError(501, 'containerd does not store past events; for pod events, run "kubectl events"');
  const response = stream('application/json');
  const end = until !== undefined && until > 0 ? AbortSignal.timeout(Math.max(0, until - now)) : undefined;
  const stop = AbortSignal.any([signal, ...(end === undefined ? [] : [end])]);
  const known = new Map((await engine.containers()).map((one) => [one.id, one]));
  const source = {
    channel: engine.cri.channel,
    clock: engine.clock,
    listStates: () => engine.runtime.listStates(),
    // Subscribe to the events of all containers.
    podUidOf: () => Promise.resolve(''),
  };
  const onEvent = ({ type, id }: RuntimeEvent) => {
    const show = async () => {
      const container =
        (await engine
          .find(id)
          .catch(harmless('the event then describes the container as it was last seen'))) ?? known.get(id);
      if (container === undefined) return;
      known.set(id, container);
      const action = ACTIONS[type];
      const { name, image, labels, exitCode } = container;
      const isWanted =
        anyOf(filters['type'], (value) => value === 'container') &&
        anyOf(filters['event'], (value) => value === action) &&
        anyOf(filters['container'], (value) => id.startsWith(value) || name === value) &&
        anyOf(filters['image'], (value) => image === value || image.replace(/:[^:/]*$/, '') === value) &&
        hasLabels(labels, filters['label']);
      if (!isWanted) return;
      const at = engine.clock.now();
      const attributes = {
        ...labels,
        image,
        name,
        ...(type === 'died' ? { exitCode: String(exitCode) } : {}),
      };
      const event = {
        status: action,
        id,
        from: image,
        Type: 'container',
        Action: action,
        Actor: { ID: id, Attributes: attributes },
        scope: 'local',
        time: Math.floor(at / 1000),
        timeNano: at * 1_000_000,
      };
      response.write(`${JSON.stringify(event)}\n`);
    };
    show().catch((error: Error) => response.destroy(error));
  };
  await watchEvents(source, onEvent, stop);
  response.end();
}
