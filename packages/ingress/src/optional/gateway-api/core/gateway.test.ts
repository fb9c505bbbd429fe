import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import type { ConfigMap, EndpointSlice, Secret, Service } from '@kubelab/api';
import { GATEWAY_CONTROLLER, intersect } from '@kubelab/api/gateway-rules';
import { createAuthority } from '@kubelab/pki';
import * as fc from 'fast-check';
import {
  changeHeaders,
  changePath,
  corsHeaders,
  pickBackend,
  redirectLocation,
} from '../../../core/http-rules.ts';
import { isSame } from '../../../core/is-same.ts';
import type { RequestFacts } from '../../../core/match.ts';
import { compileGateways, type GatewayPlan } from './compile.ts';
import { chooseGatewayRoute } from './match.ts';
import { conflictsOn } from './node-ports.ts';
import type { GatewaySources } from './sources.ts';
import { keepTimes } from './status.ts';
import type {
  Condition,
  Gateway,
  GatewayClass,
  HttpRoute,
  HttpRule,
  Listener,
  ReferenceGrant,
} from './types.ts';

fc.configureGlobal({ seed: 1 });

const meta = (name: string, namespace = 'default') => ({ name, namespace, uid: name, resourceVersion: '1' });
const ours = { metadata: { name: 'kubelab' }, spec: { controllerName: GATEWAY_CONTROLLER } } as GatewayClass;
const http: Listener = { name: 'http', port: 80, protocol: 'HTTP' };

const gateway = (name: string, listeners: Listener[] = [http], gatewayClassName = 'kubelab') =>
  ({ metadata: meta(name), spec: { gatewayClassName, listeners } }) as Gateway;
const route = (
  name: string,
  rules: HttpRule[],
  spec: Partial<HttpRoute['spec']> = {},
  namespace = 'default',
) =>
  ({
    metadata: meta(name, namespace),
    spec: { parentRefs: [{ name: 'gw', namespace: 'default' }], rules, ...spec },
  }) as HttpRoute;
const to = (name: string, more: object = {}) => ({ backendRefs: [{ name, port: 80, ...more }] });

function sources(objects: Partial<GatewaySources>): GatewaySources {
  return {
    classes: [ours],
    gateways: [gateway('gw')],
    routes: [],
    grants: [],
    namespaceLabels: (name) => ({ team: name }),
    service: (key) =>
      key.endsWith('/missing')
        ? undefined
        : ({ metadata: { name: key }, spec: { ports: [{ name: 'http', port: 80 }] } } as unknown as Service),
    slices: (key) => [
      {
        addressType: 'IPv4',
        ports: [{ name: 'http', port: 8080 }],
        endpoints: [{ addresses: [key] }],
      } as unknown as EndpointSlice,
    ],
    secret: () => undefined,
    addressesOf: () => ({ addresses: ['192.0.2.1'] }),
    ...objects,
  };
}

const facts = (host: string, path: string, more: Partial<RequestFacts> = {}): RequestFacts => ({
  host,
  path,
  method: 'GET',
  query: () => undefined,
  header: () => undefined,
  cookie: () => undefined,
  ...more,
});

const listenersOn = (plan: GatewayPlan, port: number) => plan.ports.get(`TCP ${port}`)?.listeners ?? [];
const ask = (plan: GatewayPlan, request: RequestFacts, port = 80) =>
  chooseGatewayRoute(listenersOn(plan, port), request)?.http?.backends[0]?.upstream?.id.split(/[/:]/)[1];
const reasons = (conditions: readonly Condition[] | undefined) =>
  Object.fromEntries((conditions ?? []).map(({ type, status, reason }) => [type, `${status} ${reason}`]));
const verdict = (plan: GatewayPlan, name: string) =>
  reasons(plan.routeStatus.get(`HTTPRoute/${name}`)?.[0]?.conditions);

