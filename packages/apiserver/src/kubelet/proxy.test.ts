import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createServer, request as httpsRequest, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { MEMBERS_SCHEDULER } from '@kubelab/api';
import { realClock, silentLogger } from '@kubelab/component-base';
import { createAuthority, issueCertificate, type KeyPair } from '@kubelab/pki';
import { WebSocket } from 'ws';
import { wholeBody } from '../core/large-body.ts';
import { RestListener } from '../http/listener.ts';
import { upgradeHandler } from '../http/upgrade.ts';
import { fileWith } from '../testing/files.ts';
import { Harness, pod } from '../testing/harness.ts';

let ca: KeyPair;
let admin: KeyPair;
let kubelet: Server;
let listener: RestListener;
let port: number;
let api: Harness;
/** The requests that the kubelet received: method, path, headers and client. */
const seen: { path: string; headers: IncomingMessage['headers']; peer: string }[] = [];
/** Bytes that reached the kubelet although no upgrade was granted. */
let strayBytes = '';

before(async () => {
  ca = await createAuthority('ca', Date.now());
  const pair = (
    commonName: string,
    usages: ('server' | 'client')[],
    dnsNames: string[] = [],
    organizations: string[] = [],
  ) =>
    issueCertificate(
      ca,
      { commonName, organizations, usages, dnsNames, ipAddresses: dnsNames.length > 0 ? [] : ['127.0.0.1'] },
      Date.now(),
    );
  admin = await pair('admin', ['client'], ['admin'], ['system:masters']);
  // The kubelet's certificate contains the node's name but no IP address.
  kubelet = fakeKubelet(await pair('system:node:node-1', ['server'], ['node-1']));
  await new Promise<void>((resolve) => kubelet.listen(0, '127.0.0.1', resolve));
  const identity = await pair('kube-apiserver-kubelet-client', ['client'], ['x'], ['kubeadm:cluster-admins']);
  api = await Harness.start({
    flags: {
      'kubelet-certificate-authority': fileWith(ca.cert),
      'kubelet-client-certificate': fileWith(identity.cert),
      'kubelet-client-key': fileWith(identity.key),
    },
  });
  const tls = { ...(await pair('apiserver', ['server'])), clientCa: ca.cert };
  listener = new RestListener({
    pipeline: api.server.pipeline,
    clock: realClock,
    log: silentLogger,
    tls,
    upgrade: upgradeHandler(api.server),
  });
  port = await listener.listen('127.0.0.1', 0);
  await api.namespace('ns');
  for (const name of ['node-1', 'node-2']) await node(name);
  await api.make('/api/v1/namespaces/ns/pods', pod('web', { nodeName: 'node-1' }));
  await api.make(
    '/api/v1/namespaces/ns/pods',
    pod('two', { nodeName: 'node-1', containers: ['a', 'b'].map((name) => ({ name, image: 'i' })) }),
  );
  await api.make('/api/v1/namespaces/ns/pods', pod('impostor', { nodeName: 'node-2' }));
  await api.make('/api/v1/namespaces/ns/pods', pod('pending'));
});
after(async () => {
  await listener.close();
  kubelet.closeAllConnections();
  await new Promise((resolve) => kubelet.close(resolve));
  await api.stop();
});

async function node(name: string): Promise<void> {
  const made = await api.make('/api/v1/nodes', { metadata: { name } });
  const { port: kubeletPort } = kubelet.address() as AddressInfo;
  const status = {
    addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
    daemonEndpoints: { kubeletEndpoint: { Port: kubeletPort } },
  };
  assert.equal((await api.ask(`PUT /api/v1/nodes/${name}/status`, { body: { ...made, status } })).code, 200);
}

function fakeKubelet(pair: KeyPair): Server {
  const server = createServer({ ...pair, ca: ca.cert, requestCert: true, rejectUnauthorized: true });
  const note = (request: IncomingMessage) => {
    const peer = (request.socket as TLSSocket).getPeerCertificate().subject.CN;
    seen.push({ path: request.url ?? '', headers: request.headers, peer: String(peer) });
  };
  server.on('request', (request, response) => {
    note(request);
    if (request.url?.includes('previous=true') === true) {
      response.statusCode = 400;
      response.end('previous terminated container "c" in pod "web" not found');
      return;
    }
    response.end('a line of the log\n');
  });
  server.on('upgrade', (request, socket) => {
    note(request);
    if (request.url?.includes('command=refuse') === true) {
      socket.on('data', (bytes: Buffer) => (strayBytes += bytes.toString()));
      socket.write('HTTP/1.1 403 Forbidden\r\nContent-Length: 7\r\n\r\nno exec');
      return;
    }
    socket.write(
      'HTTP/1.1 101 Switching Protocols\r\nUpgrade: SPDY/3.1\r\nConnection: Upgrade\r\nX-Stream-Protocol-Version: v4.channel.k8s.io\r\n\r\n',
    );
    socket.on('data', (bytes: Buffer) => socket.write(`echo ${bytes.toString()}`));
  });
  return server;
}

interface Upgrade {
  readonly code: number;
  readonly headers: IncomingMessage['headers'];
  readonly text: string;
}

