/**
 * Requests and the responses that ingress-nginx 1.15 gives to them, according to its documentation,
 * end-to-end cases and source.
 */
import assert from 'node:assert/strict';
import { after, suite, test } from 'node:test';
import type { Ingress } from '@kubelab/api';
import { conflictsAmong, noticesOf, referenceNotices } from '@kubelab/api/ingress';
import { nodePorts } from './optional/gateway-api/core/node-ports.ts';
import type { ServedListener } from './optional/gateway-api/core/served-listener.ts';
import { GatewayPorts } from './optional/gateway-api/ports.ts';
import { backend, ingress, inOrder, startSite } from './testing/site.ts';

const LONG = 'a password that is longer than the sixty-four bytes of one SHA-512 digest';
/** The hashes are from `openssl passwd`. */
const PASSWORDS = [
  'ann:{PLAIN}secret:a comment',
  'ann:{PLAIN}second',
  'sha256:$5$saltsalt$0IyaXrmV7.sGNS6tirgqHLqX/G.FBvgkYA.lpPdS5sA',
  'sha512:$6$0123456789abcdef$8CGkKDSyVpVlVNcs5PssRw/Tb8EgfecuA6D/zsRQFumJaU.s8KgTWWc2HfgkB7h2n1qIKiJFeSyUFrwvhILXy.',
  'long:$5$ab$pibhlgdEpOyM9J5eWXuDFXrsWCPXZqxzcogqq4QJ7j/',
  'rounds:$6$rounds=1200$ab$clDonYV9IfMYM.zjcwwjo6Jtzi/bLkaNqVRJoagT3hFY2ZbK6fNYlyRCUtE2MTngAZQV5OKWNQv1q7Vl68Hnv.',
  'des:abJnggxhB/yWI',
].join('\n');

const site = await startSite(PASSWORDS);
after(() => site.stop());

/** A string is the Service that answers, and a number is the status. An undefined header must be absent. */
type Wanted = string | number | Record<string, string | number | RegExp | undefined>;
type Row = readonly [request: string, wanted: Wanted, headers?: Record<string, string>];

function check(title: string, ingresses: Ingress | readonly Ingress[], ...rows: Row[]): void {
  test(title, async () => {
    site.serve([ingresses].flat());
    for (const [request, wanted, headers] of rows) {
      const answer = await site.ask(request, headers);
      const fields =
        typeof wanted === 'object' ? wanted : { [typeof wanted === 'number' ? 'status' : 'body']: wanted };
      for (const [name, want] of Object.entries(fields)) {
        const label = `${name} of ${request} ${JSON.stringify(headers ?? {})}: ${JSON.stringify(answer)}`;
        if (want instanceof RegExp) assert.match(String(answer[name]), want, label);
        else assert.equal(answer[name], want, label);
      }
    }
  });
}

const orElse = (service: string) => ({ defaultBackend: backend(service) });
const OWN = { ingressClassName: 'kubelab' };
const tls = (secretName: string, ...hosts: string[]) => ({ tls: [{ secretName, hosts }] });
const moved = (status: number, location: string) => ({ status, location });
const sent = (url: string) => ({ 'got-url': url });
const as = (credentials: string) => ({ authorization: `Basic ${btoa(credentials)}` });
const BASIC = { 'auth-type': 'basic', 'auth-secret': 'users' };