suite('Gateway routes', () => {
  test('the most specific match wins: host, exact path, longer path, method, headers, query', () => {
    const match = (more: object) => ({ path: { type: 'PathPrefix', value: '/' }, ...more });
    const plan = compileGateways(
      sources({
        routes: [
          route('any', [to('any')]),
          route('wild', [to('wild')], { hostnames: ['*.example.org'] }),
          route(
            'shop',
            [
              { matches: [match({})], ...to('root') },
              { matches: [match({ path: { type: 'PathPrefix', value: '/api' } })], ...to('api') },
              { matches: [match({ path: { type: 'Exact', value: '/api' } })], ...to('exact') },
              { matches: [match({ method: 'POST' })], ...to('post') },
              { matches: [match({ headers: [{ name: 'X-Canary', value: 'yes' }] })], ...to('header') },
              { matches: [match({ queryParams: [{ name: 'v', value: '2' }] })], ...to('query') },
            ],
            { hostnames: ['shop.example.org'] },
          ),
        ],
      }),
    );
    const cases: readonly (readonly [string | undefined, RequestFacts])[] = [
      ['any', facts('else.org', '/')],
      ['wild', facts('a.b.example.org', '/')],
      ['root', facts('shop.example.org', '/other')],
      ['api', facts('shop.example.org', '/api/v1')],
      ['root', facts('shop.example.org', '/apis')],
      ['exact', facts('shop.example.org', '/api')],
      ['post', facts('shop.example.org', '/', { method: 'POST' })],
      [
        'header',
        facts('shop.example.org', '/', { header: (name) => (name === 'x-canary' ? 'yes' : undefined) }),
      ],
      ['query', facts('shop.example.org', '/', { query: (name) => (name === 'v' ? '2' : undefined) })],
    ];
    for (const [want, request] of cases)
      assert.equal(ask(plan, request), want, `${request.host}${request.path}`);
    assert.equal(ask(plan, facts('else.org', '/'), 8080), undefined);
  });

  test('GATEWAY-1 the same route wins among equal matches, whatever the order in which the routes are listed', async () => {
    const routes = ['a', 'b', 'c', 'd'].map((name) => route(name, [to(name)]));
    await fc.assert(
      fc.property(fc.shuffledSubarray(routes, { minLength: 4 }), (shuffled) => {
        assert.equal(ask(compileGateways(sources({ routes: shuffled })), facts('x', '/')), 'a');
      }),
    );
  });

  test('GATEWAY-2 the listener with the most specific host name handles all requests for that host', () => {
    const listeners = [http, { ...http, name: 'shop', hostname: 'shop.example.org' }];
    const parentRefs = [{ name: 'gw', sectionName: 'http' }];
    const plan = compileGateways(
      sources({ gateways: [gateway('gw', listeners)], routes: [route('all', [to('all')], { parentRefs })] }),
    );
    assert.equal(ask(plan, facts('else.example.org', '/')), 'all');
    assert.equal(ask(plan, facts('shop.example.org', '/')), undefined);
  });

  test("a route's status reports why it is not attached, or which reference is unresolved", () => {
    const foreign = { parentRefs: [{ name: 'gw', namespace: 'default' }] };
    const listeners = [{ ...http, hostname: '*.example.org' }];
    const cases: readonly (readonly [string, HttpRoute, Record<string, string>])[] = [
      ['taken', route('r', [to('web')]), { Accepted: 'True Accepted', ResolvedRefs: 'True ResolvedRefs' }],
      [
        'other host',
        route('r', [], { hostnames: ['a.net'] }),
        { Accepted: 'False NoMatchingListenerHostname' },
      ],
      [
        'no such listener',
        route('r', [], { parentRefs: [{ name: 'gw', sectionName: 'x' }] }),
        { Accepted: 'False NoMatchingParent' },
      ],
      ['other namespace', route('r', [], foreign, 'else'), { Accepted: 'False NotAllowedByListeners' }],
      ['no Service', route('r', [to('missing')]), { ResolvedRefs: 'False BackendNotFound' }],
      ['no kind', route('r', [to('web', { kind: 'Bucket' })]), { ResolvedRefs: 'False InvalidKind' }],
      [
        'not granted',
        route('r', [to('web', { namespace: 'else' })]),
        { ResolvedRefs: 'False RefNotPermitted' },
      ],
      [
        'unknown filter',
        route('r', [{ ...to('web'), filters: [{ type: 'ExtensionRef' }] }]),
        { Accepted: 'False UnsupportedValue' },
      ],
    ];
    for (const [name, given, want] of cases) {
      const plan = compileGateways(sources({ gateways: [gateway('gw', listeners)], routes: [given] }));
      const found = verdict(plan, `${given.metadata.namespace}/r`);
      assert.deepEqual({ ...found, ...want }, found, name);
    }
  });

  test('a ReferenceGrant lets a route refer to a Service in another namespace', () => {
    const grant = {
      metadata: meta('open', 'else'),
      spec: {
        from: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'default' }],
        to: [{ group: '', kind: 'Service', name: 'web' }],
      },
    } as ReferenceGrant;
    const routes = [route('r', [to('web', { namespace: 'else' })])];
    const plan = compileGateways(sources({ routes, grants: [grant] }));
    assert.equal(verdict(plan, 'default/r').ResolvedRefs, 'True ResolvedRefs');
    assert.equal(ask(plan, facts('x', '/')), 'web');
  });
});

