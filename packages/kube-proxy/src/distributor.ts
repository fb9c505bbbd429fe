import { networkInterfaces } from 'node:os';
import { type DeepReadonly, endpointsForTraffic, type Node, type Service } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import { ipFamilyOf, isInNetwork, parseIp, parseNetwork } from '@kubelab/component-base/ip';
import { compileDistribution, type Distribution, DISTRIBUTION_TABLES } from './core/distribute.ts';
import { keywordsOf } from './core/nftables.ts';
import { EMPTY, type RuleSet } from './core/ruleset.ts';
import { affinitySecondsOf, canonicalAddress } from '@kubelab/api/service-ports';
import { type NodeDeps, slicesOf } from './deps.ts';
import { applyScript } from './nft.ts';
import { nftApplier, TableKeeper } from './table-keeper.ts';
import { runTool } from './tools.ts';

export interface DistributorDeps extends NodeDeps {
  /** This node's address in one IP family. */
  readonly address: string;
  /** Returns the load balancer addresses that this node announces, each with its Service. */
  announced(): ReadonlyMap<string, DeepReadonly<Service>>;
  nodeNamed(name: string): DeepReadonly<Node> | undefined;
}

/**
 * Maintains the rules of `core/distribute.ts` for one IP family. If the kernel cannot apply them, only this
 * node's pods get traffic.
 */
export function distributor(deps: DistributorDeps): TableKeeper<RuleSet> {
  const { clock, log } = deps;
  const address = canonicalAddress(deps.address);
  const family = ipFamilyOf(address);
  const table = DISTRIBUTION_TABLES[family];
  const apply = nftApplier(table, applyScript);
  let isSupported: Promise<boolean> | undefined;
  return new TableKeeper({
    table,
    clock,
    log,
    compile,
    async apply(before, after) {
      if (await (isSupported ??= probe())) await apply(before, after);
    },
  });

  function compile(): RuleSet {
    const link = Object.entries(networkInterfaces())
      .flatMap(([name, list = []]) => list.map((one) => ({ ...one, name })))
      .find((one) => one.address === address);
    const network = parseNetwork(link?.cidr ?? '');
    if (link === undefined || network === undefined) return EMPTY;
    // Unchanged packets can only be forwarded to nodes on the same network.
    const neighborAddress = (name: string) =>
      (deps.nodeNamed(name)?.status?.addresses ?? [])
        .filter(({ type, address: text }) => {
          const ip = parseIp(text);
          return type === 'InternalIP' && ip !== undefined && isInNetwork(network, ip);
        })
        .slice(0, 1)
        .map((one) => canonicalAddress(one.address));
    const addressesOf = (endpoints: readonly { readonly nodeName?: string | undefined }[]) =>
      new Set(endpoints.flatMap(({ nodeName = '' }) => neighborAddress(nodeName)).toSorted());
    const distributions = [...deps.announced()].flatMap(([announced, service]): Distribution[] => {
      if (service.spec.externalTrafficPolicy !== 'Local' || ipFamilyOf(announced) !== family) return [];
      const endpoints = slicesOf(deps, service.metadata).flatMap((slice) =>
        slice.addressType === family ? (slice.endpoints ?? []) : [],
      );
      const ready = addressesOf(endpointsForTraffic(endpoints));
      const draining = [...addressesOf(endpoints).difference(ready)];
      return [
        { address: announced, affinitySeconds: affinitySecondsOf(service), ready: [...ready], draining },
      ];
    });
    return compileDistribution(distributions, { family, name: link.name, address });
  }

  async function probe(): Promise<boolean> {
    const chain = `chain probe { type filter hook prerouting priority 0; numgen random mod 2 == 0 dup to ${address}; }`;
    try {
      await runTool(
        'nft',
        ['--check', '-f', '-'],
        `table ${keywordsOf({ family }).ip} kube-proxy-probe { ${chain}; }`,
      );
      return true;
    } catch (error) {
      log.warn('load balancers with externalTrafficPolicy Local only use the pods of the announcing node', {
        needs: `nft, CONFIG_NFT_NUMGEN and CONFIG_NFT_DUP_${family.toUpperCase()}`,
        err: errorMessage(error),
      });
      return false;
    }
  }
}
