import assert from 'node:assert/strict';
import { before, suite, test } from 'node:test';
import type { ConfigMap, EndpointSlice, Service } from '@kubelab/api';
import { GATEWAY_CONTROLLER } from '@kubelab/api/gateway-rules';
import { createAuthority } from '@kubelab/pki';
import { compileGateways, type GatewayPlan } from './compile.ts';
import { candidatesFor, chooseGatewayRoute, streamBackends } from './match.ts';
import type { GatewaySources } from './sources.ts';
import type {
  BackendTlsPolicy,
  Gateway,
  GatewayClass,
  GrpcRoute,
  Listener,
  ListenerSet,
  StreamRoute,
} from './types.ts';

const meta = (name: string) => ({ name, namespace: 'default', uid: name, resourceVersion: '1' });
const parentRefs = [{ name: 'gw' }];
const to = (name: string) => ({ backendRefs: [{ name, port: 80 }] });
const listeners: Listener[] = [
  { name: 'http', port: 80, protocol: 'HTTP' },
  { name: 'tls', port: 443, protocol: 'TLS', tls: { mode: 'Passthrough' }, hostname: '*.db.org' },
  { name: 'tcp', port: 5432, protocol: 'TCP' },
  { name: 'udp', port: 5353, protocol: 'UDP' },
];

function compile(objects: Partial<GatewaySources>): GatewayPlan {
  return compileGateways({
    classes: [
      { metadata: { name: 'kubelab' }, spec: { controllerName: GATEWAY_CONTROLLER } } as GatewayClass,
    ],
    gateways: [{ metadata: meta('gw'), spec: { gatewayClassName: 'kubelab', listeners } } as Gateway],
    routes: [],
    grants: [],
    namespaceLabels: () => ({}),
    service: () => ({ spec: { ports: [{ name: 'main', port: 80 }] } }) as unknown as Service,
    slices: (key) => [
      {
        addressType: 'IPv4',
        ports: [{ name: 'main', port: 8080 }],
        endpoints: [{ addresses: [key] }],
      } as unknown as EndpointSlice,
    ],
    secret: () => undefined,
    addressesOf: () => ({ addresses: [] }),
    ...objects,
  });
}

const listenersOn = (plan: GatewayPlan, port: string) => plan.ports.get(port)?.listeners ?? [];
const backendOn = (plan: GatewayPlan, port: string, host = '') =>
  streamBackends(candidatesFor(listenersOn(plan, port), host)[0])[0]?.upstream?.id;
const conditionsOf = (plan: GatewayPlan, key: string) =>
  plan.routeStatus.get(key)?.[0]?.conditions.map(({ type, status, reason }) => `${type} ${status} ${reason}`);

