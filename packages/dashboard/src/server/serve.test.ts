import assert from 'node:assert/strict';
import { createServer, type IncomingMessage, request, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { once } from 'node:events';
import { after, before, suite, test } from 'node:test';
import { realClock, silentLogger } from '@kubelab/component-base';
import { KEY_VALID_MS, makeKey, visitSecret } from '@kubelab/ui-common/access-key';
import { CHANNEL_PROTOCOL, SESSION_NAME } from '@kubelab/ui-common/channel';
import { TUTOR_KEY_HEADER, TUTOR_PATH } from '@kubelab/ui-common/lesson';
import { WebSocket } from 'ws';
import { VISIT_VALID_MS } from '../core/visitor.ts';
import type { Api, ApiRequest } from './api.ts';
import type { Control } from './control.ts';
import type { PageBuild } from './page-build.ts';
import { createDashboardServer } from './serve.ts';
import { Site } from './site.ts';
import { UsedKeys } from './used-keys.ts';

const secret = visitSecret('a private key');

/**
 * A fake API server that answers every request with HTML that contains a script. The dashboard must not let a
 * browser run that script.
 */
const upstream = createServer((_, response) =>
  response
    .writeHead(200, { 'content-type': 'text/html', 'set-cookie': 'theirs=1' })
    .end('<script>alert(1)</script>'),
);
const answerOf = (statusCode: number, body: object) =>
  Object.assign(Readable.from([Buffer.from(JSON.stringify(body))]), {
    statusCode,
    headers: {},
  }) as IncomingMessage;

/** The verbs and resources that each token may use. */
const RIGHTS: Readonly<Record<string, readonly string[]>> = {
  admin: ['* *', 'list *', 'list pods'],
  auditor: ['list *', 'list pods'],
  viewer: ['list pods'],
  nobody: [],
};

function reviewOf({ token = '', body = new Uint8Array() }: ApiRequest): IncomingMessage {
  const { spec } = JSON.parse(Buffer.from(body).toString()) as {
    spec: { resourceAttributes: Record<string, string> };
  };
  const allowed = RIGHTS[token]?.includes(
    `${spec.resourceAttributes['verb']} ${spec.resourceAttributes['resource']}`,
  );
  return allowed === undefined
    ? answerOf(401, { status: 'Failure' })
    : answerOf(201, { status: { allowed } });
}

const storeLog = { term: 2, entries: ['/registry/secrets/default/payroll'] };
const control = { send: () => Promise.resolve(answerOf(200, storeLog)) } as unknown as Control;
const asked: ApiRequest[] = [];
const api = {
  send(question: ApiRequest) {
    asked.push(question);
    if (question.path.endsWith('/selfsubjectaccessreviews')) return Promise.resolve(reviewOf(question));
    if (question.path.endsWith('/selfsubjectreviews')) {
      const userInfo = { username: 'system:serviceaccount:shop:viewer' };
      return Promise.resolve(
        answerOf(question.token === 'not-a-token' ? 401 : 201, { status: { userInfo } }),
      );
    }
    return new Promise<IncomingMessage>((resolve) => {
      request({ port: portOf(upstream) }, resolve).end();
    });
  },
} as unknown as Api;

const site = new Site({ state: () => Promise.resolve('building') } as unknown as PageBuild, () => 'nonce');
const server = createDashboardServer({
  lab: 'lab',
  launcher: './kubelab',
  secret,
  usedKeys: await UsedKeys.open(undefined, realClock, silentLogger),
  api,
  control,
  site,
  clock: realClock,
  log: silentLogger,
  randomBytes: (count) => new Uint8Array(count),
});

function portOf(of: Server): number {
  return (of.address() as AddressInfo).port;
}

function listen(of: Server): Promise<void> {
  return new Promise((resolve) => {
    of.listen(0, '127.0.0.1', resolve);
  });
}

suite('the dashboard server', () => {
  let base = '';
  before(async () => {
    await Promise.all([listen(upstream), listen(server)]);
    base = `http://127.0.0.1:${portOf(server)}`;
  });
  after(() => {
    for (const each of [upstream, server]) {
      each.closeAllConnections();
      each.close();
    }
  });

  type Signed = Readonly<Record<typeof SESSION_NAME, string>>;
  const sessionIn = (response: Response): Signed => ({
    [SESSION_NAME]: response.headers.get(SESSION_NAME) ?? '',
  });
  const offering = (signed: Signed) => [CHANNEL_PROTOCOL, signed[SESSION_NAME]];

  async function enter(key = makeKey(secret, realClock.now())): Promise<Signed> {
    const response = await fetch(`${base}/?key=${key}`);
    assert.equal(response.status, 200);
    assert.equal(response.headers.get('set-cookie'), null);
    return sessionIn(response);
  }

  test('DASH-1 a key that has been used gives no session, and does not admit a tutor', async () => {
    const key = makeKey(secret, realClock.now());
    await fetch(`${base}/?key=${key}`, { method: 'HEAD' });
    await enter(key);

    const again = await fetch(`${base}/?key=${key}`);
    assert.deepEqual([again.status, again.headers.get(SESSION_NAME)], [403, null]);
    assert.match(await again.text(), /works only once.*kubelab open/);
    const tutor = new WebSocket(`${base}${TUTOR_PATH}`, { headers: { [TUTOR_KEY_HEADER]: key } });
    await assert.rejects(once(tutor, 'open'), /401/);
  });

  test('DASH-1 without a valid session, /k8s, /control, /session and /demo return 401', async () => {
    for (const path of ['/k8s/api/v1/pods', '/control/v1/lab', '/session', '/demo']) {
      const response = await fetch(`${base}${path}`, { headers: { [SESSION_NAME]: 'abc' } });
      assert.equal(response.status, 401, path);
    }
    assert.equal((await fetch(`${base}/?key=abc.def`)).status, 403);
    assert.equal(asked.length, 0);
  });

  test('the page for an expired key says how to get a new one', async () => {
    const response = await fetch(`${base}/?key=${makeKey(secret, realClock.now() - 2 * KEY_VALID_MS)}`);
    assert.match(await response.text(), /has expired.*kubelab open/);
  });

  test("DASH-3 API responses are sandboxed, and the browser's cookies are not forwarded to the API", async () => {
    const signed = await enter();
    const response = await fetch(`${base}/k8s/api/v1/pods?limit=1`, {
      headers: { ...signed, cookie: 'a=b' },
    });
    assert.equal(await response.text(), '<script>alert(1)</script>');
    assert.equal(response.headers.get('content-security-policy'), "default-src 'none'; sandbox");
    assert.equal(response.headers.get('x-content-type-options'), 'nosniff');
    assert.equal(response.headers.get('set-cookie'), null);
    assert.equal(asked.at(-1)?.path, '/api/v1/pods?limit=1');
    assert.deepEqual(
      Object.keys(asked.at(-1)?.headers ?? {}).filter((name) => /cookie|session/.test(name)),
      [],
    );
  });

  test('a pasted token is used for later requests, and an empty token switches back to the administrator', async () => {
    const signed = await enter();
    const give = (token: string) =>
      fetch(`${base}/session`, { method: 'POST', headers: signed, body: JSON.stringify({ token }) });
    const own = sessionIn(await give(' abc\n'));
    await fetch(`${base}/k8s/api`, { headers: own });
    assert.equal(asked.at(-1)?.token, 'abc');
    const back = sessionIn(await give(''));
    await fetch(`${base}/k8s/api`, { headers: back });
    assert.equal(asked.at(-1)?.token, undefined);
  });

  test('signing in names the user and their namespace, and fails for a token that does not work', async () => {
    const headers = await enter();
    const give = (token: string) =>
      fetch(`${base}/session`, { method: 'POST', headers, body: JSON.stringify({ token }) });

    const long = sessionIn(await give('x'.repeat(10_000)));
    assert.partialDeepStrictEqual(await (await fetch(`${base}/session`, { headers: long })).json(), {
      user: 'system:serviceaccount:shop:viewer',
      namespace: 'shop',
    });
    for (const token of ['not-a-token', 'two\nlines', 'x'.repeat(40_000)]) {
      const response = await give(token);
      assert.deepEqual([response.status, response.headers.get(SESSION_NAME)], [400, null]);
    }
  });

  test('DASH-4 components and etcd keys are shown only if the token has permission to list them', async () => {
    const cases = [
      ['nonsense', [401, 401, 401, 401], undefined],
      ['nobody', [403, 403, 403, 403], undefined],
      ['viewer', [200, 200, 403, 403], []],
      ['auditor', [200, 200, 403, 403], storeLog.entries],
      ['admin', [200, 200, 200, 200], storeLog.entries],
      ['', [200, 200, 200, 200], storeLog.entries],
    ] as const;
    for (const [token, codes, entries] of cases) {
      const body = JSON.stringify({ token });
      const login = await fetch(`${base}/session`, {
        method: 'POST',
        headers: await enter(),
        body,
      });
      const headers = sessionIn(login);
      const ask = (path: string, method = 'GET') => fetch(`${base}/control/v1/${path}`, { method, headers });
      const log = await ask('members/etcd-1/log');
      const answers = [
        await ask('lab'),
        log,
        await ask('members/etcd-1/log/'),
        await ask('members/etcd-1/kill', 'POST'),
      ];
      for (const path of ['saves/one', 'back/7'])
        assert.equal((await ask(path, 'POST')).status, codes[3], `${token} ${path}`);
      assert.deepEqual(
        answers.map(({ status }) => status),
        codes,
        token,
      );
      if (log.status === 401) assert.match(await log.text(), /"reason":"Unauthorized"/);
      if (entries !== undefined) assert.deepEqual(await log.json(), { term: 2, entries }, token);
    }
  });

  test('a request or WebSocket from another site is rejected, even with a session', async () => {
    const signed = await enter();
    const origin = 'http://other.example';
    assert.equal((await fetch(`${base}/k8s/api`, { headers: { ...signed, origin } })).status, 403);
    for (const [protocols, headers, code] of [
      [offering(signed), { origin }, /403/],
      [offering(signed), {}, /403/],
      [[], { origin: base }, /401/],
    ] as const)
      await assert.rejects(once(new WebSocket(`${base}/channel`, [...protocols], { headers }), 'open'), code);
  });

  test('DASH-1 an open WebSocket takes no requests after its session has expired', async (t) => {
    const socket = new WebSocket(`${base}/channel`, offering(await enter()), { origin: base });
    await once(socket, 'open');
    const askedCount = asked.length;

    t.mock.method(realClock, 'now', () => Date.now() + VISIT_VALID_MS);
    socket.send(JSON.stringify({ id: 1, op: 'read', path: '/k8s/api/v1/secrets' }));

    const [, reason] = (await once(socket, 'close')) as [number, Buffer];
    assert.equal(String(reason), 'the session has expired');
    assert.equal(asked.length, askedCount);
  });

  test("DASH-5 only the administrator can open a lesson's terminal, and the tutor's WebSocket requires a login key", async (t) => {
    const connect = async (path: string, headers: Record<string, string>, protocols: string[] = []) => {
      const socket = new WebSocket(`${base}${path}`, protocols, { headers });
      t.after(() => socket.terminate());
      await once(socket, 'open');
      return socket;
    };
    const openTerminal = async (session: Signed) => {
      const page = await connect('/channel', { origin: base }, offering(session));
      page.send(JSON.stringify({ id: 7, op: 'exec', path: '/lesson/terminal' }));
      return String(await once(page, 'message').then(([data]) => data as Buffer));
    };
    const signed = await enter();
    await assert.rejects(connect(TUTOR_PATH, { origin: base }, offering(signed)), /401/);
    assert.match(await openTerminal(signed), /^7 end No lesson/);

    const tutor = await connect(TUTOR_PATH, { [TUTOR_KEY_HEADER]: makeKey(secret, Date.now()) });
    tutor.on('message', (data: Buffer) =>
      tutor.send(JSON.stringify({ ...JSON.parse(String(data)), kind: 'data', text: '$' })),
    );
    assert.equal(await openTerminal(signed), '7 data $');
    const login = await fetch(`${base}/session`, {
      method: 'POST',
      headers: signed,
      body: '{"token":"admin"}',
    });
    assert.match(await openTerminal(sessionIn(login)), /^7 end Only the administrator/);
  });

  test('GET / returns 503 with a "Building the dashboard" page while the UI is being built', async () => {
    const response = await fetch(base);
    assert.equal(response.status, 503);
    assert.match(await response.text(), /Building the dashboard/);
  });
});