suite('hosts and default backends', () => {
  const shops = (more = {}) => [
    ingress('a.test/api pair', {}, { ...orElse('blue'), ...more }),
    ingress('b.test/api pair', {}, { ...orElse('green'), ...more }),
    ingress('c.test/api pair', {}, more),
  ];
  check(
    'ROUTE-4 a default backend serves only the hosts of its Ingress',
    shops(),
    ['a.test/x', 'blue'],
    ['b.test/x', 'green'],
    ['b.test/api', 'pair'],
    ['c.test/x', 404],
    ['unknown.test/x', 404],
  );
  check(
    'the class kubelab has one default backend for all hosts',
    shops(OWN),
    ['b.test/x', 'blue'],
    ['c.test/x', 'blue'],
    ['unknown.test/x', 'blue'],
  );
  check(
    'a default backend of the class kubelab also serves hosts of the class nginx that have none',
    [ingress([], {}, { ...orElse('blue'), ...OWN }), ...shops().slice(1)],
    ['b.test/x', 'green'],
    ['c.test/x', 'blue'],
  );
  check(
    'an Ingress without rules serves unknown hosts, but does not redirect or rewrite',
    [
      ingress('/ green'),
      ingress('a.test/api pair'),
      ingress([], { 'rewrite-target': '/y', 'temporal-redirect': 'https://b.test' }, orElse('blue')),
    ],
    ['unknown.test/x', { body: 'blue', ...sent('/x') }],
    ['a.test/x', 404],
  );
  check(
    'ROUTE-4 a request does not fall through to a wildcard or to rules without a host',
    ingress(['a.b.test/a blue', '*.b.test/w green', '/any pair']),
    ['a.b.test/w', 404],
    ['a.b.test/any', 404],
    ['x.b.test/w', 'green'],
    ['x.b.test/any', 404],
    ['y.x.b.test/w', 404],
    ['y.x.b.test/any', 'pair'],
    ['A.B.test:80/a', 'blue'],
  );
  check(
    'the first Ingress of a host decides on its other paths',
    [ingress('a.test/a pair', BASIC), ingress('a.test/b pair', {}, orElse('blue'))],
    ['a.test/b', 'pair'],
    ['a.test/x', 401],
    ['a.test/x', 404, as('ann:secret')],
  );
  check(
    'a rule without paths sends its host to the default backend, with the annotations',
    ingress('a.test', { 'upstream-vhost': 'inner' }, orElse('blue')),
    ['a.test/x', { 'got-host': 'inner' }],
    ['b.test/', 404],
  );
  check(
    'a backend without endpoints gets 503, or the Service in default-backend',
    [ingress(['a.test/ none', 'b.test/ absent']), ingress('c.test/app none', { 'default-backend': 'blue' })],
    ['a.test/', 503],
    ['b.test/', 503],
    ['c.test/app', { body: 'blue', 'got-x-code': '503', 'got-x-service-name': 'none' }],
    ['c.test/app', { 'got-x-format': 'text/html' }, { accept: 'text/html' }],
    ['c.test/x', 404],
  );
  check(
    "a backend's port may be the targetPort",
    [ingress('a.test/ blue:8080'), ingress('b.test/ blue:8080', {}, OWN)],
    ['a.test/', 'blue'],
    ['b.test/', 503],
  );

  test('default backends conflict only on the same host', () => {
    const conflicts = (...all: Ingress[]) =>
      conflictsAmong(inOrder(all)).map(({ winner, rule }) => `${winner} ${rule}`);
    assert.deepEqual(conflicts(...shops(), ingress([], {}, orElse('blue')), ingress('a.test/b blue')), []);
    assert.deepEqual(conflicts(...shops(), ingress('c.test', {}, orElse('blue'))), [
      'n/i2 the default backend of host "c.test"',
    ]);
    assert.deepEqual(conflicts(ingress('/ green'), ingress([], {}, orElse('blue'))), [
      'n/i1 host "*" and path "/"',
    ]);
  });
});