suite('other route kinds', () => {
  test('gRPC calls are routed by service, method and headers', () => {
    const rule = (name: string, method: object, headers?: { name: string; value: string }[]) => ({
      matches: [{ method, ...(headers === undefined ? {} : { headers }) }],
      ...to(name),
    });
    const route = {
      metadata: meta('calls'),
      spec: {
        parentRefs,
        rules: [
          rule('service', { service: 'shop.Cart' }),
          rule('method', { service: 'shop.Cart', method: 'Add' }),
          rule('header', { service: 'shop.Cart', method: 'Add' }, [{ name: 'x-new', value: 'yes' }]),
          rule('anywhere', { method: 'Ping' }),
          rule('pattern', { type: 'RegularExpression', service: 'mail[.].+' }),
        ],
      },
    } as unknown as GrpcRoute;
    const plan = compile({ grpcRoutes: [route] });
    const ask = (path: string, header?: string) => {
      const found = chooseGatewayRoute(listenersOn(plan, 'TCP 80'), {
        host: 'any.org',
        path,
        method: 'POST',
        query: () => undefined,
        header: (name) => (name === 'x-new' ? header : undefined),
        cookie: () => undefined,
      });
      return [found?.options.protocol, found?.http?.backends[0]?.upstream?.id.split(/[/:]/)[1]];
    };
    assert.deepEqual(ask('/shop.Cart/List'), ['grpc', 'service']);
    assert.deepEqual(ask('/shop.Cart/Add'), ['grpc', 'method']);
    assert.deepEqual(ask('/shop.Cart/Add', 'yes'), ['grpc', 'header']);
    assert.deepEqual(ask('/other.Thing/Ping'), ['grpc', 'anywhere']);
    assert.deepEqual(ask('/mail.Box/Send'), ['grpc', 'pattern']);
    assert.deepEqual(ask('/shop.Cartridge/Add'), [undefined, undefined]);
  });

  test('TCPRoute and UDPRoute are selected by port, and TLSRoute by SNI', () => {
    const stream = (kind: 'TLSRoute' | 'TCPRoute' | 'UDPRoute', name: string, hostnames?: string[]) => ({
      kind,
      route: {
        metadata: meta(name),
        spec: { parentRefs, rules: [to(name)], ...(hostnames === undefined ? {} : { hostnames }) },
      } as unknown as StreamRoute,
    });
    const plan = compile({
      streamRoutes: [
        stream('TLSRoute', 'all', ['*.db.org']),
        stream('TLSRoute', 'one', ['one.db.org']),
        stream('TLSRoute', 'elsewhere', ['shop.org']),
        stream('TCPRoute', 'postgres'),
        stream('UDPRoute', 'names'),
      ],
    });
    assert.equal(backendOn(plan, 'TCP 443', 'one.db.org'), 'default/one:80');
    assert.equal(backendOn(plan, 'TCP 443', 'two.db.org'), 'default/all:80');
    assert.equal(backendOn(plan, 'TCP 443', 'shop.org'), undefined);
    assert.equal(backendOn(plan, 'TCP 5432'), 'default/postgres:80');
    assert.equal(backendOn(plan, 'UDP 5353'), 'default/names:80');
    assert.deepEqual(conditionsOf(plan, 'TCPRoute/default/postgres'), [
      'Accepted True Accepted',
      'ResolvedRefs True ResolvedRefs',
    ]);
    assert.equal(
      conditionsOf(plan, 'TLSRoute/default/elsewhere')?.[0],
      'Accepted False NoMatchingListenerHostname',
    );
  });
});

suite('BackendTLSPolicy', () => {
  let pem: string;
  before(async () => {
    pem = (await createAuthority('backends', Date.now())).cert;
  });
  const policy = (validation: object) =>
    ({
      metadata: meta('secure'),
      spec: {
        targetRefs: [{ group: '', kind: 'Service', name: 'web' }],
        validation: { hostname: 'web.org', ...validation },
      },
    }) as BackendTlsPolicy;
  const routes = [{ metadata: meta('r'), spec: { parentRefs, rules: [to('web')] } }] as never[];
  const upstreamOf = (plan: GatewayPlan) =>
    plan.listeners.find(({ port }) => port === 80)?.routes.get('')?.[0]?.http?.backends[0]?.upstream;
  const reasons = (plan: GatewayPlan) =>
    plan.policyStatus.get('default/secure')?.[0]?.conditions.map(({ reason }) => reason);

  test('a BackendTLSPolicy sets the host name and CA certificates that the backend is verified against', () => {
    const caCertificateRefs = [{ group: '', kind: 'ConfigMap', name: 'ca' }];
    const configMap = () => ({ data: { 'ca.crt': pem } }) as unknown as ConfigMap;
    const plan = compile({ routes, configMap, tlsPolicies: [policy({ caCertificateRefs })] });
    assert.deepEqual(upstreamOf(plan)?.tls, { hostname: 'web.org', names: [], authorities: pem });
    assert.deepEqual(reasons(plan), ['Accepted', 'ResolvedRefs']);
  });

  test('of two BackendTLSPolicies with the same target, the newer one is Conflicted', () => {
    const trusting = { wellKnownCACertificates: 'System' };
    const created = (name: string, year: number, hostname: string) => ({
      ...policy({ ...trusting, hostname }),
      metadata: { ...meta(name), creationTimestamp: `${year}-01-01T00:00:00Z` },
    });
    const plan = compile({
      routes,
      tlsPolicies: [created('secure', 2021, 'new.org'), created('z', 2020, 'old.org')],
    });
    assert.equal(upstreamOf(plan)?.tls?.hostname, 'old.org');
    assert.deepEqual(reasons(plan), ['Conflicted', 'ResolvedRefs']);
    assert.equal(plan.policyStatus.get('default/z')?.[0]?.conditions[0]?.status, 'True');
  });

  test('a BackendTLSPolicy with a missing CA ConfigMap blocks the backend and reports NoValidCACertificate', () => {
    const caCertificateRefs = [{ group: '', kind: 'ConfigMap', name: 'missing' }];
    const plan = compile({ routes, tlsPolicies: [policy({ caCertificateRefs })] });
    assert.deepEqual(upstreamOf(plan)?.targets, []);
    assert.deepEqual(reasons(plan), ['NoValidCACertificate', 'InvalidCACertificateRef']);
  });
});

