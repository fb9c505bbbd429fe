import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NewObject, Pod } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import {
  type Clock,
  type Logger,
  parseFlags,
  realClock,
  seededRandom,
  silentLogger,
} from '@kubelab/component-base';
import type { ImageSource } from '../core/image-source.ts';
import type { Runtime } from '../core/runtime.ts';
import { type KubeletFlags, kubeletFlags } from '../flags.ts';
import { createKubelet, type Kubelet } from '../kubelet.ts';
import { evictionThresholds, nodeFacts } from '../machine/node-facts.ts';
import { PodCidrFile } from '../machine/pod-cidr.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';

export interface TestKubelet {
  readonly client: FakeKubeClient;
  readonly kubelet: Kubelet;
  readonly runtime: Runtime;
  readonly rootDir: string;
  readonly stop: () => Promise<void>;
}

export interface TestKubeletOptions {
  readonly client?: FakeKubeClient;
  readonly runtime?: Runtime;
  readonly rootDir?: string;
  readonly clock?: Clock;
  readonly log?: Logger;
  readonly imageSources?: readonly ImageSource[];
  readonly podCidr?: string | undefined;
  readonly capacity?: Readonly<Record<string, string>>;
  readonly flags?: Partial<KubeletFlags>;
  readonly pluginDir?: string;
  readonly registerNode?: boolean;
}

export const NODE_NAME = 'node-1';

const SYSTEM = {
  machineId: 'm',
  systemUuid: 's',
  bootId: 'b',
  kernelVersion: '6.1.0',
  osImage: 'Test',
  os: 'linux',
  arch: 'amd64',
  isInUserNamespace: false,
};
const ARGV =
  `--kubeconfig=unused --client-ca-file=unused --node-ip=192.0.2.1 --cluster-dns=10.96.0.10 --manage-network=false
  --node-lease-duration-seconds=4 --removed-pod-logs-max=0 --image-gc-high-threshold=100`.split(/\s+/);

export function testFlags(changed: Partial<KubeletFlags> = {}): KubeletFlags {
  return { ...parseFlags(kubeletFlags, { argv: ARGV }), ...changed };
}

/** Starts a complete kubelet with an in-memory API. The kubelet is hollow unless a runtime is given. */
export async function startTestKubelet(options: TestKubeletOptions = {}): Promise<TestKubelet> {
  const clock = options.clock ?? realClock;
  const log = options.log ?? silentLogger;
  const random = seededRandom(7);
  const client = options.client ?? new FakeKubeClient({ clock, gracefulPods: true });
  const rootDir = options.rootDir ?? (await mkdtemp(join(tmpdir(), 'kubelet-test-')));
  const podCidr = new PodCidrFile(undefined);
  if (!('podCidr' in options)) await podCidr.set('10.244.1.0/24');
  else if (options.podCidr !== undefined) await podCidr.set(options.podCidr);
  const runtime = options.runtime ?? new HollowRuntime({ clock, podCidr: () => podCidr.cidr });
  const stopper = new AbortController();
  const flags = testFlags({
    'root-dir': rootDir,
    'register-node': options.registerNode ?? true,
    ...options.flags,
  });
  const capacity = options.capacity ?? { cpu: '4', memory: '4Gi', pods: '110' };
  const machine = { nodeName: NODE_NAME, system: SYSTEM, capacity, nodeDns: undefined, oomScoreMin: 0 };
  // Like a hollow kubelet, a test kubelet never changes the machine, whichever runtime it uses.
  const facts = {
    ...nodeFacts(flags, machine, { isHollow: true }),
    thresholds: options.flags?.['eviction-hard'] === undefined ? [] : evictionThresholds(flags),
    ownPaths: [rootDir],
    pluginDir: options.pluginDir,
  };
  const { imageSources = [] } = options;
  const kubelet = createKubelet({
    flags,
    facts,
    client,
    runtime,
    imageSources,
    podCidr,
    clock,
    log,
    random,
  });
  await kubelet.partsLoaded;
  const running = kubelet.run(stopper.signal).catch((error: unknown) => {
    if (!stopper.signal.aborted) throw error;
  });
  return {
    client,
    kubelet,
    runtime,
    rootDir,
    async stop() {
      stopper.abort(new Error('test over'));
      await running;
      if (options.runtime === undefined) runtime.close();
      if (options.rootDir === undefined) await rm(rootDir, { recursive: true, force: true });
    },
  };
}

type PodSpec = NewObject<Pod>['spec'];

/** Returns a single-container pod that is bound to the test node, with API defaults applied. */
export function testPod(
  name: string,
  spec: Partial<PodSpec> = {},
  container: Partial<PodSpec['containers'][0]> = {},
): NewObject<Pod> {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'default' },
    spec: {
      nodeName: NODE_NAME,
      restartPolicy: 'Always',
      dnsPolicy: 'ClusterFirst',
      terminationGracePeriodSeconds: 1,
      serviceAccountName: 'default',
      containers: [{ name: 'web', image: 'busybox:test', imagePullPolicy: 'IfNotPresent', ...container }],
      ...spec,
    },
    status: { phase: 'Pending' },
  };
}