suite('paths', () => {
  check(
    'Prefix and ImplementationSpecific match whole elements, and Exact comes first',
    ingress(['a.test/aa blue', 'a.test/aa green Exact', 'a.test/ind pair ImplementationSpecific']),
    ['a.test/aa', 'green'],
    ['a.test/aa/', 'blue'],
    ['a.test/aab', 404],
    ['a.test/AA', 404],
    ['a.test/ind/ex', 'pair'],
    ['a.test/index.html', 404],
  );
  check(
    'a path that lacks the final slash is redirected, unless it has a rule',
    ingress(['a.test/ pair', 'a.test/docs/ blue', 'a.test/api/ blue', 'a.test/api green']),
    ['a.test/docs?a=1', moved(301, 'http://a.test/docs/?a=1')],
    ['a.test/docs/', 'blue'],
    ['a.test/api', 'green'],
    ['a.test/api/x', 'blue'],
  );
  check(
    'regular expressions apply to the whole host, ignore case, and are tried from the longest',
    [
      ingress(['a.test/v/bar blue', 'a.test/ab green', 'a.test/a. blue']),
      ingress('a.test/v/[a-z]{3} pair ImplementationSpecific', { 'use-regex': 'true' }),
    ],
    ['a.test/v/bar', 'pair'],
    ['a.test/V/ABCD', 'pair'],
    ['a.test/abc', 'green'],
    ['a.test/v/1', 404],
  );
  check(
    'rewrite-target replaces the whole path and keeps the query',
    [
      ingress('a.test/app(/|$)(.*) blue ImplementationSpecific', { 'rewrite-target': '/$2' }),
      ingress('b.test/app blue', { 'rewrite-target': '/' }),
      ingress('c.test/(.*) blue ImplementationSpecific', { 'rewrite-target': 'https://b.test/$1' }),
    ],
    ['a.test/app', sent('/')],
    ['a.test/app/x/y?q=1', sent('/x/y?q=1')],
    ['b.test/apple/x', sent('/')],
    ['c.test/x?q', moved(302, 'https://b.test/x?q')],
  );
  check(
    'app-root redirects the root of the host, before anything else',
    [ingress('a.test/ blue', BASIC, tls('a-tls')), ingress('a.test/ui green', { 'app-root': '/ui' })],
    ['a.test/?a=1', moved(302, 'http://a.test/ui')],
    ['https://a.test/', moved(302, 'https://a.test/ui')],
    ['https://a.test/ui', 'green'],
  );
  check(
    'a redirect comes before the one to HTTPS, and its code must be one for redirects',
    [
      ingress(
        'a.test/ blue',
        { 'permanent-redirect': 'https://b.test', 'permanent-redirect-code': '308' },
        tls('a-tls'),
      ),
      ingress('b.test/x blue', {
        'permanent-redirect': 'https://c.test/y?z',
        'permanent-redirect-code': '200',
      }),
      ingress('c.test/ blue', { 'temporal-redirect': 'https://a.test' }),
    ],
    ['a.test/x', moved(308, 'https://b.test')],
    ['b.test/y?z', moved(301, 'https://c.test/y?z')],
    ['c.test/', moved(302, 'https://a.test')],
  );
});

