import type { Deployment } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { expectWarnings } from '../../tests/support/logged-errors.ts';
import type { Measure } from '../core/measure.ts';
import { median } from '../core/stats.ts';
import { inBatches } from '../support/batches.ts';
import { startLab } from '../support/bench-lab.ts';
import { TEMPLATE } from '../support/pod-template.ts';

const PODS = 10_000;
const REPLICAS = 10;
const PODS_PER_NODE = 100;
/** One Deployment in this many needs a Secret that does not exist. */
const BROKEN_EVERY = 20;
const ROUNDS = 5;
const WAIT_MS = 900_000;
/** Pods start slowly if their namespace has hundreds of Services. */
const APPS_PER_NAMESPACE = 20;

/** Times the whole `kubelab why -A` command in a hollow lab, at a tenth of the pods and at all of them. */
export const why: Measure = {
  name: 'why',
  summary: 'a scan of a cluster with 1,000 and 10,000 pods (scale with --pods)',
  async run(context) {
    // The kubelets keep retrying the pods whose Secret is missing.
    expectWarnings(/"namespace":"team-\d+".*CreateContainerConfigError/);

    const tenth = Math.ceil((context.pods ?? PODS) / REPLICAS / 10);
    const nodes = Math.ceil((10 * tenth * REPLICAS) / PODS_PER_NODE);
    const flags = [`--nodes=${nodes}`, '--etcd=1', '--apiservers=1', '--timings=kubernetes'];
    const { lab, client } = await startLab(context, 'hollow', flags);
    const namespaceOf = (index: number) => `team-${Math.floor(index / APPS_PER_NAMESPACE)}`;
    const create = async (index: number) => {
      const metadata = { name: `app-${index}` };
      const labels = { app: metadata.name };
      const envFrom = index % BROKEN_EVERY === 0 ? [{ secretRef: metadata }] : [];
      const containers = TEMPLATE.spec.containers.map((container) => ({ ...container, envFrom }));
      const template = { metadata: { labels }, spec: { containers, enableServiceLinks: false } };
      await client.raw('create', `/apis/apps/v1/namespaces/${namespaceOf(index)}/deployments`, {
        metadata,
        spec: { replicas: REPLICAS, selector: { matchLabels: labels }, template },
      });
      await client.raw('create', `/api/v1/namespaces/${namespaceOf(index)}/services`, {
        metadata,
        spec: { selector: labels, ports: [{ port: 8080 }] },
      });
    };
    const measure = async (from: number, count: number) => {
      for (let index = from; index < count; index++)
        if (index % APPS_PER_NAMESPACE === 0)
          await client.raw('create', '/api/v1/namespaces', { metadata: { name: namespaceOf(index) } });
      await inBatches(count - from, (i) => create(from + i));
      const broken = Math.ceil(count / BROKEN_EVERY);
      const isSettled = async () => {
        const { items } = await client.raw<{ items: Deployment[] }>('get', '/apis/apps/v1/deployments');
        return items.filter(({ status }) => status?.availableReplicas === REPLICAS).length === count - broken;
      };
      await eventually('the pods are ready', isSettled, WAIT_MS, 3000);
      const samples = [];
      for (let round = 0; round < ROUNDS; round++) {
        const startMs = performance.now();
        const text = await lab.ok(['why', '-A'], { timeoutMs: WAIT_MS });
        samples.push((performance.now() - startMs) / 1000);
        if (!text.startsWith(`Found ${broken} problem`) || text.includes('Not examined:'))
          throw new Error(`expected a complete scan with ${broken} problems:\n${text}`);
      }
      return {
        what: `scan of ${count * REPLICAS} pods`,
        unit: 's',
        value: median(samples),
        samples,
      } as const;
    };
    const small = await measure(0, tenth);
    context.tell(`${small.what}: ${small.value.toFixed(1)} s`);
    const large = await measure(tenth, 10 * tenth);
    const growth = large.value / small.value;
    return [
      { ...small, atMost: 2 },
      large,
      { what: 'growth with ten times the pods', unit: '×', value: growth, atMost: 10 },
    ];
  },
};
