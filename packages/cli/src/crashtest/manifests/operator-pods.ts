/** The operator's pods in a crash test with `--manifests`, one for each lab. */
import { UsageError } from '@kubelab/component-base';
import type { OperatorPod, Subject } from '@kubelab/crashtest';
import { DRIVER_NAMES, describeDriver } from '@kubelab/lab/plan';
import { provideCertificates } from './certificates.ts';
import type { Manifests } from './install.ts';
import { Isolation } from './isolation.ts';
import { LocalPod, type LocalPodOptions } from './local-pod.ts';
import { findOperator, servesPort } from './operator-spec.ts';
import { readManifests } from './read.ts';

interface Options extends Omit<LocalPodOptions, 'isolation' | 'runsPods'> {
  readonly driver: string;
  readonly hostNetwork: boolean | undefined;
  readonly jobs: number;
}

/** Loads the operator's manifests. Returns undefined if `--manifests` was not given. */
export async function loadManifests({
  manifests,
  operator: [program = ''],
}: Subject): Promise<Manifests | undefined> {
  if (manifests === undefined) return undefined;
  const objects = await readManifests(manifests.sources, manifests.stdin);
  const operator = findOperator(objects, manifests.deployment, program);
  return { objects, operator, certificates: await provideCertificates(objects, operator) };
}

/** Creates the operator's pod. Its Linux namespaces and ports are released when `stack` is disposed. */
export async function createPod(options: Options, stack: DisposableStack): Promise<OperatorPod> {
  const { manifests, hostNetwork, jobs, warn } = options;
  const known = DRIVER_NAMES.find((name) => name === options.driver);
  const runsPods = known !== undefined && describeDriver(known).hasContainers;
  const isolation = stack.use(new Isolation());
  // If the lab runs real pods, the operator uses the host network by default, because only the host has
  // routes to those pods.
  const wantsOwnNetwork = !(hostNetwork ?? runsPods);
  // Serve the API on port 443, because some clients expect it at kubernetes.default.svc:443. Use a free port
  // if the operator itself listens on 443.
  await isolation.open(wantsOwnNetwork, servesPort(manifests.objects, 443) ? 0 : 443);
  const why = isolation.whyNoMounts ?? isolation.whyNoNetwork;
  if (jobs > 1 && !isolation.hasOwnNetwork)
    throw new UsageError(
      `--jobs needs a network namespace for each operator: ${why ?? 'operators use the host network'}`,
      why === undefined ? 'add --host-network=false, or use --shard' : 'use --shard on several machines',
    );
  if (wantsOwnNetwork && !isolation.hasOwnNetwork)
    warn(`cannot create a network namespace, so the operator uses the host network: ${why}`);
  return new LocalPod({ ...options, isolation, runsPods });
}
