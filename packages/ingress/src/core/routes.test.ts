import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import type { EndpointSlice, Ingress, IngressClass, Service } from '@kubelab/api';
import { classesServing, conflictsAmong, isOurs, noticesOf } from '@kubelab/api/ingress';
import * as fc from 'fast-check';
import { CONTROLLER, compileRoutes } from './compile.ts';
import { chooseRoute, chooseUpstream, type RequestFacts, rewritePath } from './match.ts';
import { targetsOf } from './services.ts';

fc.configureGlobal({ seed: 1 });

const PREFIX = 'nginx.ingress.kubernetes.io/';
const classes = [
  {
    metadata: { name: 'kubelab', annotations: { 'ingressclass.kubernetes.io/is-default-class': 'true' } },
    spec: { controller: CONTROLLER },
  },
  { metadata: { name: 'other' }, spec: { controller: 'example.org/other' } },
] as unknown as IngressClass[];

function ingress(
  name: string,
  host: string,
  paths: readonly (readonly [string, string, string])[],
  more: { annotations?: Record<string, string>; className?: string; created?: string } = {},
): Ingress {
  return {
    metadata: {
      name,
      namespace: 'default',
      creationTimestamp: more.created ?? '2026-01-01T00:00:00Z',
      annotations: more.annotations,
    },
    spec: {
      ingressClassName: more.className,
      rules: [
        {
          host,
          http: {
            paths: paths.map(([path, pathType, service]) => ({
              path,
              pathType,
              backend: { service: { name: service, port: { number: 80 } } },
            })),
          },
        },
      ],
    },
  } as unknown as Ingress;
}

function compile(ingresses: readonly Ingress[]) {
  return compileRoutes({
    ingresses,
    classes,
    service: (key) =>
      ({ metadata: { name: key }, spec: { ports: [{ name: 'http', port: 80 }] } }) as unknown as Service,
    slices: (key) => [
      {
        addressType: 'IPv4',
        ports: [{ name: 'http', port: 8080 }],
        endpoints: [{ addresses: [key] }, { addresses: ['gone'], conditions: { ready: false } }],
      } as unknown as EndpointSlice,
    ],
  });
}

const request = (host: string, path: string, headers: Record<string, string> = {}): RequestFacts => ({
  host,
  path,
  method: 'GET',
  query: () => undefined,
  header: (name) => headers[name],
  cookie: (name) => headers[`cookie:${name}`],
});
const ask = (ingresses: readonly Ingress[], host: string, path: string) =>
  chooseRoute(compile(ingresses), request(host, path))?.upstream.id;