/** Requests an upgrade through the API server's real port, and then sends some data. */
function upgrade(path: string, say = 'hello', headers: Record<string, string> = {}): Promise<Upgrade> {
  return new Promise((resolve, reject) => {
    const request = httpsRequest({
      host: '127.0.0.1',
      port,
      path,
      method: 'POST',
      agent: false,
      ca: ca.cert,
      cert: admin.cert,
      key: admin.key,
      headers: {
        connection: 'Upgrade',
        upgrade: 'SPDY/3.1',
        'x-stream-protocol-version': 'v4.channel.k8s.io',
        ...headers,
      },
    });
    request.once('upgrade', (response, socket) => {
      socket.once('data', (bytes: Buffer) => {
        socket.destroy();
        resolve({ code: 101, headers: response.headers, text: bytes.toString() });
      });
      socket.write(say);
    });
    request.once('response', (response) => {
      let text = '';
      response.on('data', (bytes: Buffer) => (text += bytes.toString()));
      response.once('end', () =>
        resolve({ code: response.statusCode ?? 0, headers: response.headers, text }),
      );
    });
    request.once('error', reject);
    request.end();
  });
}

async function log(path: string): Promise<{ code: number; text: string }> {
  const response = await api.raw(`GET /api/v1/namespaces/ns/pods/${path}`);
  if (response.kind === 'body')
    return { code: response.code, text: Buffer.from(wholeBody(response.body)).toString() };
  if (response.kind !== 'stream') throw new Error('no stream');
  let text = '';
  for await (const chunk of response.body) text += Buffer.from(chunk).toString();
  return { code: response.code, text };
}

test("logs are fetched from the kubelet with the API server's identity and only the known options", async () => {
  assert.deepEqual(await log('web/log?tailLines=5&follow=false&insecureSkipTLSVerifyBackend=true&x=y'), {
    code: 200,
    text: 'a line of the log\n',
  });
  const last = seen.at(-1);
  assert.equal(last?.path, '/containerLogs/ns/web/c?follow=false&tailLines=5');
  assert.equal(last?.peer, 'kube-apiserver-kubelet-client');
});

test('requests to a kubelet share a connection, and get a new one if it was closed', async () => {
  const proxied = async () => {
    const response = await api.raw('GET /api/v1/nodes/node-1/proxy/healthz');
    assert.ok(response.kind === 'stream');
    for await (const chunk of response.body) assert.ok(chunk.length > 0);
  };
  await log('web/log');
  let count = 0;
  kubelet.on('secureConnection', () => count++);
  for (const send of [proxied, () => log('web/log'), proxied]) await send();
  assert.equal(count, 0);
  kubelet.closeAllConnections();
  assert.equal((await log('web/log')).code, 200);
  assert.equal(count, 1);
  // node-2 has the same address, but the connection was verified for node-1.
  assert.equal((await log('impostor/log')).code, 500);
});

test('logs can be read over WebSocket, as binary or base64 messages', async () => {
  const url = `wss://127.0.0.1:${port}/api/v1/namespaces/ns/pods/web/log?container=c`;
  const read = async (protocol: string): Promise<string> => {
    const client = new WebSocket(url, [protocol], { ca: ca.cert, ...admin });
    const parts: string[] = [];
    client.on('message', (data: Buffer) => parts.push(data.toString()));
    assert.equal((await once(client, 'close'))[0], 1000);
    return parts.join('');
  };
  assert.equal(await read('binary.k8s.io'), 'a line of the log\n');
  assert.equal(Buffer.from(await read('base64.binary.k8s.io'), 'base64').toString(), 'a line of the log\n');
});

test("the kubelet's error message is passed to the client", async () => {
  const refused = await log('web/log?previous=true');
  assert.equal(refused.code, 400);
  assert.equal(JSON.parse(refused.text).message, 'previous terminated container "c" in pod "web" not found');
});

test('logs of a multi-container pod need a container name, and an unscheduled pod has an empty log', async () => {
  const unclear = await log('two/log');
  assert.equal(unclear.code, 400);
  assert.equal(
    JSON.parse(unclear.text).message,
    'a container name must be specified for pod two, choose one of: [a b]',
  );
  assert.equal(
    JSON.parse((await log('two/log?container=z')).text).message,
    'container z is not valid for pod two',
  );
  assert.deepEqual(await log('pending/log'), { code: 200, text: '' });
});