suite('listeners', () => {
  const judge = (...listeners: Listener[]) => {
    const plan = compileGateways(sources({ gateways: [gateway('gw', listeners)] }));
    const status = plan.gatewayStatus.get('default/gw');
    return { status, found: reasons(status?.listeners?.[0]?.conditions) };
  };

  test('an invalid listener gets a status condition with the reason, such as UnsupportedProtocol or HostnameConflict', () => {
    const https: Listener = { name: 'https', port: 443, protocol: 'HTTPS' };
    const cases: readonly (readonly [Listener[], Record<string, string>])[] = [
      [[http], { Accepted: 'True Accepted', Programmed: 'True Programmed', Conflicted: 'False NoConflicts' }],
      [
        [{ ...http, protocol: 'SCTP' }],
        { Accepted: 'False UnsupportedProtocol', Programmed: 'False Invalid' },
      ],
      [[{ ...http, port: 5432, protocol: 'TCP' }], { Programmed: 'True Programmed' }],
      [[http, { ...http, name: 'b' }], { Conflicted: 'True HostnameConflict' }],
      [[http, { ...https, port: 80 }], { Conflicted: 'True ProtocolConflict' }],
      [[https], { ResolvedRefs: 'False InvalidCertificateRef', Programmed: 'False Invalid' }],
      [
        [{ ...https, tls: { certificateRefs: [{ name: 'cert', namespace: 'else' }] } }],
        { ResolvedRefs: 'False RefNotPermitted' },
      ],
      [
        [{ ...http, allowedRoutes: { kinds: [{ kind: 'TCPRoute' }] } }],
        { ResolvedRefs: 'False InvalidRouteKinds' },
      ],
    ];
    for (const [listeners, want] of cases) {
      const { found } = judge(...listeners);
      assert.deepEqual({ ...found, ...want }, found);
    }
  });

  test('a Gateway with one valid and one invalid listener is served, and reports ListenersNotValid', () => {
    const { status } = judge(http, { name: 'sctp', port: 53, protocol: 'SCTP' });
    assert.deepEqual(reasons(status?.conditions), {
      Accepted: 'True ListenersNotValid',
      Programmed: 'True Programmed',
    });
  });

  test('an HTTPS listener uses the certificate from the Secret in its certificateRefs, if the key matches it', async () => {
    const [{ cert, key }, other] = [
      await createAuthority('a', Date.now()),
      await createAuthority('b', Date.now()),
    ];
    const listener: Listener = {
      name: 'https',
      port: 443,
      protocol: 'HTTPS',
      tls: { certificateRefs: [{ name: 'c' }] },
    };
    const served = (privateKey: string) => {
      const secret: Secret = {
        metadata: gateway('c').metadata,
        data: { 'tls.crt': btoa(cert), 'tls.key': btoa(privateKey) },
      };
      const objects = {
        gateways: [gateway('gw', [listener])],
        secret: (name: string) => (name === 'default/c' ? secret : undefined),
      };
      return compileGateways(sources(objects)).listeners.map(({ certificate }) => certificate);
    };
    assert.deepEqual(served(key), [{ cert, key }]);
    assert.deepEqual(served(other.key), []);
  });

  test('a Gateway with parameters is rejected, and gets neither ports nor an address', () => {
    const { metadata, spec } = gateway('gw');
    const infrastructure = { parametersRef: { group: 'example.org', kind: 'Settings', name: 'fast' } };
    const plan = compileGateways(sources({ gateways: [{ metadata, spec: { ...spec, infrastructure } }] }));
    assert.equal(
      reasons(plan.gatewayStatus.get('default/gw')?.conditions).Accepted,
      'False InvalidParameters',
    );
    assert.deepEqual([plan.ports.size, plan.services], [0, []]);
  });

  test('Gateways of other GatewayClasses are ignored', () => {
    const plan = compileGateways(
      sources({ gateways: [gateway('gw', [http], 'other')], routes: [route('r', [])] }),
    );
    assert.deepEqual([plan.listeners.length, plan.gatewayStatus.size, plan.routeStatus.size], [0, 0, 0]);
  });
});

