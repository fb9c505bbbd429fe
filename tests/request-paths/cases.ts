/** Mistakes that make a request fail. Each case has its own namespace, with the client `front` on node-1. */
import type { Step } from '../why/asker.ts';
import { merge, object, recreate } from '../why/objects.ts';
import { gateway, ingress, policy, route, server, service } from './bench.ts';

export interface PathCase {
  readonly given: readonly Step[];
  /** The default is `http://api`. */
  readonly to?: string;
  /** The client is the test itself, and connects to node-1. */
  readonly isOutside?: true;
  /** Additions to the client's spec. */
  readonly client?: object;
  readonly answer: RegExp;
  /**
   * Follows advice that is given in words. By default, the suggested command is run or the suggested URL is
   * used.
   */
  readonly fix?: readonly Step[];
}

const api = (socket = '0.0.0.0:8080', ports: object[] = []) =>
  server('api', [socket], { nodeName: 'node-2' }, ports);
const exposed = (port: object = {}, spec: object = {}) =>
  service('api', { selector: { app: 'api' }, ports: [{ port: 80, targetPort: 8080, ...port }], ...spec });
const app = (name: string) => ({ podSelector: { matchLabels: { app: name } } });
const working = [api(), exposed()];
const denyAll = policy('deny', { podSelector: {} });
export const front = (spec: object = {}) => server('front', [], { nodeName: 'node-1', ...spec });

export const CASES: Record<string, PathCase> = {
  'extra-label': {
    given: [api(), exposed({}, { selector: { app: 'api', tier: 'back' } })],
    answer: /✘ Service .*no ready endpoints.*tier=back/,
    fix: [merge('service/api', { spec: { selector: { tier: null } } })],
  },
  'port-name': {
    given: [api(undefined, [{ name: 'http', containerPort: 8080 }]), exposed({ targetPort: 'web' })],
    answer: /✘ Service .*no ready endpoints.*\bweb\b/,
    fix: [merge('service/api', { spec: { ports: [{ port: 80, targetPort: 'http' }] } })],
  },
  'ingress-port': {
    given: [...working, ingress('api', 'port.test', 8080)],
    to: 'http://port.test',
    isOutside: true,
    answer: /✘ Route .*names port 8080 .* the port of its pods/,
  },
  'policy-port': {
    given: [
      ...working,
      policy('p', { ...app('api'), ingress: [{ from: [app('front')], ports: [{ port: 80 }] }] }),
    ],
    answer: /✘ Ingress .*TCP port 8080\. The nearest rule, in p, allows only TCP 80\./,
  },
  'policy-and': {
    given: [
      ...working,
      policy('p', {
        ...app('api'),
        ingress: [{ from: [{ ...app('front'), namespaceSelector: { matchLabels: { team: 'ops' } } }] }],
      }),
    ],
    answer: /✘ Ingress .*both must match \(AND\), but only the podSelector does/,
  },
  'policy-dns': {
    given: [...working, policy('p', { ...app('front'), egress: [{ to: [app('api')] }] })],
    answer: /✘ DNS .*NetworkPolicy p does not allow front to reach cluster DNS on UDP port 53/,
  },
  'short-name': { given: [], to: 'http://shared', answer: /✘ DNS .*There is a Service default\/shared/ },
  loopback: {
    given: [api('127.0.0.1:8080'), exposed()],
    answer:
      /✘ Socket .*127\.0\.0\.1:8080, which only its own pod can reach\.\nNext: Make the program listen on 0\.0\.0\.0/,
    fix: recreate(api()),
  },
  'target-port': {
    given: [api(), exposed({ targetPort: 3000 })],
    answer: /✘ Socket .*:3000\. api listens on 0\.0\.0\.0:8080/,
  },
  headless: {
    given: [api(), exposed({}, { clusterIP: 'None' })],
    answer: /✘ Service .*port 80 is not translated to 8080/,
  },
  protocol: {
    given: [api(), exposed({ protocol: 'UDP' })],
    answer: /✘ Service .*is for UDP, but the request uses TCP\.\nNext: Set/,
  },
  'container-port': {
    given: working,
    to: 'http://api:8080',
    answer: /✘ Service .*8080 is the port of its pods/,
  },
  'external-local': {
    given: [api(), exposed({ nodePort: 30_001 }, { type: 'NodePort', externalTrafficPolicy: 'Local' })],
    to: 'http://node-1:30001',
    isOutside: true,
    answer: /✘ Service .*externalTrafficPolicy: Local, and node-1 runs none/,
  },
  'exact-path': {
    given: [...working, ingress('api', 'exact.test', 80, '/shop', 'Exact')],
    to: 'http://exact.test/shop/cart',
    isOutside: true,
    answer: /✘ Route .*404.*exact path \/shop/,
  },
  'internal-local': {
    given: [api(), exposed({}, { internalTrafficPolicy: 'Local' })],
    answer: /✘ Service .*internalTrafficPolicy: Local/,
  },
  'policy-egress': {
    given: [
      ...working,
      policy('p', { ...app('front'), egress: [{ ports: [{ protocol: 'UDP', port: 53 }] }] }),
    ],
    answer: /✘ Egress .*does not allow front to reach api/,
  },
  'policy-node-port': {
    given: [api(), exposed({ nodePort: 30_002 }, { type: 'NodePort' }), denyAll],
    to: 'http://node-1:30002',
    isOutside: true,
    answer: /✘ Ingress .*does not allow node-1 /,
  },
  'policy-gateway': {
    given: [...working, denyAll, gateway('api'), route('api', 'policy.test', 80)],
    to: 'http://policy.test',
    isOutside: true,
    answer: /✔ Route [^]*✘ Ingress .*does not allow the ingress controller/,
  },
  'gateway-backend': {
    given: [api(), gateway('api', { protocol: 'HTTP', port: 8001 }), route('api', 'backend.test', 80)],
    to: 'http://backend.test:8001',
    isOutside: true,
    answer: /✘ Route .*HTTPRoute gateway-backend\/api: .*500/,
    fix: [exposed()],
  },
  'gateway-tcp': {
    given: [
      api(),
      exposed({ targetPort: 3000 }),
      gateway('api', { protocol: 'TCP', port: 8002 }),
      object('gateway.networking.k8s.io/v1', 'TCPRoute', 'api', {
        spec: { parentRefs: [{ name: 'api' }], rules: [{ backendRefs: [{ name: 'api', port: 80 }] }] },
      }),
    ],
    to: 'http://node-1:8002',
    isOutside: true,
    answer: /forwards TCP port 8002[^]*✘ Socket .*api listens on 0\.0\.0\.0:8080/,
  },
  'host-network': {
    given: working,
    client: { hostNetwork: true },
    answer: /✘ DNS .*Because of hostNetwork.*\nNext: Set `dnsPolicy: ClusterFirstWithHostNet`/,
    fix: recreate(front({ hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' })),
  },
};
