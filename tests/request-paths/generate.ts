/** Generates pods, listeners, Services, routes, policies and requests from a seed. */
import type { Pod, Service } from '@kubelab/api';
import { must, type Random } from '@kubelab/component-base';
import type { PathRequest } from '@kubelab/inspect/path';
import { gateway, ingress, policy, route, server, service } from './bench.ts';

const PODS = ['a', 'b', 'c'];
const PORTS = [8080, 8080, 9090];

export function generator(random: Random, namespaces: readonly string[], nodeIps: readonly string[]) {
  const pick = <T>(all: readonly T[]) => all[random.int(all.length)] as T;
  const rarely = (oneIn = 8) => random.int(oneIn) === 0;
  const several = <T>(count: number, create: (index: number) => T) =>
    Array.from({ length: count }, (_, i) => create(i));
  const nodeName = () => `node-${1 + random.int(nodeIps.length)}`;
  const tier = () => ({ tier: pick(['x', 'y']) });
  const podSelector = () =>
    pick([
      {},
      { matchLabels: tier() },
      { matchLabels: { app: pick(PODS) } },
      { matchExpressions: [{ key: 'app', operator: 'NotIn', values: [pick(PODS)] }] },
    ]);
  const namespaceSelector = () =>
    rarely(3) ? {} : { matchLabels: { 'kubernetes.io/metadata.name': pick([...namespaces, 'kube-system']) } };
  const peer = () =>
    pick([
      { podSelector: podSelector() },
      { namespaceSelector: namespaceSelector() },
      { podSelector: podSelector(), namespaceSelector: namespaceSelector() },
      {
        ipBlock: pick([
          { cidr: '0.0.0.0/0' },
          { cidr: `${pick(nodeIps)}/32` },
          { cidr: '10.244.0.0/16', except: ['10.244.1.0/24'] },
        ]),
      },
    ]);
  const port = () =>
    pick([
      { port: pick(PORTS) },
      { port: 80 },
      { port: 'web' },
      { port: 9000, endPort: 32_767 },
      { protocol: pick(['TCP', 'UDP']) },
    ]);
  const rules = (field: string) =>
    several(random.int(3), () => ({
      [field]: several(random.int(3), peer),
      ports: several(random.int(3), port),
    }));
  const dns = {
    to: [{ namespaceSelector: {}, podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } } }],
    ports: [{ protocol: 'UDP', port: 53 }],
  };

  const newPod = (name: string, hostPort: number) => {
    const sockets = [8080, 9090].flatMap((number) =>
      rarely() ? [] : `${rarely() ? '127.0.0.1' : pick(['0.0.0.0', '[::]', '$(hostname -i)'])}:${number}`,
    );
    return server(
      name,
      sockets,
      { nodeName: nodeName() },
      [{ name: rarely() ? 'other' : 'web', containerPort: pick(PORTS), hostPort }],
      tier(),
    );
  };
  const newService = (name: string) => {
    const locality = () => (rarely(3) ? 'Local' : 'Cluster');
    const one = { app: pick(PODS) };
    return service(name, {
      selector: rarely() ? { ...one, ...tier() } : pick([one, tier()]),
      ports: [{ port: 80, targetPort: pick([...PORTS, 'web']), protocol: rarely(12) ? 'UDP' : 'TCP' }],
      ...pick([
        { internalTrafficPolicy: locality() },
        // wget uses only the first address of a name.
        { clusterIP: 'None', selector: one },
        { type: 'NodePort', externalTrafficPolicy: locality() },
        {
          type: 'LoadBalancer',
          externalTrafficPolicy: locality(),
          loadBalancerSourceRanges: rarely(3) ? ['10.244.0.0/24'] : [],
        },
      ]),
    });
  };
  const newPolicy = (name: string) =>
    policy(name, {
      podSelector: podSelector(),
      policyTypes: pick([['Ingress'], ['Ingress'], ['Egress'], ['Ingress', 'Egress']]),
      ingress: rules('from'),
      egress: [...rules('to'), ...(rarely(4) ? [] : [dns])],
    });

  return {
    objects: (namespace: string, firstHostPort: number) => [
      ...several(random.int(3), (i) => newPolicy(`p${i}`)),
      ...several(4, (i) => newService(`s${i}`)),
      service('alias', {
        type: 'ExternalName',
        externalName: `s${random.int(5)}.${pick(namespaces)}.svc.cluster.local`,
      }),
      ingress(
        's0',
        `i.${namespace}.test`,
        rarely() ? 8080 : 80,
        pick(['/', '/shop']),
        rarely(4) ? 'Exact' : 'Prefix',
      ),
      gateway('s1'),
      route('s1', `g.${namespace}.test`, rarely() ? 8080 : 80, pick(['/', '/shop'])),
      ...PODS.map((name, i) => newPod(name, firstHostPort + i)),
      ...(rarely(2)
        ? [
            server('host', [], {
              nodeName: nodeName(),
              hostNetwork: true,
              dnsPolicy: 'ClusterFirstWithHostNet',
            }),
          ]
        : []),
    ],

    request(pods: readonly Pod[], services: readonly Service[]): PathRequest {
      const { name, namespace = '' } = pick(pods).metadata;
      const from = { name, namespace };
      const via = pick(nodeIps);
      const pod = pick(pods.filter(({ spec }) => spec.hostNetwork !== true));
      const { metadata, spec, status } = pick(services);
      const number = rarely(spec.clusterIP === 'None' ? 2 : 12) ? pick(PORTS) : 80;
      const full = `${metadata.name}.${metadata.namespace}`;
      const nodePort = spec.ports?.[0]?.nodePort;
      const balancer = status?.loadBalancer?.ingress?.[0]?.ip;
      const hostIp = must(pod.status?.hostIP);
      return pick<PathRequest>([
        { from, to: `http://${pick([metadata.name, full])}:${number}` },
        { from, to: `http://${full}.svc${pick(['', '.cluster.local', '.cluster.local.'])}:${number}` },
        { from, to: `http://${rarely() ? '127.0.0.1' : pod.status?.podIP}:${pick(PORTS)}` },
        rarely(3)
          ? {
              ...pick([{ from }, { via: hostIp }]),
              to: `http://${hostIp}:${pod.spec.containers[0]?.ports?.[0]?.hostPort}`,
            }
          : {
              via,
              to: `http://${pick(['i', 'g'])}.${namespace}.test${pick(['/', '/shop/cart', '/shop/cart'])}`,
            },
        ...(nodePort === undefined
          ? []
          : [{ from }, { from }, { via }].map((start) => ({ ...start, to: `http://${via}:${nodePort}` }))),
        ...(balancer === undefined ? [] : several(2, () => ({ from, to: `http://${balancer}:80` }))),
      ]);
    },
  };
}