suite('addresses and shared ports', () => {
  const attached = (name: string, rule: HttpRule, hostnames?: string[]) =>
    route(name, [rule], { parentRefs: [{ name }], ...(hostnames && { hostnames }) });
  const conflicts = (objects: Partial<GatewaySources>) => {
    const plan = compileGateways(sources(objects));
    return conflictsOn(plan.listeners, plan.ports).map(({ message }) => message.split('. ')[0]);
  };

  test('every listener port gets a target port of its own, even one that the nodes cannot share', () => {
    const ports = [80, 443, 53, 10_250, 61_080, ...Array.from({ length: 59 }, (_, i) => 61_000 + i)];
    const listeners = ports.map((port) => ({ name: `p${port}`, port, protocol: 'TCP' }));
    const gateways = Array.from({ length: 50 }, (_, i) => gateway(`gw-${i}`, listeners));
    const plan = compileGateways(sources({ gateways }));
    const targets = plan.services.flatMap((service) => service.ports.map(({ targetPort }) => targetPort));
    assert.equal(new Set([...targets, ...ports, 61_443]).size, 50 * 64 + 64 + 1);
    assert.ok(targets.every((port) => listenersOn(plan, port).length === 1));
    assert.deepEqual(
      ports.slice(0, 6).map((port) => listenersOn(plan, port).length),
      [0, 0, 0, 0, 0, 50],
    );
    assert.deepEqual(compileGateways(sources({ gateways: gateways.toReversed() })).services, plan.services);
  });

  test('every Gateway name leads to a valid and distinct Service name', () => {
    const names = ['shop', 'a.b', 'a-b', '1st', 'x'.repeat(100), 'x'.repeat(101)];
    const { services } = compileGateways(sources({ gateways: names.map((name) => gateway(name)) }));
    const found = new Set(services.map(({ metadata }) => metadata.name));
    assert.ok(found.has('shop-kubelab'));
    assert.equal(found.size, names.length);
    for (const name of found) assert.match(name, /^[a-z][-a-z\d]{0,61}[a-z\d]$/);
  });

  test('a Gateway without an address is not Programmed, says why, and is still served on the shared port', () => {
    const addressesOf = () => ({ addresses: [], problem: 'none is left' });
    const plan = compileGateways(sources({ addressesOf, routes: [route('r', [to('web')])] }));
    const { status, reason, message } = plan.gatewayStatus.get('default/gw')?.conditions?.[1] ?? {};
    assert.deepEqual([status, reason, message], ['False', 'AddressNotAssigned', 'none is left']);
    assert.equal(ask(plan, facts('x', '/')), 'web');
  });

  test('a Gateway that asks for a specific address gets none', () => {
    const { metadata, spec } = gateway('gw');
    const plan = compileGateways(
      sources({ gateways: [{ metadata, spec: { ...spec, addresses: [{ value: '192.0.2.77' }] } }] }),
    );
    const status = plan.gatewayStatus.get('default/gw');
    assert.deepEqual(reasons(status?.conditions), {
      Accepted: 'False UnsupportedAddress',
      Programmed: 'False AddressNotUsable',
    });
    assert.deepEqual([status?.addresses, plan.services], [[], []]);
  });

  test('Gateways conflict on a shared port only if their protocols differ or their routes overlap', () => {
    const gateways = [gateway('a'), gateway('b')];
    const at = (value: string) => ({ matches: [{ path: { value } }], ...to('web') });
    const served =
      'On the shared port TCP 80, Gateway default/a is served instead of default/b where both match';
    assert.deepEqual(
      conflicts({ gateways, routes: [attached('a', at('/'), ['a.org']), attached('b', at('/'), ['b.org'])] }),
      [],
    );
    assert.deepEqual(conflicts({ gateways, routes: [attached('a', at('/a')), attached('b', at('/b'))] }), []);
    assert.deepEqual(conflicts({ gateways, routes: [attached('a', at('/')), attached('b', at('/b'))] }), [
      served,
    ]);
    assert.deepEqual(
      conflicts({ gateways, routes: [attached('a', at('/'), ['x.org']), attached('b', at('/'))] }),
      [`${served} the host x.org`],
    );
    const mixed = ['TCP', 'HTTP'].map((protocol, i) =>
      gateway(`gw-${i}`, [{ name: 'one', port: 8080, protocol }]),
    );
    assert.deepEqual(conflicts({ gateways: mixed }), [
      'On the shared port TCP 8080, Gateway default/gw-0 is served instead of default/gw-1 because their protocols differ',
    ]);
  });

  test('GATEWAY-4 a listener that checks its clients wins against an older one, and leaves no path to an Ingress', async () => {
    const { cert, key } = await createAuthority('clients', Date.now());
    const https = [
      { name: 'https', port: 443, protocol: 'HTTPS', tls: { certificateRefs: [{ name: 'own' }] } },
    ];
    const { metadata, spec } = gateway('b', https);
    const validation = { caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] };
    const answers = (ca: string) => {
      const plan = compileGateways(
        sources({
          gateways: [
            gateway('a', https),
            { metadata, spec: { ...spec, tls: { frontend: { default: { validation } } } } },
          ],
          routes: [
            attached('a', to('open'), ['x.org', 'a.org']),
            attached('b', { matches: [{ path: { value: '/b' } }], ...to('checked') }, ['x.org']),
          ],
          secret: () => ({ metadata, data: { 'tls.crt': btoa(cert), 'tls.key': btoa(key) } }),
          configMap: () => ({ metadata, data: { 'ca.crt': ca } }),
        }),
      );
      return [facts('x.org', '/b'), facts('x.org', '/'), facts('a.org', '/'), facts('else.org', '/')].map(
        (request) => {
          let answer = 'nobody';
          const found = chooseGatewayRoute(listenersOn(plan, 443), request, () => void (answer = 'Ingress'));
          return found?.ingress ?? answer;
        },
      );
    };
    assert.deepEqual(answers(cert), ['default/b', 'nobody', 'default/a', 'Ingress']);
    assert.deepEqual(answers('invalid'), ['nobody', 'nobody', 'default/a', 'Ingress']);
  });
});