suite('TLS', () => {
  const secured = (more = {}) => [
    ingress('a.test/ blue', {}, { ...tls('a-tls', 'a.test'), ...more }),
    ingress('a.test/api green', {}, more),
    ingress('a.test/open green', { 'ssl-redirect': 'false' }, more),
    ingress('a.test/.well-known/acme-challenge/t green', BASIC, more),
  ];
  check(
    'all paths of a host with a certificate are redirected to HTTPS',
    secured(),
    ['a.test/', moved(308, 'https://a.test')],
    ['a.test/api/?', moved(308, 'https://a.test/api/?')],
    ['a.test/open', 'green'],
    ['a.test/.well-known/acme-challenge/t', 'green'],
    [
      'https://a.test/api',
      { body: 'green', certificate: 'a.test', 'strict-transport-security': /^max-age=/ },
    ],
  );
  check(
    'the class kubelab redirects only the Ingress with the certificate',
    secured(OWN),
    ['a.test/', moved(308, 'https://a.test/')],
    ['a.test/api', 'green'],
    ['https://a.test/', { 'strict-transport-security': undefined }],
  );
  check(
    'force-ssl-redirect needs no certificate, and every host gets HSTS',
    ingress('a.localhost/x blue', { 'force-ssl-redirect': 'true', 'preserve-trailing-slash': 'true' }),
    ['a.localhost/y/', moved(308, 'https://a.localhost/y/')],
    ['https://a.localhost/x', { certificate: 'default', 'strict-transport-security': /^max-age=/ }],
  );
  check(
    'a host gets a certificate that is valid for it, or else the default one',
    ingress(
      ['a.test/ blue', 'b.test/ blue', 'c.test/ blue', 'd.test/ blue'],
      {},
      { tls: [...tls('a-tls', 'c.test').tls, ...tls('b-tls').tls] },
    ),
    ['https://a.test/', { certificate: 'a.test' }],
    ['https://b.test/', { certificate: 'b.test' }],
    ['https://c.test/', { certificate: 'default' }],
    ['d.test/', 308],
  );

  const passed = [
    ingress('a.test/ secure', { 'ssl-passthrough': 'true' }),
    ingress('b.test/ secure', { 'backend-protocol': 'https' }),
    ingress('c.test/ secure', { 'ssl-passthrough': 'true', ...BASIC }),
  ];
  const rows: Row[] = [
    ['https://a.test/', { certificate: 'pod', 'got-x-real-ip': undefined }],
    ['a.test/', 'secure'],
    ['https://b.test/', { certificate: 'default', body: 'secure' }],
    ['https://c.test/', 401],
    ['https://c.test/', 'secure', as('ann:secret')],
  ];
  check(
    'ROUTE-3 ssl-passthrough forwards the connection, unless that would skip access control',
    passed,
    ...rows,
  );
  test('a Gateway that shares port 443 leaves ssl-passthrough working', async () => {
    const listener = { gateway: 'n/gw', port: 443, isTls: true, hostname: '', routes: new Map() };
    let listeners: ServedListener[] = [listener];
    site.server.add(new GatewayPorts(site.server, () => nodePorts(listeners, new Map())));
    site.serve(passed);
    const answers = [await site.ask('https://a.test/'), await site.ask('https://b.test/')];
    listeners = [];
    assert.deepEqual(
      answers.map(({ certificate }) => certificate),
      ['pod', 'default'],
    );
  });
});

