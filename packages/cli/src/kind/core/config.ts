import { ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import { IP_FAMILIES, type LabConfig, type LabNetwork, type NodePort } from '@kubelab/lab/plan';
import { Fields } from '../../core/fields.ts';
import { collectNotices } from '../../core/notices.ts';
import { switchWords } from '../../core/switches.ts';
import { containerdRegistries } from './containerd-patches.ts';
import { KIND_PROXY_MODES } from './kubeadm/kube-proxy.ts';
import type { ReadFolder } from './kubeadm/patch-folder.ts';
import { type ParseYaml, readPatches } from './kubeadm/patches.ts';
import { kubeadmSettings } from './kubeadm/translate.ts';
import { apiMapping, type KindReader, nodeSettingsOf, readKindNode } from './nodes.ts';
import { usableGates, usableRuntimeConfig } from './switches.ts';

/**
 * Converts a kind configuration (`kind: Cluster`). Each of its nodes becomes a node of the lab. Pure.
 */
export function readKindConfig(
  value: unknown,
  file: string,
  parseYaml: ParseYaml,
  readFolder: ReadFolder = () => ({}),
): LabConfig {
  const { tell, found } = collectNotices();
  const reader: KindReader = { parseYaml, readFolder, tell, loopbackPorts: [] };
  const fields = new Fields(value, file);
  fields.text('kind');
  fields.text('apiVersion');
  const name = fields.text('name');
  const listed = fields.list('nodes', (node, path) => readKindNode(node, path, reader)) ?? [];
  const defaultNode = readKindNode({}, file, reader);
  const nodes = listed.length > 0 ? listed : [defaultNode];
  const controlPlanes = nodes.filter(({ role }) => role === 'control-plane');
  const [first = defaultNode] = controlPlanes;
  const { kubeProxyMode, dnsSearch, ...networking } = readNetworking(fields.fields('networking'), tell);
  const api = apiMapping(nodes, networking);
  const toNodes = (port: NodePort) => port !== api;
  const [gates, versions] = [switchWords(fields, 'featureGates'), switchWords(fields, 'runtimeConfig')];
  const featureGates = gates && usableGates(gates, tell);
  const runtimeConfig = versions && usableRuntimeConfig(versions, tell);
  const registries = containerdRegistries(fields, parseYaml, tell);
  const patches = readPatches(fields, parseYaml);
  fields.end();

  const generated = {
    featureGates: featureGates ?? [],
    runtimeConfig: runtimeConfig ?? [],
    podSubnet: networking.network.podSubnet ?? '',
    serviceSubnet: networking.network.serviceSubnet ?? '',
    proxyMode: kubeProxyMode ?? '',
  };
  const { cluster, proxy, registrations } = kubeadmSettings(
    { ...generated, patches, nodes, first, parseYaml, readFolder },
    tell,
  );
  const { network, skippedPhases, nodeMounts, ...components } = cluster;
  const skipped = [...skippedPhases, ...(registrations[nodes.indexOf(first)]?.skippedPhases ?? [])];
  if (kubeProxyMode === 'none') skipped.push('addon/kube-proxy');
  for (const phase of skipped) tell.reject(`skipping ${phase}`, ONLY_KIND_SKIPS);
  const names = registrations.flatMap((registration) => registration.name ?? []);
  if (new Set(names).size < names.length)
    fields.fail('kubeadmConfigPatches', 'several nodes have the same name');
  const proxyMode = kubeProxyMode === 'none' ? undefined : (proxy.mode ?? kubeProxyMode);
  const networks = { ...networking.network, ...network };
  requireIpv4First(networks, tell);
  const urls = [
    ...(registries?.mirrors ?? []),
    ...Object.values(registries?.hostMirrors ?? {}).flat(),
    components.extraArgs?.apiserver?.['oidc-issuer-url'] ?? '',
  ];
  return {
    name,
    etcd: controlPlanes.length > 1 ? 3 : 1,
    apiservers: Math.max(1, Math.min(controlPlanes.length, 9)),
    nodes: registrations.map((registration, index) => {
      const node = nodes[index] ?? first;
      if (dnsSearch !== undefined) registration.args['dns-search'] = dnsSearch.join(',') || '.';
      return {
        ...nodeSettingsOf(
          { ...node, ports: node.ports?.filter(toNodes) },
          registration,
          nodes.length === 1,
          tell,
        ),
        ...(node === first && nodeMounts.length > 0 && { mounts: [...(node.mounts ?? []), ...nodeMounts] }),
        ...(Object.keys(proxy.args).length > 0 && { kubeProxyArgs: proxy.args }),
      };
    }),
    ...networking,
    ...(api && { apiPort: api.hostPort, apiAddress: networking.apiAddress ?? api.listenAddress }),
    network: networks,
    proxyMode,
    ipvsScheduler: proxyMode === 'ipvs' ? proxy.ipvsScheduler : undefined,
    ...components,
    registries,
    featureGates,
    runtimeConfig,
    ...(skipped.length > 0 && { skippedPhases: skipped }),
    writtenFor: 'kind',
    pathsFrom: '.',
    loopbackPorts:
      networking.apiAddress === undefined ? reader.loopbackPorts : reader.loopbackPorts.filter(toNodes),
    containerUrls: [...new Set(urls.filter(namesContainer))],
    ...found(),
  };
}

export const ONLY_KIND_SKIPS = 'only "kubelab kind create cluster" can leave this add-on out';

/**
 * Reports whether the URL's host is probably a container name, meaning that it has no dot and is not
 * localhost.
 */
function namesContainer(url: string): boolean {
  return /^\w+:\/\/(?!localhost\b)[\w-]+(:|\/|$)/.test(url);
}

function readNetworking(fields: Fields | undefined, tell: KindReader['tell']) {
  const address = fields?.text('apiServerAddress') || undefined;
  const isIpv6 = address?.includes(':') === true;
  if (isIpv6) tell.reject(`apiServerAddress ${address}`, 'the API is published only on IPv4 addresses');
  const networking = {
    // Both 0 and -1 mean any free port.
    apiPort: Math.max(0, fields?.number('apiServerPort', -1, 65_535) ?? 0) || undefined,
    apiAddress: isIpv6 ? undefined : address,
    ...(fields?.flag('disableDefaultCNI') === true && { cni: 'none' as const }),
    dnsSearch: fields?.texts('dnsSearch'),
    ipFamily: fields?.choice('ipFamily', IP_FAMILIES),
    kubeProxyMode: fields?.choice('kubeProxyMode', [...KIND_PROXY_MODES, 'none']),
    network: {
      podSubnet: fields?.text('podSubnet') || undefined,
      serviceSubnet: fields?.text('serviceSubnet') || undefined,
      dnsDomain: fields?.text('dnsDomain'),
    },
  };
  fields?.end();
  return networking;
}

function requireIpv4First(network: LabNetwork, tell: KindReader['tell']): void {
  for (const name of ['podSubnet', 'serviceSubnet'] as const)
    if (
      splitList(network[name] ?? '')
        .map(ipFamilyOf)
        .join() === 'IPv6,IPv4'
    )
      tell.reject(`the order of ${name}`, 'IPv4 is the primary family of a dual-stack cluster');
}