suite('route rules', () => {
  test("intersect returns the more specific of a listener's and a route's host names, or nothing if they are disjoint", () => {
    const cases: readonly (readonly [string, string, string | undefined])[] = [
      ['', 'a.org', 'a.org'],
      ['*.a.org', 'x.a.org', 'x.a.org'],
      ['x.a.org', '*.a.org', 'x.a.org'],
      ['*.a.org', '*.b.a.org', '*.b.a.org'],
      ['*.a.org', 'a.org', undefined],
      ['a.org', 'b.org', undefined],
    ];
    for (const [a, b, want] of cases) assert.equal(intersect(a, b), want, `${a} ${b}`);
  });

  test('requests are split by weight, and a backend with weight 0 receives none', () => {
    const backend = (id: string, weight: number) => ({
      upstream: { id, targets: [] },
      weight,
      requestHeaders: [],
      responseHeaders: [],
    });
    const backends = [backend('a', 90), backend('none', 0), backend('b', 10)];
    assert.equal(pickBackend(backends, 0)?.upstream?.id, 'a');
    assert.equal(pickBackend(backends, 0.899)?.upstream?.id, 'a');
    assert.equal(pickBackend(backends, 0.9)?.upstream?.id, 'b');
    assert.equal(pickBackend([backend('none', 0)], 0.5), undefined);
  });

  test('ReplacePrefixMatch replaces whole path segments, without doubling or dropping slashes', () => {
    const match = { type: 'prefix', path: '/foo' } as const;
    const cases: readonly (readonly [string, string, string])[] = [
      ['/xyz', '/foo/bar', '/xyz/bar'],
      ['/xyz', '/foo', '/xyz'],
      ['/', '/foo/bar', '/bar'],
      ['/', '/foo', '/'],
      ['', '/foo', '/'],
      ['/xyz/', '/foo/bar', '/xyz/bar'],
    ];
    for (const [path, given, want] of cases)
      assert.equal(changePath({ type: 'prefix', path }, match, given), want, `${path} ${given}`);
  });

  test('a redirect keeps the parts of the URL that its rule does not set', () => {
    const match = { type: 'prefix', path: '/' } as const;
    const place = {
      isTls: false,
      authority: 'shop.org:6080',
      port: 80,
      tlsPort: 6043,
      path: '/a',
      query: '?b=1',
    };
    const cases: readonly (readonly [object, string])[] = [
      [{ hostname: 'new.org' }, 'http://new.org:6080/a?b=1'],
      [{ scheme: 'https' }, 'https://shop.org:6043/a?b=1'],
      [{ scheme: 'https', port: 8443 }, 'https://shop.org:8443/a?b=1'],
      [{ path: { type: 'full', path: '/z' }, port: 80 }, 'http://shop.org/z?b=1'],
    ];
    for (const [rule, want] of cases)
      assert.equal(redirectLocation({ code: 302, ...rule }, match, place), want);
  });

  test('headers are set, appended and removed', () => {
    const changes = [
      { action: 'set', name: 'a', value: '2' },
      { action: 'add', name: 'b', value: 'y' },
      { action: 'remove', name: 'c', value: '' },
    ] as const;
    assert.deepEqual(changeHeaders({ a: '1', b: 'x', c: 'z' }, changes), { a: '2', b: 'x,y' });
  });

  test('only allowed origins get CORS headers', () => {
    const cors = {
      origins: ['https://*.shop.org'],
      allowsCredentials: true,
      methods: ['*'],
      headers: ['x-id'],
      exposed: ['x-count'],
      maxAgeSeconds: 60,
    };
    const from = (origin: string) =>
      facts('api.org', '/', {
        header: (name) => ({ origin, 'access-control-request-method': 'PUT' })[name],
      });
    assert.equal(corsHeaders(cors, from('https://evil.org'), true), undefined);
    assert.deepEqual(corsHeaders(cors, from('https://a.shop.org'), true), {
      'access-control-allow-origin': 'https://a.shop.org',
      'access-control-allow-credentials': 'true',
      'access-control-expose-headers': 'x-count',
      'access-control-allow-methods': 'PUT',
      'access-control-allow-headers': 'x-id',
      'access-control-max-age': '60',
    });
  });
});