suite('authentication', () => {
  check(
    'basic authentication knows the hashes of htpasswd, and keeps the password from the backend',
    ingress('a.test/ blue', { ...BASIC, 'auth-realm': 'Staff' }),
    ['a.test/', { status: 401, 'www-authenticate': 'Basic realm="Staff"' }],
    ['a.test/', { body: 'blue', 'got-authorization': undefined }, as('ann:secret')],
    ...['sha256:secret', 'sha512:secret', `long:${LONG}`, `rounds:${LONG}`].map(
      (each): Row => ['a.test/', 200, as(each)],
    ),
    ...['ann:second', 'sha256:wrong', 'sha512:', 'des:password'].map(
      (each): Row => ['a.test/', 401, as(each)],
    ),
  );
  check(
    'a Secret that is missing, has no passwords or is in another namespace closes the paths',
    [
      ...['absent', 'map', 'other/users'].map((name, index) =>
        ingress(`a.test/${index} blue`, { ...BASIC, 'auth-secret': name }),
      ),
      ingress('b.test/ blue', { ...BASIC, 'auth-secret': 'map', 'auth-secret-type': 'auth-map' }),
    ],
    ['a.test/0', 503],
    ['a.test/1', 503],
    ['a.test/2', 503],
    ['b.test/', 200, as('ann:secret')],
  );
  check(
    'the deny list comes before the allow list',
    [
      ingress('a.test/ blue', { 'allowlist-source-range': '127.0.0.0/8' }),
      ingress('b.test/ blue', { 'whitelist-source-range': '10.0.0.0/8' }),
      ingress('c.test/ blue', {
        'allowlist-source-range': '127.0.0.0/8',
        'denylist-source-range': '127.0.0.1',
      }),
    ],
    ['a.test/', 200],
    ['b.test/', 403, { 'x-forwarded-for': '10.0.0.1' }],
    ['c.test/', 403],
  );
  check(
    'requests beyond the burst get 503',
    ingress('r.test/ blue', { 'limit-rpm': '1', 'limit-burst-multiplier': '1' }),
    ['r.test/', 200],
    ['r.test/', 200],
    ['r.test/', 503],
  );

  const asking = (url: string, more = {}) => ({
    'auth-url': url,
    'auth-response-headers': 'X-User, X-Asked, X-Group',
    ...more,
  });
  const LOGIN = 'http://login.n.svc.cluster.local/check';
  const UPGRADE = { connection: 'upgrade', upgrade: 'echo' };
  check(
    'auth-url decides on each request, and the backend gets the named headers',
    [
      ingress('a.test/ blue', asking(LOGIN)),
      ingress('b.test/ blue', asking('http://none.n.svc.cluster.local')),
    ],
    [
      'POST a.test/x?y',
      {
        'got-x-user': 'ann',
        'got-x-asked': '/check POST http://a.test/x?y',
        'got-x-group': undefined,
        'got-content-length': '5',
        cookie: 'fresh=1',
      },
      { cookie: 'as=ann', 'x-user': 'root', 'x-group': 'root', 'content-length': '5' },
    ],
    ['a.test/', { status: 401, 'www-authenticate': 'Bearer', cookie: undefined }],
    ['a.test/', 403, { cookie: 'as=403' }],
    ['a.test/', 500, { cookie: 'as=302' }],
    ['b.test/', 500, { cookie: 'as=ann' }],
    ['a.test/', 401, UPGRADE],
    ['a.test/', { 'got-x-user': 'ann' }, { ...UPGRADE, cookie: 'as=ann', 'x-user': 'root' }],
  );
  check(
    'auth-signin redirects a client that is not signed in, and says where it wanted to go',
    [
      ingress('a.test/ blue', asking(LOGIN, { 'auth-signin': 'https://b.test/start' })),
      ingress(
        'b.test/ blue',
        asking(LOGIN, { 'auth-signin': 'https://$host/start?rd=$escaped_request_uri' }),
      ),
    ],
    [
      'a.test/x?y=1',
      { ...moved(302, 'https://b.test/start?rd=http://a.test%2Fx%3Fy%3D1'), cookie: 'fresh=1' },
    ],
    ['b.test/x', moved(302, 'https://b.test/start?rd=%2Fx')],
    ['a.test/', 403, { cookie: 'as=403' }],
  );
  check(
    'auth-url can name a path that an Ingress serves, as with oauth2-proxy',
    [
      ingress(['a.test/ blue', 'b.test/ blue', '/ blue'], asking('https://$host/oauth2/auth')),
      ingress(['a.test/oauth2 login', 'open.test/ green']),
    ],
    ['a.test/', { 'got-x-asked': /^\/oauth2\/auth GET/ }, { cookie: 'as=ann' }],
    ['a.test/', 401],
    ['b.test/', 500, { cookie: 'as=ann' }],
    ['127.0.0.1/', 500],
    ['c.test/', 500, { host: 'open.test/x?' }],
  );
  check(
    'a rule without a host never answers in place of the server in auth-url',
    [
      ingress('a.test/ blue', asking('$scheme://login.n.svc.cluster.local/check')),
      ingress('b.test/ blue', asking('http://login.n.svc.cluster.local$is_args$args')),
      ingress('c.test/ blue', asking('http://login.$host/check')),
      ingress('/ green'),
    ],
    ['a.test/', 401],
    ['a.test/', { 'got-x-user': 'ann' }, { cookie: 'as=ann' }],
    ['b.test/?x', 401],
    ['c.test/', 500],
  );
  check(
    'an auth-url with $host may lead to a rule without a host',
    [ingress('/ blue', asking('http://$host/oauth2/auth')), ingress('/oauth2 login')],
    ['127.0.0.1/', 401],
    ['127.0.0.1/', { 'got-x-user': 'ann' }, { cookie: 'as=ann' }],
  );
});

