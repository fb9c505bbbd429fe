/**
 * Sends the node's heartbeat, by renewing a Lease that has the node's name. If the renewals stop, the node
 * lifecycle controller marks the node as unreachable.
 *
 * In Kubernetes: `sync` in staging/src/k8s.io/component-helpers/apimachinery/lease/controller.go.
 */
import { ignoring, isStatus, Lease } from '@kubelab/api';
import { msToBeat, rfc3339Micro } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../context.ts';
import type { KubeletFlags } from '../flags.ts';
import type { NodeReporter } from './node-reporter.ts';

const LEASE_NAMESPACE = 'kube-node-lease';
/** The lease is renewed after a quarter of its duration, as in upstream. */
const RENEW_FRACTION = 0.25;
/** The longest timeout for a renewal on a slow machine. */
const TIMEOUT_MS_MAX = 10_000;
/**
 * The timeout for a Lease renewal is this factor times the duration of the slowest recent renewal. On a busy
 * machine, waiting for a slow renewal is better than aborting and repeating it.
 */
const TIMEOUT_FACTOR = 4;
/** At each renewal, the remembered slowest duration is multiplied by this factor, so that it decays. */
const SLOWEST_DECAY = 0.8;

export interface NodeLeaseOptions extends Pick<KubeletContext, 'client' | 'clock' | 'log' | 'nodeName'> {
  readonly flags: Pick<KubeletFlags, 'node-lease-duration-seconds'>;
  /** Provides the Node, which is set as the Lease's owner so that both are deleted together. */
  readonly reporter: Pick<NodeReporter, 'node'>;
}

/**
 * Renews the node's lease until the signal is aborted. It is independent of all other work, so that a node
 * with busy pods does not look dead. `msToBeat` aligns the renewals of all nodes, so that they share etcd's
 * disk writes.
 */
export async function renewNodeLease(options: NodeLeaseOptions, signal: AbortSignal): Promise<void> {
  const { clock, log } = options;
  const intervalMs = options.flags['node-lease-duration-seconds'] * 1000 * RENEW_FRACTION;

  // The timeout starts short, so that another API server can be tried if one hangs. It grows if all servers
  // are slow.
  let timeoutMs = intervalMs;
  let slowestMs = 0;
  let lease: Lease | undefined;

  // #region lease
  while (!signal.aborted) {
    // Measure the interval from the start of this renewal, so that a slow response does not lengthen it.
    const startMs = clock.monotonic();
    // The interval, rounded to a shared clock tick.
    const nextMs = startMs + msToBeat(clock.now(), intervalMs);

    try {
      lease = await renewOnce(options, lease, timeoutMs); // Sets spec.renewTime to the current time.
      slowestMs = Math.max(clock.monotonic() - startMs, SLOWEST_DECAY * slowestMs);
      timeoutMs = Math.max(intervalMs, Math.min(TIMEOUT_FACTOR * slowestMs, TIMEOUT_MS_MAX));
    } catch (err) {
      timeoutMs = Math.max(intervalMs, Math.min(2 * timeoutMs, TIMEOUT_MS_MAX));
      log.warn('failed to renew the node lease', { err });
    }

    await clock.sleep(Math.max(0, nextMs - clock.monotonic()), signal).catch(harmless('the loop ends'));
  }
  // #endregion
}

/**
 * Creates or updates the Lease. `cached` is the result of the last renewal, which saves a read. If it turns
 * out to be outdated, the Lease is read and the renewal is tried once more.
 */
async function renewOnce(
  options: NodeLeaseOptions,
  cached: Lease | undefined,
  timeoutMs: number,
): Promise<Lease> {
  const { client, clock, flags, nodeName } = options;
  const ref = { namespace: LEASE_NAMESPACE, name: nodeName };
  const spec = {
    holderIdentity: nodeName,
    leaseDurationSeconds: Math.ceil(flags['node-lease-duration-seconds']),
    renewTime: rfc3339Micro(clock.now()),
  };
  const uid = options.reporter.node?.metadata.uid;
  const owner =
    uid === undefined ? {} : { ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name: nodeName, uid }] };

  const lease = cached ?? (await client.get(Lease, ref, { timeoutMs }).catch(ignoring('NotFound')));
  if (lease === undefined)
    return client.create(Lease, { metadata: { ...ref, ...owner }, spec }, { timeoutMs });

  try {
    const renewed = { ...lease, metadata: { ...lease.metadata, ...owner }, spec };
    return await client.update(Lease, renewed, { timeoutMs });
  } catch (error) {
    if (cached === undefined || !isStatus(error, 'Conflict', 'NotFound')) throw error;
    return renewOnce(options, undefined, timeoutMs);
  }
}