test('status comparison ignores timestamps, and unchanged conditions retain their lastTransitionTime', () => {
  const wanted = { conditions: [{ type: 'Accepted', status: 'True', reason: 'Accepted', message: '' }] };
  const known = { conditions: [{ ...wanted.conditions[0], lastTransitionTime: 'then' }] };
  assert.ok(isSame(known, wanted));
  assert.deepEqual(keepTimes(known, wanted, 'now'), known);
  const changed = { conditions: [{ ...wanted.conditions[0], status: 'False' }] };
  assert.ok(!isSame(known, changed));
  assert.deepEqual(keepTimes(known, changed, 'now'), {
    conditions: [{ ...changed.conditions[0], lastTransitionTime: 'now' }],
  });
});

test('requests for a route with an unknown filter get an error instead of falling through to the next route', () => {
  const guarded = {
    matches: [{ path: { value: '/admin' } }],
    filters: [{ type: 'ExternalAuth' }],
    ...to('web'),
  };
  const plan = compileGateways(sources({ routes: [route('open', [to('web')]), route('admin', [guarded])] }));
  assert.deepEqual([ask(plan, facts('x', '/')), ask(plan, facts('x', '/admin'))], ['web', undefined]);
  assert.equal(plan.gatewayStatus.get('default/gw')?.listeners?.[0]?.attachedRoutes, 1);
});