test('a ListenerSet adds listeners to a Gateway that allows it, and the Gateway wins conflicts', () => {
  const gateway = (from: string) =>
    ({
      metadata: meta('gw'),
      spec: { gatewayClassName: 'kubelab', listeners, allowedListeners: { namespaces: { from } } },
    }) as Gateway;
  const set = {
    metadata: { ...meta('more'), namespace: 'team' },
    spec: {
      parentRef: { name: 'gw', namespace: 'default' },
      listeners: [
        { name: 'queue', port: 5672, protocol: 'TCP' },
        { name: 'taken', port: 5432, protocol: 'TCP' },
      ],
    },
  } as ListenerSet;
  const route = {
    metadata: { ...meta('queue'), namespace: 'team' },
    spec: { parentRefs: [{ kind: 'ListenerSet', name: 'more' }], rules: [to('queue')] },
  } as unknown as StreamRoute;
  const streamRoutes = [{ kind: 'TCPRoute', route }] as const;
  const plan = compile({ gateways: [gateway('All')], listenerSets: [set], streamRoutes });
  assert.deepEqual(conditionsOf(plan, 'TCPRoute/team/queue'), [
    'Accepted True Accepted',
    'ResolvedRefs True ResolvedRefs',
  ]);
  assert.equal(backendOn(plan, 'TCP 5672')?.split('/')[0], 'team');
  const status = plan.listenerSetStatus.get('team/more');
  assert.deepEqual(
    status?.listeners?.map(({ name, attachedRoutes, conditions }) => [
      name,
      attachedRoutes,
      ...['Conflicted', 'Accepted'].map((wanted) => conditions.find(({ type }) => type === wanted)?.status),
    ]),
    [
      ['queue', 1, 'False', 'True'],
      ['taken', 1, 'True', 'False'],
    ],
  );
  assert.equal(plan.gatewayStatus.get('default/gw')?.attachedListenerSets, 1);
  assert.equal(plan.listeners.filter(({ port }) => port === 5432).length, 1);

  const losing = { ...set, spec: { ...set.spec, listeners: set.spec.listeners.slice(1) } };
  const lost = compile({ gateways: [gateway('All')], listenerSets: [losing] });
  assert.equal(lost.gatewayStatus.get('default/gw')?.attachedListenerSets, 0);

  const web = { name: 'web', port: 80, protocol: 'HTTP', hostname: 'team.org' };
  const mixed = {
    ...set,
    spec: { ...set.spec, listeners: [{ name: 'raw', port: 80, protocol: 'TCP' }, web] },
  };
  const served = listenersOn(compile({ gateways: [gateway('All')], listenerSets: [mixed] }), 'TCP 80');
  assert.deepEqual(
    served.map(({ hostname }) => hostname),
    ['team.org', ''],
    'a listener that has lost does not take its siblings with it',
  );

  const closed = compile({ gateways: [gateway('Same')], listenerSets: [set], streamRoutes });
  assert.deepEqual(
    closed.listenerSetStatus.get('team/more')?.conditions?.map(({ reason }) => reason),
    ['NotAllowed', 'NotAllowed'],
  );
  assert.ok(!closed.listeners.some(({ port }) => port === 5672));
});