suite('routes', () => {
  const shop = ingress('shop', 'shop.example.org', [
    ['/', 'Prefix', 'front'],
    ['/api', 'Prefix', 'api'],
    ['/api', 'Exact', 'root'],
  ]);
  const wild = ingress('wild', '*.example.org', [['/', 'Prefix', 'wild']]);
  const cases: readonly (readonly [string, string, string, string | undefined])[] = [
    ['ROUTE-2 the longest prefix wins', 'shop.example.org', '/api/v1', 'default/api:80'],
    ['ROUTE-2 an exact path comes before a prefix', 'shop.example.org', '/api', 'default/root:80'],
    ['prefixes match whole path elements', 'shop.example.org', '/apis', 'default/front:80'],
    ['a wildcard matches one label', 'any.example.org', '/', 'default/wild:80'],
    ['a wildcard does not match two labels', 'a.b.example.org', '/', undefined],
    ['an unknown host has no route', 'example.com', '/', undefined],
  ];
  for (const [title, host, path, want] of cases) {
    test(`${title}: ${host}${path}`, () => assert.equal(ask([wild, shop], host, path), want));
  }

  test('ROUTE-1 if two Ingresses have the same path, the older one wins regardless of input order', async () => {
    const list = ['c', 'a', 'b'].map((name, i) =>
      ingress(name, 'x', [['/', 'Prefix', name]], { created: `2026-01-0${i + 1}T00:00:00Z` }),
    );
    await fc.assert(
      fc.property(fc.shuffledSubarray(list, { minLength: 3 }), (order) =>
        assert.equal(ask(order, 'x', '/'), 'default/c:80'),
      ),
    );
  });

  test("only Ingresses with this controller's class are served", () => {
    assert.equal(
      ask([ingress('a', 'x', [['/', 'Prefix', 'a']], { className: 'other' })], 'x', '/'),
      undefined,
    );
    const annotated = { annotations: { 'kubernetes.io/ingress.class': 'kubelab' } };
    assert.equal(ask([ingress('a', 'x', [['/', 'Prefix', 'a']], annotated)], 'x', '/'), 'default/a:80');
  });

  test('requests are routed only to ready endpoints', () => {
    const route = chooseRoute(compile([shop]), request('shop.example.org', '/'));
    assert.deepEqual(route?.upstream.targets, [{ host: 'default/front', port: 8080 }]);
  });

  test('a canary is selected by header, then cookie, then weight', () => {
    const canary = ingress('canary', 'shop.example.org', [['/', 'Prefix', 'new']], {
      annotations: {
        [`${PREFIX}canary`]: 'true',
        [`${PREFIX}canary-weight`]: '10',
        [`${PREFIX}canary-by-header`]: 'X-New',
        [`${PREFIX}canary-by-cookie`]: 'new',
      },
    });
    const table = compile([shop, canary]);
    const choose = (headers: Record<string, string>, dice: number) => {
      const facts = request('shop.example.org', '/', headers);
      const route = chooseRoute(table, facts);
      return route === undefined ? undefined : chooseUpstream(route, facts, dice).id;
    };
    assert.equal(choose({}, 0.05), 'default/new:80');
    assert.equal(choose({}, 0.5), 'default/front:80');
    assert.equal(choose({ 'x-new': 'always' }, 0.5), 'default/new:80');
    assert.equal(choose({ 'x-new': 'never', 'cookie:new': 'always' }, 0.05), 'default/front:80');
    assert.equal(choose({ 'cookie:new': 'always' }, 0.5), 'default/new:80');
  });

  test('a rewrite uses the capture groups of a regex path', () => {
    const annotations = { [`${PREFIX}rewrite-target`]: '/$2' };
    const rewriting = ingress('r', 'x', [['/old(/|$)(.*)', 'ImplementationSpecific', 'a']], { annotations });
    const route = chooseRoute(compile([rewriting]), request('x', '/old/page'));
    assert.ok(route !== undefined);
    assert.equal(rewritePath(route, '/old/page', '?a=1'), '/page?a=1');
  });
});

const nginx = (annotations: Record<string, string>) => ({
  annotations: Object.fromEntries(
    Object.entries(annotations).map(([name, text]) => [name.includes('/') ? name : PREFIX + name, text]),
  ),
});

test('rewrite-target on one Ingress makes all paths of the same host match as regular expressions', () => {
  const app = ingress(
    'app',
    'x',
    [['/app(/|$)(.*)', 'ImplementationSpecific', 'app']],
    nginx({ 'rewrite-target': '/' }),
  );
  const beside = (host: string) => ingress(host, host, [['/v[12]', 'Prefix', 'api']]);
  const all = [app, beside('x'), beside('y')];
  assert.deepEqual(
    [ask(all, 'x', '/app/a'), ask(all, 'x', '/V1'), ask(all, 'y', '/v1')],
    ['default/app:80', 'default/api:80', undefined],
  );
  const same = ingress('same', 'x', [['/a', 'Prefix', 'a']], nginx({ 'rewrite-target': '/a' }));
  const route = chooseRoute(compile([same]), request('x', '/a/b')) ?? assert.fail('it has a route');
  assert.deepEqual([ask([same], 'x', '/ab'), rewritePath(route, '/a/b', '')], [undefined, '/a/b']);
});

