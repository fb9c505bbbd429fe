import { CustomResourceDefinition, Namespace, type NewObject, Pod } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import type { Measure, Row } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { SMALL_LAB, startLab } from '../support/bench-lab.ts';
import { cpuNanoseconds } from '@kubelab/component-base/processes';
import { rssMegabytes } from '../support/usage.ts';
import { inBatches } from '../support/batches.ts';
import { TEMPLATE } from '../support/pod-template.ts';

const PODS = 1000;
const WARM_UP = 1000;
const LISTS = 50;
/**
 * The requests of each kind are split into this many batches. The median batch is reported, because the API
 * server's periodic work slows some batches.
 */
const CHUNKS = 10;
const DEFINITIONS = 1000;
const CUSTOM_OBJECTS = 10_000;
const NAMESPACE = 'bench';
const WARM = 'warm-up';
/**
 * No scheduler has this name, so the pods are never scheduled and cause no work beyond the benchmark's own
 * requests.
 */
const SCHEDULER = 'none';

/** Measures one API server: its CPU time per request, and its memory with many CRDs and custom objects. */
export const api: Measure = {
  name: 'api',
  summary: `API server CPU per request with ${PODS} pods; memory with ${DEFINITIONS} CRDs and ${CUSTOM_OBJECTS} objects`,
  async run(context) {
    const { lab, client } = await startLab(context, 'hollow', SMALL_LAB);
    const pid = (await lab.status()).members.find(({ kind }) => kind === 'apiserver')?.pid;
    if (pid === undefined) throw new Error('the lab has no API server');
    const rows = await requestRows(client, pid);
    context.tell(`creating ${DEFINITIONS} custom resource definitions and ${CUSTOM_OBJECTS} objects`);
    return [...rows, ...(await memoryRows(client, pid))];
  },
};

/**
 * Measures the API server's CPU time for each kind of request. Requests are sent one at a time, because
 * throughput is not being measured.
 */
async function requestRows(client: KubeClient, pid: number): Promise<Row[]> {
  for (const name of [NAMESPACE, WARM]) await client.create(Namespace, { metadata: { name }, spec: {} });
  const create = (i: number, namespace = NAMESPACE) => client.create(Pod, pod(namespace, `p-${i}`));
  const get = (i: number, namespace = NAMESPACE) => client.get(Pod, { namespace, name: `p-${i}` });
  const patch = (i: number, namespace = NAMESPACE) =>
    client.patch(Pod, { namespace, name: `p-${i}` }, { metadata: { labels: { step: `${i}` } } });
  const list = () => client.raw('get', `/api/v1/namespaces/${NAMESPACE}/pods`);

  // Warm up the API server, so that V8 has optimized its code before the measurement.
  for (let i = 0; i < WARM_UP; i++) await create(i, WARM);
  for (let i = 0; i < WARM_UP; i++) await get(i, WARM);
  for (let i = 0; i < WARM_UP; i++) await patch(i, WARM);

  const row = async (what: string, count: number, request: (i: number) => Promise<unknown>): Promise<Row> => {
    const samples: number[] = [];
    for (let i = 0; i < count;) {
      const before = await cpuNanoseconds(pid);
      const end = i + count / CHUNKS;
      for (; i < end; i++) await request(i);
      samples.push(((await cpuNanoseconds(pid)) - before) / 1e6 / (count / CHUNKS));
    }
    return { what: `API server's CPU for ${what}`, unit: 'ms', value: median(samples), samples };
  };
  return [
    await row('creating a pod', PODS, create),
    await row('reading a pod', PODS, get),
    await row('patching a pod', PODS, patch),
    await row(`listing ${PODS} pods`, LISTS, list),
  ];
}

async function memoryRows(client: KubeClient, pid: number): Promise<Row[]> {
  const before = await rssMegabytes(pid);
  await inBatches(DEFINITIONS, (i) => client.create(CustomResourceDefinition, definition(i)));
  const withDefinitions = await rssMegabytes(pid);
  const path = `/apis/bench.kubelab.dev/v1/namespaces/${NAMESPACE}/kind0s`;
  await inBatches(CUSTOM_OBJECTS, (i) =>
    client.raw('create', path, {
      apiVersion: 'bench.kubelab.dev/v1',
      kind: 'Kind0',
      metadata: { name: `o-${i}` },
      spec: { size: i, words: ['one', 'two', 'three'] },
    }),
  );
  return [
    { what: "API server's memory", unit: 'MB', value: before },
    { what: `… with ${DEFINITIONS} custom resource definitions`, unit: 'MB', value: withDefinitions },
    { what: `… and ${CUSTOM_OBJECTS} objects of one of them`, unit: 'MB', value: await rssMegabytes(pid) },
  ];
}

function pod(namespace: string, name: string): NewObject<Pod> {
  return {
    metadata: { name, namespace, ...TEMPLATE.metadata },
    spec: { schedulerName: SCHEDULER, ...TEMPLATE.spec },
  };
}

function definition(i: number): NewObject<CustomResourceDefinition> {
  const spec = {
    type: 'object',
    properties: { size: { type: 'integer' }, words: { type: 'array', items: { type: 'string' } } },
  };
  return {
    metadata: { name: `kind${i}s.bench.kubelab.dev` },
    spec: {
      group: 'bench.kubelab.dev',
      scope: 'Namespaced',
      names: { plural: `kind${i}s`, singular: `kind${i}`, kind: `Kind${i}`, listKind: `Kind${i}List` },
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
        },
      ],
    },
  };
}