suite('headers and bodies', () => {
  const from = (origin: string) => ({ origin });
  const allows = (origin: string | undefined) => ({ 'access-control-allow-origin': origin });
  check(
    'CORS and custom headers are set on all responses',
    [
      ingress(['a.test/ blue', 'a.test/down absent'], {
        'enable-cors': 'true',
        'custom-headers': 'n/headers',
      }),
      ingress('b.test/ blue', { 'enable-cors': 'true', ...BASIC }),
      ingress('c.test/ absent', { 'enable-cors': 'true' }, OWN),
      ingress('d.test/ blue', { 'custom-headers': 'n/absent' }),
    ],
    [
      'a.test/',
      {
        ...allows('*'),
        'access-control-allow-credentials': 'true',
        'access-control-max-age': '1728000',
        'x-team': 'shop',
      },
    ],
    ['a.test/down', { status: 503, ...allows('*'), 'x-team': 'shop' }, from('https://x.test')],
    ['b.test/', { status: 401, ...allows('*') }],
    ['OPTIONS b.test/', { status: 204, 'access-control-allow-methods': /PATCH/ }],
    ['c.test/', { status: 503, ...allows('https://x.test') }, from('https://x.test')],
    ['d.test/', 503],
  );
  check(
    'an origin must match in its port, and a wildcard stands for one label',
    ingress('a.test/ blue', {
      'enable-cors': 'true',
      'cors-allow-origin': 'https://x.test:8443, https://*.y.test,',
      'cors-allow-credentials': 'false',
      'cors-expose-headers': 'X-A',
    }),
    [
      'a.test/',
      {
        ...allows('https://X.test:8443'),
        'access-control-allow-credentials': undefined,
        'access-control-expose-headers': 'X-A',
      },
      from('https://X.test:8443'),
    ],
    ['a.test/', allows('https://a.y.test'), from('https://a.y.test')],
    ...['https://x.test', 'https://y.test', 'https://b.a.y.test', 'https://a.y.test:1'].map(
      (origin): Row => ['OPTIONS a.test/', { body: 'blue', ...allows(undefined) }, from(origin)],
    ),
  );
  check(
    'the backend does not get names with underscores, or the addresses that the client claims',
    ingress('a.test/ blue'),
    [
      'a.test/',
      {
        'got-api_key': undefined,
        'got-proxy': undefined,
        'got-x-forwarded-for': '127.0.0.1',
        'got-x-original-forwarded-for': '192.0.2.1',
      },
      { api_key: 'k', proxy: 'p', 'x-forwarded-for': '192.0.2.1' },
    ],
  );
  check(
    'the size of the body is checked before the password',
    ingress('a.test/ blue', { 'proxy-body-size': '1k', ...BASIC }),
    ['POST a.test/', 413, { 'content-length': '1025' }],
    ['POST a.test/', 200, { 'content-length': '1024', ...as('ann:secret') }],
  );
});

suite('backends', () => {
  check(
    'a request over HTTP/1.1 is converted for a gRPC backend, with its body and trailers',
    ingress(['a.test/ grpc', 'b.test/ blue'], { 'backend-protocol': 'GRPC', 'proxy-read-timeout': '1' }),
    ['POST a.test/', { body: '\0\0\0', 'got-authority': 'a.test' }, { 'content-length': '3' }],
    ['a.test/', { status: 200, 'grpc-status': '0' }],
    ['a.test/silent', 502],
    ['b.test/', 502],
  );
  test('only an idempotent request is repeated on another pod', async () => {
    site.serve([ingress('a.test/ flaky')]);
    const twice = async (line: string) => [
      (await site.ask(line))['status'],
      (await site.ask(line))['status'],
    ];
    assert.deepEqual(await twice('a.test/'), [200, 200]);
    assert.deepEqual(new Set(await twice('POST a.test/')), new Set([200, 502]));
  });
  check(
    'upstream-vhost may have variables',
    ingress('a.test/ blue', { 'upstream-vhost': '$service_name.$namespace.$host:$service_port' }),
    ['a.test/', { 'got-host': 'blue.n.a.test:80' }],
  );
});