test('Ingresses of class "nginx" are served unless another controller has an IngressClass with that name', () => {
  const of = (className: string) => ingress('a', 'x', [['/', 'Prefix', 'a']], { className });
  assert.equal(ask([of('nginx')], 'x', '/'), 'default/a:80');
  const real = { metadata: { name: 'nginx' }, spec: { controller: 'k8s.io/ingress-nginx' } } as IngressClass;
  assert.equal(isOurs(of('nginx'), [...classes, real]), false);
  assert.equal(isOurs(of('traefik'), classes), false);
  assert.deepEqual(
    [classesServing(of('traefik'), classes), classesServing(of('other'), classes)],
    [[], [classes[1]]],
  );
});

suite('unsupported settings', () => {
  const open = ingress('open', 'x', [['/', 'Prefix', 'front']]);
  const judge = (annotations: Record<string, string>) => {
    const admin = ingress('admin', 'x', [['/admin', 'Prefix', 'admin']], nginx(annotations));
    const isClosed = (path: string) =>
      chooseRoute(compile([open, admin]), request('x', path))?.options.access?.isClosed === true;
    const named = noticesOf(admin).map(({ message }) => message.split(' ')[0]);
    assert.deepEqual(named, Object.keys(admin.metadata.annotations ?? {}).slice(0, named.length));
    assert.ok(named.length > 0, 'an event names it');
    return isClosed('/') ? 'host' : isClosed('/admin') ? 'path' : 'served';
  };

  test('ROUTE-3 requests are rejected if an Ingress has unsupported access control settings', () => {
    const cases = [
      { 'auth-type': 'digest', 'auth-secret': 'users' },
      { 'auth-secret': 'users' },
      { 'auth-secret-type': 'file', 'auth-type': 'basic' },
      { 'auth-url': 'login.test/check' },
      { 'denylist-source-range': '10.0.0.0/8 192.0.2.0/24' },
      { 'allowlist-source-range': '10.0.0.0/' },
      { 'allow-list-source-range': '10.0.0.0/8' },
      { 'limit-rps': 'five' },
      { 'proxy-ssl-verify': 'on' },
      { 'enable-modsecurity': 'true' },
      { 'configuration-snippet': 'add_header a "b;c"; # note\ndeny all;' },
      { 'configuration-snippet': 'if ($http_key != "k") { return 403; }' },
      { 'ingress.kubernetes.io/auth-type': 'basic' },
      { 'traefik.ingress.kubernetes.io/router.middlewares': 'default-login@kubernetescrd' },
    ];
    for (const each of cases) assert.equal(judge(each), 'path', JSON.stringify(each));
    assert.equal(judge({ 'auth-tls-secret': 'default/ca' }), 'host');
    assert.equal(judge({ 'server-snippet': 'deny all;' }), 'host');
  });

  test('an Ingress is still served if its unsupported annotations do not affect access control', () => {
    const names =
      'app-root server-alias from-to-www-redirect satisfy mirror-target upstream-hash-by x-forwarded-prefix unheard-of';
    const cases = [
      ...names.split(' ').map((name) => ({ [name]: 'true' })),
      { 'proxy-ssl-verify': 'off' },
      { 'auth-tls-secret': 'default/ca', 'auth-tls-verify-client': 'off' },
      { 'configuration-snippet': 'more_set_headers "Server: a; deny";\n# deny all;\n' },
    ];
    for (const each of cases) assert.equal(judge(each), 'served', JSON.stringify(each));
    const fine = nginx({
      'cert-manager.io/cluster-issuer': 'auth',
      'auth-type': 'Basic',
      'allowlist-source-range': '::1, 10.0.0.0/8',
    });
    assert.deepEqual(noticesOf(ingress('a', 'x', [], fine)), []);
  });

  test('ROUTE-3 access control cannot be bypassed with a non-canonical path, an invalid path or a canary', () => {
    const guard = { 'allowlist-source-range': '10.0.0.0/8' };
    const admin = ingress('admin', 'x', [['/admin', 'Prefix', 'admin']], nginx(guard));
    for (const path of [
      '//admin',
      '/%61dmin',
      '/a/../admin/',
      '/./admin',
      '/a/%2e%2e%2Fadmin',
      '/admin/x/..',
    ])
      assert.equal(ask([open, admin], 'x', path), 'default/admin:80', path);
    const broken = ingress(
      'b',
      'x',
      [['/admin(', 'Prefix', 'admin']],
      nginx({ ...guard, 'use-regex': 'true' }),
    );
    assert.equal(
      chooseRoute(compile([open, broken]), request('x', '/admin'))?.options.access?.isClosed,
      true,
    );
    const canary = ingress(
      'c',
      'x',
      [['/', 'Prefix', 'new']],
      nginx({ ...guard, canary: 'true', 'canary-weight': '100' }),
    );
    assert.equal(chooseRoute(compile([open, canary]), request('x', '/'))?.canary, undefined);
  });
});

