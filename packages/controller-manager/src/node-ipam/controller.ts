/**
 * Node IPAM controller — assigns every node one pod CIDR per IP family, taken from the cluster CIDR.
 * Reads: nodes (cache). Writes: nodes (spec.podCIDR, spec.podCIDRs).
 * Invariants
 *   IPAM-1  a pod CIDR is only assigned if no other node has it, according to the cache and to recent writes
 *   IPAM-2  a node's pod CIDR never changes
 */
import { Node } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { assert } from '@kubelab/component-base';
import { ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import type { ControllerManagerFlags } from '../flags.ts';
import { refOf } from '../shared/objects.ts';
import { CidrSet } from './cidr-set.ts';

/**
 * How long to wait before retrying when no pod CIDR is free. This is only a fallback, because deleting a node
 * normally triggers a retry.
 */
const FULL_RETRY_MS = 30_000;
const WORKERS = 16;

export function nodeIpamController(
  { client, informers, events }: ControllerDeps,
  flags: Pick<
    ControllerManagerFlags,
    'cluster-cidr' | 'service-cluster-ip-range' | `node-cidr-mask-size${'' | '-ipv4' | '-ipv6'}`
  >,
): ControllerSpec {
  const nodes = informers.of(Node);
  const maskSizes = {
    IPv4: flags['node-cidr-mask-size-ipv4'] ?? flags['node-cidr-mask-size'],
    IPv6: flags['node-cidr-mask-size-ipv6'],
  };
  const sets = splitList(flags['cluster-cidr']).map((cidr) => new CidrSet(cidr, maskSizes[ipFamilyOf(cidr)]));
  /** Maps each node to its newly assigned pod CIDRs, until they appear in the cache. */
  const justAssigned = new Map<string, readonly string[]>();
  /** The pod CIDRs of failed writes. Such a write may still have taken effect, so no other node gets them. */
  const inDoubt = new Map<string, readonly string[]>();
  /** Whether the cache shows the node's pod CIDR, or no longer shows the node. */
  const isSettled = (name: string) => nodes.get(name) === undefined || Boolean(nodes.get(name)?.spec.podCIDR);

  return {
    name: 'node-ipam',
    workers: WORKERS,
    watch(enqueue) {
      nodes.addHandler({
        onAdd: ({ metadata, spec }) => spec.podCIDR === undefined && enqueue(metadata.name),
        onUpdate: (_old, { metadata, spec }) => spec.podCIDR === undefined && enqueue(metadata.name),
        onDelete: ({ metadata }) => {
          justAssigned.delete(metadata.name);
          inDoubt.delete(metadata.name);
          for (const node of nodes.list()) if (node.spec.podCIDR === undefined) enqueue(node.metadata.name);
        },
      });
    },
    async reconcile(name) {
      const node = nodes.get(name);
      if (node === undefined || (node.spec.podCIDR ?? '') !== '') return done; // IPAM-2
      for (const given of justAssigned.keys()) if (isSettled(given)) justAssigned.delete(given);
      for (const given of inDoubt.keys()) if (isSettled(given)) inDoubt.delete(given);
      if (justAssigned.has(name)) return done;
      const taken = new Set([
        ...[...justAssigned.values()].flat(),
        ...[...inDoubt].flatMap(([given, cidrs]) => (given === name ? [] : cidrs)),
        ...splitList(flags['service-cluster-ip-range']),
      ]);
      for (const { spec } of nodes.list())
        for (const cidr of spec.podCIDRs ?? [spec.podCIDR ?? '']) taken.add(cidr);
      const podCIDRs = sets.flatMap((set) => set.firstFree(taken) ?? []);
      const [podCIDR] = podCIDRs;
      if (podCIDR === undefined || podCIDRs.length < sets.length) {
        const message = `Node ${name} status is now: CIDRNotAvailable`;
        events.event({ kind: 'Node', metadata: { name, uid: name } }, 'Normal', 'CIDRNotAvailable', message);
        return { requeueAfterMs: FULL_RETRY_MS };
      }
      assert(!podCIDRs.some((cidr) => taken.has(cidr)), 'IPAM-1');
      // Patch without a resourceVersion, because other components also write to a new Node. This is safe,
      // because the API server rejects changes to a pod CIDR that is already set.
      const patch = { metadata: { uid: node.metadata.uid }, spec: { podCIDR, podCIDRs } };
      // Reserve the CIDRs before the write, so that no concurrent pass chooses them.
      justAssigned.set(name, podCIDRs);
      await client.patch(Node, refOf(node), patch, { type: 'merge' }).catch((error: unknown) => {
        justAssigned.delete(name);
        inDoubt.set(name, [...new Set([...(inDoubt.get(name) ?? []), ...podCIDRs])]);
        throw error;
      });
      return done;
    },
  };
}