suite('invalid values', () => {
  const rejected: Record<string, string>[] = [
    { 'permanent-redirect': 'https://b.test$request_uri' },
    { 'permanent-redirect': 'https://b.test', 'permanent-redirect-code': 'x' },
    { ...BASIC, 'auth-realm': 'Staff, only' },
    { ...BASIC, 'auth-type': 'Basic' },
    { 'default-backend': 'n/blue' },
    { 'custom-headers': 'headers' },
    { 'custom-headers': 'n/bad' },
    { 'limit-rps': '1.5' },
    { 'backend-protocol': 'AUTO_HTTP' },
    { 'upstream-vhost': '$remote_user' },
  ];
  check(
    'an Ingress that ingress-nginx rejects, or that kubelab cannot imitate, answers 503 on all of its paths',
    [
      ...rejected.map((annotations, index) => ingress(`${index}.test/ blue`, annotations)),
      ingress(['a.test/ blue', 'a.test/v(.*) blue'], { 'use-regex': 'true', 'app-root': '/ui' }),
      ingress(['b.test/ blue', 'b.test/etc/nginx blue']),
      ingress('c.test/v(.*) blue', { 'use-regex': 'true' }, OWN),
    ],
    ...rejected.map((_, index): Row => [`${index}.test/`, 503]),
    ['a.test/', 503],
    ['b.test/', 503],
    ['c.test/v1', 'blue'],
  );
  check(
    'the class kubelab answers 502 if a custom header cannot be sent',
    ingress('a.test/ blue', { 'custom-headers': 'n/lines' }, OWN),
    ['a.test/', 502],
  );
  check(
    'a value that ingress-nginx ignores has no effect',
    [
      ingress('a.test/app blue', {
        'rewrite-target': '/x?y',
        'backend-protocol': 'H2',
        'temporal-redirect': '/y',
      }),
      ingress('b.test/ blue', {
        'enable-cors': 'true',
        'cors-allow-headers': '*',
        'cors-allow-origin': '$http_origin',
      }),
    ],
    ['a.test/app/z', sent('/app/z')],
    ['a.test/apple', 404],
    ['b.test/', { 'access-control-allow-origin': '*', 'access-control-allow-headers': /^DNT,/ }],
  );
  check(
    'a canary with an invalid pattern gets no requests',
    [
      ingress('a.test/ blue'),
      ingress('a.test/ green', {
        canary: 'true',
        'canary-by-header': 'X-New',
        'canary-by-header-pattern': '(*',
        'canary-by-cookie': 'new',
      }),
    ],
    ['a.test/', 'blue', { 'x-new': 'a', cookie: 'new=always' }],
  );
});

