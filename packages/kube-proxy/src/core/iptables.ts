import { createHash } from 'node:crypto';
import {
  distinctTargets,
  dropsInternal,
  hostNetwork,
  type ServicePort,
  type Target,
} from '@kubelab/api/service-ports';
import { hostPort } from '@kubelab/component-base/ip';
import { type ProxySettings, portName } from './nftables.ts';

/**
 * The chains of the `nat` and `filter` tables, each with its rules in order. The chains have the same names
 * as upstream's.
 */
export interface IptablesRules {
  readonly nat: ReadonlyMap<string, readonly string[]>;
  readonly filter: ReadonlyMap<string, readonly string[]>;
}

/**
 * Rules that jump from the built-in chains to the proxy's chains, as [table, chain, rule]. They are added
 * once and never change.
 */
export const HOOKS: readonly (readonly [string, string, string])[] = [
  ['nat', 'PREROUTING', '-j KUBE-SERVICES'],
  ['nat', 'OUTPUT', '-j KUBE-SERVICES'],
  ['nat', 'POSTROUTING', '-j KUBE-POSTROUTING'],
  ['filter', 'INPUT', '-m conntrack --ctstate NEW -j KUBE-REFUSE'],
  ['filter', 'FORWARD', '-m conntrack --ctstate NEW -j KUBE-REFUSE'],
  ['filter', 'OUTPUT', '-m conntrack --ctstate NEW -j KUBE-REFUSE'],
];

const MARK = '0x4000/0x4000';
const TO_MARK = '-j KUBE-MARK-MASQ';

/**
 * Compiles Services to iptables rules that are equivalent to the nftables rules, for kernels without
 * nftables.
 */
export function compileIptables(ports: readonly ServicePort[], settings: ProxySettings): IptablesRules {
  const { clusterCidr, serviceCidr } = settings;
  const onNode = (settings.nodePortRanges?.map((range) => `-d ${range} `) ?? ['']).map(
    (match) => `${match}-m addrtype --dst-type LOCAL`,
  );
  const services: string[] = [];
  const nodePorts: string[] = [];
  const refused: string[] = [];
  const nat = new Map<string, readonly string[]>([
    ['KUBE-MARK-MASQ', [`-j MARK --set-xmark ${MARK}`]],
    [
      'KUBE-POSTROUTING',
      [
        `-m mark ! --mark ${MARK} -j RETURN`,
        '-j MARK --set-xmark 0x4000/0x0',
        '-j MASQUERADE --random-fully',
      ],
    ],
    ['KUBE-SERVICES', services],
    ['KUBE-NODEPORTS', nodePorts],
  ]);
  for (const port of ports) {
    const { protocol, internal, external, everywhere } = port;
    const name = shortHash(port.id);
    const to = (number: number, what: string) =>
      `-p ${protocol} ${comment(port, what)} -m ${protocol} --dport ${number}`;
    const is = (address: string, what: string) => `-d ${hostNetwork(address)} ${to(port.port, what)}`;
    for (const target of distinctTargets([...internal, ...external, ...everywhere]))
      nat.set(endpointChain(name, target), endpointRules(target, port, name, settings));
    if (internal.length > 0)
      nat.set(`KUBE-SVC-${name}`, [
        `! -s ${clusterCidr} ${comment(port, 'cluster IP')} ${TO_MARK}`,
        ...spread(internal, name, port),
      ]);
    for (const address of port.addresses)
      if (internal.length > 0) services.push(`${is(address, 'cluster IP')} -j KUBE-SVC-${name}`);
      else if (dropsInternal(port)) refused.push(`${is(address, 'has no local endpoints')} -j DROP`);
      else refused.push(`${is(address, 'has no endpoints')} -j REJECT`);
    const isReached = everywhere.length > 0;
    if (isReached && (port.externalAddresses.length > 0 || port.nodePort !== undefined))
      addExternal(nat, name, port, clusterCidr);
    for (const address of port.externalAddresses) {
      const chain = port.guardedAddresses?.includes(address) === true ? 'KUBE-FW' : 'KUBE-EXT';
      const what = port.balancerAddresses?.includes(address) === true ? 'loadbalancer IP' : 'external IP';
      if (isReached) services.push(`${is(address, what)} -j ${chain}-${name}`);
      else refused.push(`${is(address, 'has no endpoints')} -j REJECT`);
    }
    if (port.nodePort === undefined) continue;
    if (isReached) nodePorts.push(`${to(port.nodePort, '')} -j KUBE-EXT-${name}`);
    else
      for (const match of onNode) refused.push(`${match} ${to(port.nodePort, 'has no endpoints')} -j REJECT`);
  }
  // These rules are last, because a Service's own address may also be an address of the node.
  services.push(...onNode.map((match) => `${match} -j KUBE-NODEPORTS`));
  const filter = new Map([
    [
      'KUBE-REFUSE',
      // Drops the packets that were marked for dropping in the nat table, and rejects traffic to unassigned
      // addresses in the Service range.
      ['-m mark --mark 0x8000/0x8000 -j DROP', ...refused, `-d ${serviceCidr} -j REJECT`],
    ],
  ]);
  return { nat, filter };
}

/** Names the Service in a rule, in upstream's words, so that `iptables-save | grep NAME` finds the rule. */
function comment(port: ServicePort, what = ''): string {
  return `-m comment --comment "${`${portName(port)} ${what}`.trim()}"`;
}

/** Adapts a script to a kernel without `xt_comment`. */
export function withoutComments(script: string): string {
  return script.replaceAll(/-m comment --comment "[^"]*" /g, '');
}

