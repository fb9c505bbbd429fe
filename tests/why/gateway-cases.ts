/**
 * Cases for Gateways and routes. Each ends with a request to the Gateway's address, which shows that the
 * advice worked.
 */
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { type Case, type Step, SUGGESTED } from './asker.ts';
import { gateway, httpListener, httpsListener, route, tlsSecret } from './gateway-objects.ts';
import { merge, object, pod, podSpec, recreate, service, workload } from './objects.ts';

const HOST = 'shop.example.com';
const YEAR_MS = 365 * 86_400_000;
const authority = await createAuthority('test', Date.now() - 3 * YEAR_MS);
const certificate = (host: string, nowMs = Date.now()) =>
  issueCertificate(authority, { commonName: host, dnsNames: [host], usages: ['server'] }, nowMs);
const valid = await certificate(HOST);

const web = service({ ports: [{ port: 80, targetPort: 8080 }] });
const listening = (port: number) =>
  pod(podSpec({ readinessProbe: { tcpSocket: { port }, periodSeconds: 2 } }));
/** The namespace that has the backend, the Secret and the Gateways that several cases share. */
const SHARED = 'default';
const selecting = { namespaces: { from: 'Selector', selector: { matchLabels: { routes: 'yes' } } } };
const httpRoutes = { group: 'gateway.networking.k8s.io', kind: 'HTTPRoute' };
export const SHARED_OBJECTS: Step[] = [
  pod(),
  web,
  tlsSecret(valid),
  gateway([httpListener], 'private'),
  gateway([{ ...httpListener, allowedRoutes: selecting }], 'selective'),
  gateway([{ ...httpListener, allowedRoutes: { namespaces: { from: 'All' } } }], 'public'),
];

/** Lets the case's namespace use the shared backend, so that it needs no pod of its own. */
const granted = (namespace: string) =>
  `echo '${JSON.stringify(
    object('gateway.networking.k8s.io/v1beta1', 'ReferenceGrant', namespace, {
      spec: { from: [{ ...httpRoutes, namespace }], to: [{ group: '', kind: 'Service' }] },
    }),
  )}' | kubectl -n ${SHARED} create -f -`;
const toShared = (spec: object = {}) =>
  route({ rules: [{ backendRefs: [{ name: 'x', namespace: SHARED, port: 80 }] }], ...spec });

/** Requests the Gateway until its backend responds. */
const responds = (scheme = 'http', words = 'x') =>
  `for try in $(seq 60); do address=$(k get gateway ${words} -o 'jsonpath={.status.addresses[0].value}') &&
       echo '${authority.cert}' | curl -s --noproxy '*' -m 2 --cacert /dev/stdin --connect-to "::$address:" ${scheme}://${HOST}/ | grep -x kubelab && exit
     sleep 1
   done; false`;
const sharedResponds = (name: string) => responds('http', `${name} -n ${SHARED}`);

/** A case whose Secret is replaced with the command that `why` suggests. */
const badCertificate = (namespace: string, secret: object[], answer: RegExp): Case => ({
  given: [granted(namespace), ...secret, gateway([{ ...httpsListener, hostname: HOST }]), toShared()],
  ask: 'gateway/x',
  answer,
  fix: [
    ['httproute/x', /^problem: HTTPRoute x depends on Gateway x\. Listener https /],
    `mkdir ${namespace}; cd ${namespace}; echo '${valid.cert}' > CERT_FILE; echo '${valid.key}' > KEY_FILE; ${SUGGESTED}`,
    responds('https'),
  ],
});