suite('canaries and sticky sessions', () => {
  const canary = (rule: string, more: Record<string, string>) => ingress(rule, { canary: 'true', ...more });
  check(
    'a header comes before a cookie, and a cookie before the weight',
    [
      canary('a.test/ green', {
        'canary-by-header': 'X-New',
        'canary-by-cookie': 'new',
        'canary-weight': '100',
      }),
      ingress('a.test/ blue'),
    ],
    ['a.test/', 'green', { 'x-new': 'other' }],
    ['a.test/', 'blue', { cookie: 'new=never' }],
    ['a.test/', 'green', { 'x-new': 'always', cookie: 'new=never' }],
    ['a.test/', 'blue', { 'x-new': 'never' }],
  );
  check(
    'a canary needs a main path of the same type, with endpoints',
    [
      ingress(['a.test/x blue', 'c.test/ none']),
      ...['a.test/x green Exact', 'b.test/ green', 'c.test/ green'].map((rule) =>
        canary(rule, { 'canary-weight': '100' }),
      ),
    ],
    ['a.test/x', 'blue'],
    ['b.test/', 404],
    ['c.test/', 503],
  );
  check(
    'a canary applies wherever the main Service is the backend',
    [
      ingress(['b.test/ blue', 'a.test/ blue', 'a.test/x pair']),
      canary('a.test/ green', { 'canary-weight': '100' }),
    ],
    ['a.test/', 'green'],
    ['b.test/', 'green'],
    ['a.test/x', 'pair'],
  );
  check(
    'the affinity cookie is for the path of the rule, and has the given attributes',
    [
      ingress('a.test/app pair', { affinity: 'cookie' }),
      ingress('b.test/app pair', {
        affinity: 'cookie',
        'session-cookie-name': 'route',
        'session-cookie-path': '/',
        'session-cookie-max-age': '60',
        'session-cookie-expires': '60',
        'session-cookie-samesite': 'Lax',
      }),
    ],
    ['a.test/app', { cookie: /^INGRESSCOOKIE=[\w|]+; Path=\/app; HttpOnly$/ }],
    ['https://a.test/app', { cookie: /; Secure; / }],
    ['b.test/app', { cookie: /^route=[\w|]+; Expires=.* GMT; Max-Age=60; Path=\/; SameSite=Lax; HttpOnly$/ }],
  );

  /** Returns the pods that each of several clients with a cookie jar has reached, in order. */
  async function visits(more = {}, spec = {}): Promise<string[]> {
    const main = ingress('a.test/ pair', { affinity: 'cookie' }, spec);
    site.serve([main, ingress('a.test/ green', { canary: 'true', 'canary-weight': '50', ...more }, spec)]);
    const clients = new Set<string>();
    for (let client = 0; client < 12; client++) {
      const pods: unknown[] = [];
      let cookie = '';
      for (let count = 0; count < 5; count++) {
        const answer = await site.ask('a.test/', { cookie });
        cookie = (answer['cookie'] as string | undefined)?.split(';')[0] ?? cookie;
        if (pods.at(-1) !== answer['got-pod']) pods.push(answer['got-pod']);
      }
      clients.add(pods.join(' '));
    }
    return [...clients].toSorted();
  }

  test('a client stays with the Service and pod of its first request', async () => {
    for (const spec of [{}, OWN]) assert.deepEqual(await visits({}, spec), ['green', 'pair-1', 'pair-2']);
  });

  test('with the legacy behaviour, only the main Service keeps its clients', async () => {
    const clients = await visits({ 'affinity-canary-behavior': 'legacy' });
    assert.ok(clients.some((pods) => pods.startsWith('green pair')));
    assert.ok(clients.every((pods) => /^(green ?)?(pair-\d)?$/.test(pods)));
  });
});

test('a setting that does not work as in ingress-nginx gets a notice', () => {
  const notices = (annotations: Record<string, string>, rule = 'a.test/ blue') => {
    const one = ingress(rule, annotations);
    return [...noticesOf(one), ...referenceNotices(one, site.sources)]
      .map(({ message }) => message)
      .join('\n');
  };

  for (const [annotations, wanted] of [
    [BASIC, /^User "des" in Secret n\/users cannot log in[^\n]*$/],
    [{ ...BASIC, 'auth-secret': 'absent' }, /needs the Secret n\/absent/],
    [{ 'custom-headers': 'n/absent' }, /ConfigMap n\/absent/],
    [{ 'backend-protocol': 'FCGI' }, /does not support the value of .*backend-protocol.*503/],
    [{ 'proxy-body-size': '8Mi' }, /unsupported value "8Mi"/],
    [{ 'canary-weight': '20%' }, /unsupported value/],
    [{ 'auth-url': 'http://login/$remote_user' }, /unsupported value.*503/],
    [{ 'auth-url': 'http://login/', 'auth-method': 'POST' }, /auth-method is not supported.*503/],
    [
      { 'permanent-redirect': 'https://b.test$request_uri' },
      /rejects the value of .*permanent-redirect.*503/,
    ],
    [{ 'cors-allow-headers': '*' }, /cors-allow-headers has no effect/],
    [{ 'custom-headers': 'n/bad' }, /rejects a header/],
    [
      {
        'auth-url': 'https://$host/a',
        'auth-signin': 'https://$host/b',
        'app-root': '/ui',
        'ssl-passthrough': 'true',
      },
      /^$/,
    ],
  ] as const)
    assert.match(notices(annotations), wanted);
  assert.match(notices({ 'use-regex': 'true' }, 'a.test/(.*) blue'), /rejects the path/);
});
