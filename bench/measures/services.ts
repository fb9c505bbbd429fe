import { spawn } from 'node:child_process';
import { EndpointSlice, NetworkPolicy, type NewObject, type ResourceType, Service } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import type { BenchContext, Measure, Row } from '../core/measure.ts';
import { median, spread } from '../core/stats.ts';
import { inBatches } from '../support/batches.ts';
import { type BenchLab, createDeployment, loadImage, startLab } from '../support/bench-lab.ts';
import { bestDriver } from '../support/drivers.ts';
import { memberProcesses } from '../support/lab-processes.ts';
import { totalOf } from '../support/usage.ts';
import { cpuSeconds } from '@kubelab/component-base/processes';

const SERVICES = 1000;
const ENDPOINTS_EACH = 5;
const POLICIES = 200;
const CHANGES = 20;
const FIGURE_S = 1;
const NAMESPACE = 'default';

/** Watches the packet filter rules in each node's kernel. */
class RuleWatch {
  readonly #seen = new Map<string, Map<string, number>>();
  readonly #nodes: readonly string[];

  private constructor(nodes: readonly string[]) {
    this.#nodes = nodes;
  }

  static async start(context: BenchContext, { lab }: BenchLab, nodes: readonly string[]): Promise<RuleWatch> {
    const watch = new RuleWatch(nodes);
    for (const node of nodes) {
      const child = spawn('nsenter', [
        `--net=/proc/${await proxyOf(lab, node)}/ns/net`,
        'nft',
        'monitor',
        'rules',
      ]);
      context.defer(() => void child.kill());
      child.stdout.setEncoding('utf8').on('data', (text: string) => watch.#read(node, text));
    }
    return watch;
  }

  #read(node: string, text: string): void {
    for (const [address] of text.matchAll(/198\.51\.\d+\.\d+/g)) {
      const times = this.#seen.get(address) ?? new Map<string, number>();
      this.#seen.set(address, times);
      if (!times.has(node)) times.set(node, performance.now());
    }
  }

  /**
   * Waits until every node has a rule with this address, and returns the time at which the last node added
   * it.
   */
  reached(address: string): Promise<number> {
    return eventually(`every node has a rule with ${address}`, () => {
      const times = this.#seen.get(address);
      return Promise.resolve(times?.size === this.#nodes.length ? Math.max(...times.values()) : undefined);
    });
  }
}

/**
 * Creates 1,000 Services with five endpoints each, and later 200 NetworkPolicies. For changes to an endpoint
 * or a policy, it measures kube-proxy's CPU time and the time until every node has applied the change.
 */
export const services: Measure = {
  name: 'services',
  summary: `time to apply one change, with ${SERVICES} Services (${SERVICES * ENDPOINTS_EACH} endpoints) and ${POLICIES} policies`,
  async run(context) {
    const driver = bestDriver(context.drivers);
    if (driver !== 'netns')
      return [{ what: 'change of a Service', unit: 's', skipped: 'needs the netns driver' }];
    const bench = await startLab(context, driver);
    const nodes = (await bench.lab.status()).members
      .filter(({ kind }) => kind === 'node')
      .map(({ name }) => name);
    context.tell(`creating ${SERVICES} Services`);
    await inBatches(SERVICES, (i) => createService(bench, i));
    const watch = await RuleWatch.start(context, bench, nodes);
    const patch = (type: ResourceType, name: string, fields: object) =>
      bench.client.patch(type, { namespace: NAMESPACE, name }, fields, { type: 'merge' });
    const change = async (i: number) => {
      const address = `198.51.0.${i + 1}`;
      const endpoints = [...endpointsOf(i).slice(1), { addresses: [address], conditions: { ready: true } }];
      await patch(EndpointSlice, `s-${i}`, { endpoints });
      return address;
    };
    const ofServices = await measure(bench, watch, nodes, `a change among ${SERVICES} Services`, change);

    context.tell(`creating ${POLICIES} policies`);
    await createDeployment(bench.client, await loadImage(bench), 2 * nodes.length);
    await bench.lab.kubectlOk(['rollout', 'status', 'deployment/bench', '--timeout=100s']);
    await inBatches(POLICIES, (i) => bench.client.create(NetworkPolicy, policy(i, `203.0.113.${i}`)));
    const changePolicy = async (i: number) => {
      const address = `198.51.100.${i + 1}`;
      const { spec } = policy(i, address);
      await patch(NetworkPolicy, `p-${i}`, { spec });
      return address;
    };
    return [
      ...ofServices,
      ...(await measure(bench, watch, nodes, `a change among ${POLICIES} policies`, changePolicy)),
    ];
  },
};

/** Measures the time until all nodes have applied each change, and the CPU time of kube-proxy. */
async function measure(
  { lab }: BenchLab,
  watch: RuleWatch,
  nodes: readonly string[],
  what: string,
  change: (i: number) => Promise<string>,
): Promise<Row[]> {
  const proxies = await Promise.all(nodes.map((node) => proxyOf(lab, node)));
  const used = () => totalOf(proxies, cpuSeconds);
  // Make one unmeasured change and wait for it, to be sure that the nodes have processed all earlier changes.
  await watch.reached(await change(CHANGES));
  const before = await used();
  const samples: number[] = [];
  for (let i = 0; i < CHANGES; i++) {
    const startMs = performance.now();
    const reachedMs = await watch.reached(await change(i));
    samples.push((reachedMs - startMs) / 1000);
  }
  const milliseconds = (1000 * ((await used()) - before)) / CHANGES / nodes.length;
  return [
    ...spread(`${what} on ${nodes.length} nodes`, samples, FIGURE_S),
    {
      what: `${what}: CPU of kube-proxy's process`,
      unit: 'ms',
      value: milliseconds,
      note: `median time ${median(samples).toFixed(2)} s`,
    },
  ];
}

/** Returns the host pid of the process that runs the node's kube-proxy. */
async function proxyOf(lab: BenchLab['lab'], node: string): Promise<number> {
  const found = (await memberProcesses(lab, node)).find(({ words }) =>
    words.some((word) => word.startsWith('--kube-proxy-arg=')),
  );
  if (found === undefined) throw new Error(`${node} has no kube-proxy`);
  return found.pid;
}

async function createService({ client }: BenchLab, i: number): Promise<void> {
  const metadata = { name: `s-${i}`, namespace: NAMESPACE };
  const ports = [{ name: 'http', port: 80, protocol: 'TCP' }];
  // The Service has no selector, so that the benchmark can set the endpoints itself.
  await client.create(Service, { metadata, spec: { ports } });
  await client.create(EndpointSlice, {
    metadata: { ...metadata, labels: { 'kubernetes.io/service-name': metadata.name } },
    addressType: 'IPv4',
    ports: [{ name: 'http', port: 8080, protocol: 'TCP' }],
    endpoints: endpointsOf(i),
  });
}

function endpointsOf(i: number) {
  return Array.from({ length: ENDPOINTS_EACH }, (_, j) => {
    const number = i * ENDPOINTS_EACH + j;
    return { addresses: [`198.18.${number >> 8}.${number & 255}`], conditions: { ready: true } };
  });
}

function policy(i: number, address: string): NewObject<NetworkPolicy> & { spec: object } {
  const metadata = { name: `p-${i}`, namespace: NAMESPACE };
  const ingress = [{ from: [{ ipBlock: { cidr: `${address}/32` } }] }];
  return {
    metadata,
    spec: { podSelector: { matchLabels: { app: 'bench' } }, policyTypes: ['Ingress'], ingress },
  };
}