export const GATEWAY_CASES: Record<string, Case> = {
  'gateway-class': {
    given: [granted('gateway-class'), gateway([httpListener], 'x', 'absent'), toShared()],
    ask: 'gateway/x',
    answer: /names GatewayClass absent, which does not exist\.\n {2}gateway classes: kubelab/,
    fix: [SUGGESTED, responds()],
  },
  'no-route': {
    given: [granted('no-route'), gateway()],
    ask: 'gateway/x',
    answer: /No route refers to Gateway x/,
    fix: [toShared(), responds()],
  },
  'route-parent': {
    given: [granted('route-parent'), toShared({ parentRefs: [{ name: 'public' }] })],
    ask: 'httproute/x',
    answer: /refers to Gateway route-parent\/public, which does not exist[^]*the one in namespace default/,
    fix: [SUGGESTED, sharedResponds('public')],
  },
  'route-section': {
    given: [
      granted('route-section'),
      gateway(),
      toShared({ parentRefs: [{ name: 'x', sectionName: 'web' }] }),
    ],
    ask: 'httproute/x',
    answer:
      /asks for a listener named web, but Gateway x has none\.\n.*NoMatchingParent.*\n {2}listeners: http \(HTTP 80\)/,
    fix: [SUGGESTED, responds()],
  },
  'route-namespace': {
    given: [granted('route-namespace'), toShared({ parentRefs: [{ name: 'private', namespace: SHARED }] })],
    ask: 'httproute/x',
    answer:
      /No listener of Gateway private accepts HTTPRoute x from namespace route-namespace\. .* only routes in default/,
    fix: [SUGGESTED, sharedResponds('private')],
  },
  'route-selector': {
    given: [granted('route-selector'), toShared({ parentRefs: [{ name: 'selective', namespace: SHARED }] })],
    ask: 'httproute/x',
    answer: /Listener http selects namespaces by their labels[^]*label namespace route-selector routes=yes/,
    fix: [SUGGESTED, sharedResponds('selective')],
  },
  'route-kind': {
    given: [granted('route-kind'), gateway([{ name: 'tcp', protocol: 'TCP', port: 9000 }]), toShared()],
    ask: 'httproute/x',
    answer: /none allows routes of that kind[^]*listeners: tcp \(TCP 9000\)/,
    fix: [merge('gateway/x', { spec: { listeners: [httpListener] } }), responds()],
  },
  'route-hostname': {
    given: [
      granted('route-hostname'),
      gateway([{ ...httpListener, hostname: '*.example.com' }]),
      toShared({ hostnames: ['shop.example.org'] }),
    ],
    ask: 'gateway/x',
    answer:
      /A route of Gateway x has a problem\. HTTPRoute x is for shop.example.org, but Gateway x accepts it only for \*.example.com/,
    fix: [SUGGESTED, responds()],
  },
  'backend-grant': {
    given: [gateway(), toShared()],
    ask: 'httproute/x',
    answer: /refers to Service x in namespace default, and no ReferenceGrant in that namespace allows it/,
    fix: [SUGGESTED, responds()],
  },
  'secret-grant': {
    given: [
      granted('secret-grant'),
      gateway([{ ...httpsListener, tls: { certificateRefs: [{ name: 'x', namespace: SHARED }] } }]),
      toShared(),
    ],
    ask: 'gateway/x',
    answer: /Gateway x refers to Secret x in namespace default, and no ReferenceGrant/,
    fix: [SUGGESTED, responds('https')],
  },
  'no-secret': badCertificate(
    'no-secret',
    [],
    /Listener https of Gateway x needs the TLS Secret x, which does not exist/,
  ),
  'no-pem': badCertificate(
    'no-pem',
    [tlsSecret({ cert: 'text', key: 'text' })],
    /cannot use its certificate\.\n.*InvalidCertificateRef/,
  ),
  'wrong-key': badCertificate(
    'wrong-key',
    [tlsSecret({ ...valid, key: authority.key })],
    /cannot use its certificate\.\n.*InvalidCertificateRef/,
  ),
  expired: badCertificate(
    'expired',
    [tlsSecret(await certificate(HOST, Date.now() - 2 * YEAR_MS))],
    /whose certificate expired at \d{4}-/,
  ),
  'wrong-name': badCertificate(
    'wrong-name',
    [tlsSecret(await certificate('example.org'))],
    /serves shop.example.com, but the certificate in Secret x is not valid for that name.*\n {2}subject alternative names: example.org/,
  ),
  'backend-unready': {
    given: [listening(1), web, gateway(), route()],
    ask: 'httproute/x',
    answer:
      /HTTPRoute x cannot reach a backend\. .* fails its readiness probe\. .*\n {2}Service x has no endpoints because its pods are not ready/,
    fix: [...recreate(listening(8080)), responds()],
  },
  'backend-scaled-down': {
    given: [workload('Deployment', podSpec(), { replicas: 0 }), web, gateway(), route()],
    ask: 'gateway/x',
    answer:
      /A route of Gateway x has a problem[^]*HTTPRoute x cannot reach a backend[^]*scale deployments.apps\/x --replicas=1/,
    fix: [SUGGESTED, responds()],
  },
};