test("GATEWAY-3 a listener verifies clients with its Gateway's CAs, and rejects all clients if the CAs are invalid", async () => {
  const { cert, key } = await createAuthority('clients', Date.now());
  const data = { 'tls.crt': btoa(cert), 'tls.key': btoa(key) };
  const judge = (
    frontend: NonNullable<NonNullable<Gateway['spec']['tls']>['frontend']>,
    protocol = 'HTTPS',
  ) => {
    const { metadata, spec } = gateway('gw', [
      { name: 'tls', port: 443, protocol, tls: { certificateRefs: [{ name: 'own' }] } },
    ]);
    const plan = compileGateways(
      sources({
        gateways: [{ metadata, spec: { ...spec, tls: { frontend } } }],
        routes: [route('r', [to('web')])],
        secret: () => ({ data }) as unknown as Secret,
        configMap: (name) =>
          name.endsWith('/ca') ? ({ data: { 'ca.crt': cert } } as unknown as ConfigMap) : undefined,
      }),
    );
    const { Accepted, ResolvedRefs } = reasons(
      plan.gatewayStatus.get('default/gw')?.listeners?.[0]?.conditions,
    );
    const found = chooseGatewayRoute(listenersOn(plan, 443), facts('x', '/'));
    const served =
      found === undefined ? 'nobody' : found.options.clientAuthorities === cert ? 'checked' : 'everybody';
    return `${served}, ${Accepted}, ${ResolvedRefs}`;
  };
  const by = (more: object = {}, mode = 'AllowValidOnly') => ({
    validation: { mode, caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca', ...more }] },
  });
  const fine = 'True Accepted, True ResolvedRefs';
  assert.equal(judge({ default: by() }), `checked, ${fine}`);
  assert.equal(judge({ default: {}, perPort: [{ port: 443, tls: by() }] }), `checked, ${fine}`);
  assert.equal(judge({ default: by(), perPort: [{ port: 443, tls: {} }] }), `everybody, ${fine}`);
  assert.equal(judge({ default: by({}, 'AllowInsecureFallback') }), `everybody, ${fine}`);
  const refused = 'nobody, False NoValidCACertificate, False';
  assert.equal(judge({ default: by({ name: 'absent' }) }), `${refused} InvalidCACertificateRef`);
  assert.equal(judge({ default: by({ kind: 'Secret' }) }), `${refused} InvalidCACertificateKind`);
  assert.equal(judge({ default: by({ namespace: 'else' }) }), `${refused} RefNotPermitted`);
  assert.match(judge({ default: by() }, 'TLS'), /^nobody, False UnsupportedValue/);
});
