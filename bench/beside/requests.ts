import type { Plane } from './plane.ts';
import { byWorkers, cpuMs, createPod, megabytes, PODS, SERVERS, settledCpuMs, type Trial } from './trial.ts';
import { type Format, FORMATS, type Wire } from './wire.ts';

/** The maximum number of requests to send when measuring a per-pod operation, such as get or patch. */
const REQUESTS_MAX = 1000;
const LISTS = 20;
/** Maps each number of watchers to the number of times that the watched pod is patched. */
const CHANGES = { 1: 200, 1000: 20 } as const;

/** The format that `kubectl get` asks for. */
const TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io';
const MERGE = { 'content-type': 'application/strategic-merge-patch+json' };
const APPLY = { 'content-type': 'application/apply-patch+yaml' };

/** Measures the CPU time of the API server and etcd for each kind of request, without a warm-up. */
export const requests: Trial = {
  figures: {
    create: { what: 'create', unit: 'ms', atMost: 0.8 },
    get: { what: 'get', unit: 'ms', atMost: 0.39 },
    'list-json': { what: 'list as JSON', unit: 'ms', atMost: 0.17 },
    'list-protobuf': { what: 'list as protobuf', unit: 'ms', atMost: 0.3 },
    'list-table': { what: 'list as a table', unit: 'ms', atMost: 0.9 },
    patch: { what: 'patch', unit: 'ms', atMost: 0.58 },
    apply: { what: 'apply', unit: 'ms', atMost: 0.64 },
    memory: { what: 'memory of API server and etcd with all pods', unit: 'MB', atMost: 0.55 },
    bind: { what: 'binding', unit: 'ms' },
    status: { what: 'status patch', unit: 'ms' },
    'watch-json-1': { what: 'patch with 1 watcher, JSON', unit: 'ms' },
    'watch-protobuf-1': { what: 'patch with 1 watcher, protobuf', unit: 'ms' },
    'watch-json-1000': { what: 'patch with 1,000 watchers, JSON', unit: 'ms' },
    'watch-protobuf-1000': { what: 'patch with 1,000 watchers, protobuf', unit: 'ms' },
  },

  async run(plane, { pods }, isWanted) {
    const { wire } = plane;
    const values: Record<string, number> = {};
    const each = async (row: string, request: (wire: Wire, name: string) => Promise<unknown>) => {
      if (!isWanted(row)) return;
      const count = Math.min(pods, REQUESTS_MAX);
      const work = () => byWorkers(count, (i) => request(wire, `p-${i}`));
      values[row] = (await costMs(plane, work)) / count;
    };

    await settledCpuMs(plane, SERVERS);
    values['create'] = (await costMs(plane, () => byWorkers(pods, (i) => createPod(plane, `p-${i}`)))) / pods;
    await each('get', get);
    for (const [format, accept] of Object.entries(FORMATS))
      if (isWanted(`list-${format}`)) values[`list-${format}`] = await listMs(plane, accept);
    await each('patch', patch);
    await each('apply', apply);
    values['memory'] = await megabytes(plane, SERVERS);
    if (isWanted('list-table')) values['list-table'] = await listMs(plane, TABLE);
    await each('bind', bind);
    await each('status', reportRunning);
    for (const count of [1, 1000] as const)
      for (const format of ['json', 'protobuf'] as const) {
        const row = `watch-${format}-${count}`;
        if (isWanted(row)) values[row] = await changeMs(plane, format, count);
      }
    return values;
  },
};

async function costMs(plane: Plane, work: () => Promise<unknown>): Promise<number> {
  const beforeMs = await cpuMs(plane, SERVERS);
  await work();
  return (await settledCpuMs(plane, SERVERS)) - beforeMs;
}

async function listMs(plane: Plane, accept: string): Promise<number> {
  const work = async () => {
    for (let i = 0; i < LISTS; i++) await plane.wire.send('GET', PODS, undefined, { accept });
  };
  return (await costMs(plane, work)) / LISTS;
}

/**
 * Measures the CPU time per patch of a pod that `count` clients watch. Each patch is sent only after every
 * watcher has received the previous one, so that the API server cannot batch events.
 */
async function changeMs(plane: Plane, format: Format, count: keyof typeof CHANGES): Promise<number> {
  const { wire } = plane;
  const written = Buffer.concat(await patch(wire, 'p-0', `${format}-${count}`)).toString();
  const { metadata } = JSON.parse(written) as { metadata: { resourceVersion: string } };
  const watches = await wire.watch(
    `${PODS}?watch=1&resourceVersion=${metadata.resourceVersion}`,
    format,
    count,
  );
  await settledCpuMs(plane, SERVERS);
  const spentMs = await costMs(plane, async () => {
    for (let i = 1; i <= CHANGES[count]; i++) {
      await patch(wire, 'p-0', `${i}`);
      await watches.received(i * count);
    }
  });
  watches.close();
  return spentMs / CHANGES[count];
}

function get(wire: Wire, name: string) {
  return wire.send('GET', `${PODS}/${name}`);
}

function patch(wire: Wire, name: string, step = 'patched') {
  return wire.send('PATCH', `${PODS}/${name}`, { metadata: { labels: { step } } }, MERGE);
}

function apply(wire: Wire, name: string) {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name, annotations: { step: 'applied' } } };
  return wire.send('PATCH', `${PODS}/${name}?fieldManager=bench`, pod, APPLY);
}

function bind(wire: Wire, name: string) {
  const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name }, target: { name: 'node-1' } };
  return wire.send('POST', `${PODS}/${name}/binding`, binding);
}

const TIME = '2025-01-01T00:00:00Z';
export const RUNNING = {
  phase: 'Running',
  startTime: TIME,
  podIP: '10.244.0.2',
  podIPs: [{ ip: '10.244.0.2' }],
  conditions: ['Initialized', 'ContainersReady', 'Ready'].map((type) => ({
    type,
    status: 'True',
    lastTransitionTime: TIME,
  })),
  containerStatuses: [
    { name: 'web', image: 'bench:1', ready: true, started: true, state: { running: { startedAt: TIME } } },
  ],
};

function reportRunning(wire: Wire, name: string) {
  return wire.send('PATCH', `${PODS}/${name}/status`, { status: RUNNING }, MERGE);
}