test('an ExternalName that refers to a Service in the cluster resolves to its pods without DNS', () => {
  const specs: Record<string, object> = {
    'other/w2': { ports: [{ name: 'http', port: 80 }] },
    'other/db': { clusterIP: 'None' },
    'other/loop': { type: 'ExternalName', externalName: 'loop.other.svc.lab.test' },
  };
  const endpoints = ['10.244.1.5', '10.244.2.6'].map((ip, i) => ({
    addresses: [ip],
    hostname: `db-${i}`,
    targetRef: { kind: 'Pod' },
  }));
  const targets = (externalName: string) =>
    targetsOf(
      {
        place: { clusterDomain: 'lab.test', nodeIps: ['fd00::1', '192.0.2.1'] },
        service: (key) =>
          ({
            spec: key === 'default/alias' ? { type: 'ExternalName', externalName } : specs[key],
          }) as Service,
        slices: () => [
          {
            addressType: 'IPv4',
            ports: [{ name: 'http', port: 8080 }],
            endpoints,
          } as unknown as EndpointSlice,
        ],
      },
      'default/alias',
      80,
    ).map(({ host, port, localAddress }) => `${host}:${port} from ${localAddress}`);
  for (const name of ['w2.other.svc.lab.test', 'w2.other.svc.lab.test.', 'w2.other.svc'])
    assert.deepEqual(targets(name), ['10.244.1.5:8080 from 192.0.2.1', '10.244.2.6:8080 from 192.0.2.1']);
  assert.deepEqual(targets('db-1.db.other.svc.lab.test'), ['10.244.2.6:80 from 192.0.2.1']);
  assert.deepEqual([targets('absent.other.svc.lab.test'), targets('loop.other.svc')], [[], []]);
  assert.deepEqual(targets('shop.example.org'), ['shop.example.org:80 from undefined']);
});

test('a rule that an older Ingress already has is reported, also across namespaces', () => {
  const old = ingress('old', 'shop.test', [['/', 'Prefix', 'a']], { created: '2025-01-01T00:00:00Z' });
  const found = (other: Ingress) =>
    conflictsAmong([{ ...other, metadata: { ...other.metadata, namespace: 'other' } }, old]).map(
      ({ ingress: loser, winner, rule }) => [loser.metadata.name, winner, rule],
    );

  assert.deepEqual(found(ingress('new', 'shop.test', [['/', 'ImplementationSpecific', 'b']])), [
    ['new', 'default/old', 'host "shop.test" and path "/"'],
  ]);
  assert.deepEqual(
    found(
      ingress('new', 'shop.test', [
        ['/', 'Exact', 'b'],
        ['/api', 'Prefix', 'b'],
      ]),
    ),
    [],
  );
  assert.deepEqual(found(ingress('new', 'blog.test', [['/', 'Prefix', 'b']])), []);
  const annotations = { [`${PREFIX}canary`]: 'true' };
  assert.deepEqual(found(ingress('new', 'shop.test', [['/', 'Prefix', 'b']], { annotations })), []);
});