/** The iptables version of `addExternal`. See the nftables version for an explanation. */
function addExternal(
  nat: Map<string, readonly string[]>,
  name: string,
  port: ServicePort,
  clusterCidr: string,
): void {
  const about = comment(port, 'external destinations');
  const drop = `${about} -j MARK --set-xmark 0x8000/0x8000`;
  if (port.sourceRanges !== undefined)
    nat.set(`KUBE-FW-${name}`, [
      ...port.sourceRanges.map(
        (range) => `-s ${range} ${comment(port, 'loadbalancer IP')} -j KUBE-EXT-${name}`,
      ),
      drop,
    ]);
  if (!port.keepsSource) {
    nat.set(`KUBE-EXT-${name}`, [`${about} ${TO_MARK}`, ...spread(port.external, name, port)]);
    return;
  }
  nat.set(`KUBE-ALL-${name}`, spread(port.everywhere, name, port));
  nat.set(`KUBE-EXT-${name}`, [
    `-s ${clusterCidr} ${about} -j KUBE-ALL-${name}`,
    `${about} -m addrtype --src-type LOCAL ${TO_MARK}`,
    `${about} -m addrtype --src-type LOCAL -j KUBE-ALL-${name}`,
    ...(port.external.length > 0 ? spread(port.external, name, port) : [drop]),
  ]);
}

/**
 * Returns rules that send clients with session affinity to their previous endpoint, and distribute all other
 * clients evenly at random.
 */
function spread(targets: readonly Target[], name: string, port: ServicePort): string[] {
  const { affinitySeconds } = port;
  const chains = targets.map((target) => ({
    chain: endpointChain(name, target),
    about: comment(port, `-> ${hostPort(target.address, target.port)}`),
  }));
  const sticky =
    affinitySeconds === undefined
      ? []
      : chains.map(
          ({ chain, about }) =>
            `${about} -m recent --name ${chain} --rcheck --seconds ${affinitySeconds} --reap --rsource -j ${chain}`,
        );
  const choices = chains.map(({ chain, about }, i) => {
    const left = chains.length - i;
    const share = left === 1 ? '' : `-m statistic --mode random --probability ${(1 / left).toFixed(10)} `;
    return `${about} ${share}-j ${chain}`;
  });
  return [...sticky, ...choices];
}

function endpointRules(
  { address, port: number }: Target,
  port: ServicePort,
  name: string,
  { bridgeBypass, clusterCidr }: ProxySettings,
): string[] {
  const { protocol, affinitySeconds } = port;
  const about = comment(port);
  const remember =
    affinitySeconds === undefined
      ? ''
      : `-m recent --name ${endpointChain(name, { address, port: number })} --set --rsource `;
  return [
    `-s ${hostNetwork(address)} ${about} ${TO_MARK}`,
    ...(bridgeBypass ? [`-s ${clusterCidr} ${about} ${TO_MARK}`] : []),
    `-p ${protocol} ${about} ${remember}-m ${protocol} -j DNAT --to-destination ${hostPort(address, number)}`,
  ];
}

/**
 * Returns the `iptables-restore --noflush` script that changes the rules from `before` to `after`. Changed
 * chains are rewritten, and unused chains are deleted.
 */
export function restoreScript(before: IptablesRules | undefined, after: IptablesRules): string {
  const sections = (['nat', 'filter'] as const).map((table) => {
    const old = before?.[table] ?? new Map<string, readonly string[]>();
    const written = [...after[table]].filter(
      ([chain, rules]) => old.get(chain)?.join('\n') !== rules.join('\n'),
    );
    const gone = [...old.keys()].filter((chain) => !after[table].has(chain));
    if (written.length === 0 && gone.length === 0) return '';
    return [
      `*${table}`,
      ...[...written.map(([chain]) => chain), ...gone].map((chain) => `:${chain} - [0:0]`),
      ...written.flatMap(([chain, rules]) => rules.map((rule) => `-A ${chain} ${rule}`)),
      ...gone.map((chain) => `-X ${chain}`),
      'COMMIT\n',
    ].join('\n');
  });
  return sections.join('');
}

/** Returns a script that deletes the given per-Service chains and the proxy's base chains. */
export function removeChainsScript({ nat }: IptablesRules, settings: ProxySettings): string {
  const always = compileIptables([], settings);
  const all = { nat: new Map([...always.nat, ...nat]), filter: always.filter };
  return restoreScript(all, { nat: new Map(), filter: new Map() });
}

/** Parses the output of `iptables-save` to find the chains that an earlier kube-proxy process left behind. */
export function ownChains(saved: string): IptablesRules {
  const tables = { nat: new Map<string, string[]>(), filter: new Map<string, string[]>() };
  let table: keyof typeof tables | undefined;
  for (const line of saved.split('\n')) {
    if (line === '*nat' || line === '*filter') table = line === '*nat' ? 'nat' : 'filter';
    else if (line.startsWith('*')) table = undefined;
    const [, chain] = /^:(KUBE-(?:SVC|SEP|EXT|FW|ALL)-\S+)/.exec(line) ?? [];
    if (chain !== undefined && table !== undefined) tables[table].set(chain, ['unknown']);
  }
  return tables;
}

export function toolPrefix({ family }: Pick<ProxySettings, 'family'>): 'iptables' | 'ip6tables' {
  return family === 'IPv6' ? 'ip6tables' : 'iptables';
}

function endpointChain(name: string, { address, port }: Target): string {
  return `KUBE-SEP-${shortHash(`${name}/${address}:${port}`)}`;
}

/** Returns a short hash for use in chain names, which are limited to 28 characters. */
function shortHash(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16).toUpperCase();
}