test("a kubelet's certificate is verified against its node name, not its address", async () => {
  const refused = await log('impostor/log');
  assert.equal(refused.code, 500);
  assert.match(refused.text, /Hostname\/IP does not match certificate's altnames|altnames/);
});

test('a client may ask for the logs of a kubelet whose certificate is invalid', async () => {
  assert.equal((await log('impostor/log?insecureSkipTLSVerifyBackend=true')).code, 200);
});

test("exec is proxied after the kubelet switches protocols, and the client's credentials are stripped", async () => {
  const done = await upgrade(
    '/api/v1/namespaces/ns/pods/web/exec?command=ls&command=-l&stdin=true&stdout=true&tty=true',
    'hello',
    {
      authorization: 'Bearer of-the-client',
      'impersonate-user': 'admin',
      'impersonate-group': 'system:masters',
    },
  );
  assert.equal(done.code, 101);
  assert.equal(done.headers['x-stream-protocol-version'], 'v4.channel.k8s.io');
  assert.equal(done.text, 'echo hello');
  const last = seen.at(-1);
  assert.equal(last?.path, '/exec/ns/web/c?input=1&output=1&tty=1&command=ls&command=-l');
  assert.deepEqual([last?.headers.authorization, last?.headers['impersonate-user']], [undefined, undefined]);
});

test('port-forward is routed to the pod, and attach to the container', async () => {
  assert.equal((await upgrade('/api/v1/namespaces/ns/pods/two/portforward?ports=80')).code, 101);
  assert.equal(seen.at(-1)?.path, '/portForward/ns/two?port=80');
  await upgrade('/api/v1/namespaces/ns/pods/two/portforward?podIP=10.244.0.2');
  assert.equal(seen.at(-1)?.path, '/portForward/ns/two?podIP=10.244.0.2');
  assert.equal((await upgrade('/api/v1/namespaces/ns/pods/two/attach?container=b&stdout=true')).code, 101);
  assert.equal(seen.at(-1)?.path, '/attach/ns/two/b?output=1');
});

test('no client data reaches the kubelet after a rejected upgrade', async () => {
  const refused = await upgrade(
    '/api/v1/namespaces/ns/pods/web/exec?command=refuse',
    'GET /pods HTTP/1.1\r\n\r\n',
  );
  assert.equal(refused.code, 403);
  assert.equal(refused.text, 'no exec');
  assert.equal(strayBytes, '');
});

const REFUSED: [string, string, number, RegExp][] = [
  ['without an upgrade', '', 400, /Upgrade request required/],
  ['into an unscheduled pod', 'pending/exec?command=ls', 400, /pod pending does not have a host assigned/],
  ['into a missing pod', 'none/exec?command=ls', 404, /pods ..none.. not found/],
];
for (const [title, path, code, message] of REFUSED) {
  test(`exec ${title} gets ${code}`, async () => {
    const answer =
      path === ''
        ? await api.ask('POST /api/v1/namespaces/ns/pods/web/exec?command=ls')
        : await upgrade(`/api/v1/namespaces/ns/pods/${path}`);
    assert.equal(answer.code, code);
    assert.match(answer.text, message);
  });
}

test("exec in a control plane component's pod, and a request for its node, say what to do instead", async () => {
  const labels = { tier: 'control-plane', component: 'kube-scheduler' };
  const metadata = { name: 'kube-scheduler-1', labels, annotations: { 'kubelab.dev/member': 'scheduler-1' } };
  const member = pod(metadata.name, { nodeName: 'control-plane', schedulerName: MEMBERS_SCHEDULER });
  await api.make('/api/v1/namespaces/ns/pods', { ...member, metadata });

  const exec = await upgrade('/api/v1/namespaces/ns/pods/kube-scheduler-1/exec?command=ls');
  assert.equal(exec.code, 400);
  assert.match(exec.text, /kubelab shell scheduler-1.*kubelab up --like kubeadm/);

  const node = await api.ask('GET /api/v1/nodes/control-plane');
  assert.equal(node.code, 404);
  assert.match(node.warnings.join(), /kubelab up --like kubeadm/);
  assert.deepEqual((await api.ask('GET /api/v1/nodes/other')).warnings, []);
});

test("port-forward to a control plane component's pod reports an error if the process has no address of its own", async () => {
  const pods = '/api/v1/namespaces/ns/pods';
  await api.make(pods, pod('member', { nodeName: 'control-plane', schedulerName: MEMBERS_SCHEDULER }));
  const url = `wss://127.0.0.1:${port}${pods}/member/portforward?ports=10259`;
  const client = new WebSocket(url, ['v4.channel.k8s.io'], { ca: ca.cert, ...admin });
  let text = '';
  client.on('message', (data: Buffer) => {
    text += data.toString();
    if (text.includes('member')) client.close();
  });
  await once(client, 'close');
  assert.match(text, /pod member represents a process without an address of its own/);
});

test("the proxy to a Service picks a pod from the Service's EndpointSlices", async () => {
  await api.make('/api/v1/namespaces/ns/services', {
    metadata: { name: 's' },
    spec: { ports: [{ port: 80 }] },
  });
  const ask = async () => (await api.ask('GET /api/v1/namespaces/ns/services/s:80/proxy/')).text;
  assert.match(await ask(), /no endpoints available/);
  await api.make('/apis/discovery.k8s.io/v1/namespaces/ns/endpointslices', {
    metadata: { name: 's', labels: { 'kubernetes.io/service-name': 's' } },
    addressType: 'IPv4',
    ports: [{ port: 80 }],
    endpoints: [{ addresses: ['10.244.0.9'], targetRef: { kind: 'Pod', name: 'pending' } }],
  });
  // A list waits for the cache, from which the proxy reads.
  await api.ask('GET /apis/discovery.k8s.io/v1/endpointslices');
  assert.match(await ask(), /pod pending does not have a host assigned/);
});
