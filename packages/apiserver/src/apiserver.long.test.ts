import assert from 'node:assert/strict';
import { request as httpsRequest } from 'node:https';
import { connect as connectHttp2 } from 'node:http2';
import { after, before, test } from 'node:test';
import { ConfigMap, isStatus, Pod } from '@kubelab/api';
import { createClient } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { foreignCertificate, kubectlVersions, type Lab, startLab } from './testing/lab.ts';

let lab: Lab;

before(async () => {
  lab = await startLab();
});
after(() => lab.stop());

function client(server: string) {
  return createClient(
    { servers: [server], ca: lab.ca, ...lab.admin, userAgent: 'e2e' },
    { clock: realClock, random: realRandom, log: silentLogger },
  );
}

const versions = await kubectlVersions(['1.27', '1.28', '1.29', '1.30', '1.31', '1.32', '1.33']);
for (const version of versions) {
  test(`kubectl ${version} can manage an object from creation to deletion`, async () => {
    const ns = `v${version.replace('.', '-')}`;
    const run = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await lab.kubectl(args, { version });
      assert.equal(code, 0, `kubectl ${args.join(' ')}: ${stdout}${stderr}`);
      return stdout;
    };
    await run('create', 'namespace', ns);
    await run('create', 'serviceaccount', 'default', '-n', ns);
    await run('create', 'configmap', 'a', '--from-literal=x=y', '-n', ns);
    await run('create', 'deployment', 'web', '--image=nginx', '--replicas=2', '-n', ns);
    assert.match(
      await run('get', 'deployments', '-n', ns),
      /^NAME +READY +UP-TO-DATE +AVAILABLE +AGE\nweb +0\/2/,
    );
    await run('scale', 'deployment', 'web', '--replicas=3', '-n', ns);
    await run('scale', 'deployment', 'web', '--replicas=4', '--current-replicas=3', '-n', ns);
    assert.equal(await run('get', 'deployment', 'web', '-n', ns, '-o', 'jsonpath={.spec.replicas}'), '4');
    await run('label', 'deployment', 'web', 'tier=front', '-n', ns);
    await run('annotate', 'configmap', 'a', 'note=x', '-n', ns);
    await run('set', 'image', 'deployment/web', 'nginx=nginx:2', '-n', ns);
    await run('patch', 'configmap', 'a', '-p', '{"data":{"x":"z"}}', '-n', ns);
    await run('expose', 'deployment', 'web', '--port=80', '-n', ns);
    assert.match(await run('describe', 'service', 'web', '-n', ns), /IP: +10\.96\./);
    await run('run', 'pod', '--image=nginx', '-n', ns);
    assert.match(await run('get', 'all', '-n', ns), /deployment\.apps\/web/);
    assert.match(await run('api-resources'), /deployments +deploy +apps\/v1/);
    if (version >= '1.29') {
      assert.match(await run('explain', 'pod.spec.containers'), /FIELD: containers/);
      const manifest = JSON.stringify({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: 'applied', namespace: ns },
        data: { a: '1' },
      });
      const apply = async (text: string, ...flags: string[]) => {
        const { code, stdout, stderr } = await lab.kubectl(['apply', ...flags, '-f', '-'], {
          version,
          input: text,
        });
        assert.equal(code, 0, stderr);
        return stdout;
      };
      assert.match(await apply(manifest), /configmap\/applied created/);
      assert.match(await apply(manifest), /configmap\/applied unchanged/);
      assert.match(await apply(manifest.replace('"1"', '"2"')), /configmap\/applied configured/);
      assert.match(
        await apply(manifest.replace('applied', 'ssa'), '--server-side'),
        /configmap\/ssa serverside-applied/,
      );
    }
    assert.equal((await run('auth', 'can-i', 'create', 'pods', '-n', ns)).trim(), 'yes');
    assert.equal(
      (await lab.kubectl(['auth', 'can-i', 'create', 'pods', '--as=nobody'], { version })).stdout.trim(),
      'no',
    );
    assert.match(await run('create', 'token', 'default', '-n', ns), /^eyJ/);
    await run('create', 'rolebinding', 'viewer', '--clusterrole=view', '--user=vera', '-n', ns);
    assert.match(await run('get', 'pods', '-n', ns, '--as=vera'), /pod +0\/1 +Pending/);
    await run('delete', 'pod', 'pod', '-n', ns);
    await run('delete', 'deployment,service,configmap', '--all', '-n', ns);
    assert.equal((await lab.kubectl(['get', 'deployment', 'web', '-n', ns], { version })).code, 1);
  });
}

test('kubectl apply prunes objects that were removed from the manifest, by label and by ApplySet', async () => {
  const version = versions.at(-1);
  const ns = 'pruned';
  assert.equal((await lab.kubectl(['create', 'namespace', ns])).code, 0);
  const apply = async (names: readonly string[], ...flags: string[]): Promise<string> => {
    const items = names.map((name) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, labels: { app: 'shop' } },
      data: { name },
    }));
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    const args = ['apply', '-n', ns, '--prune', ...flags, '-f', '-'];
    const { code, stdout, stderr } = await lab.kubectl(args, { input, ...(version && { version }) });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const names = async () =>
    (await lab.kubectl(['get', 'configmaps', '-n', ns, '-o', 'name'])).stdout.trim().split('\n').toSorted();
  const byLabel = ['-l', 'app=shop', '--prune-allowlist=core/v1/ConfigMap'];
  await apply(['cart', 'till'], ...byLabel);
  assert.match(await apply(['cart'], ...byLabel), /configmap\/till pruned/);
  assert.deepEqual(await names(), ['configmap/cart']);
  const applied = await lab.kubectl(['apply', 'view-last-applied', 'configmap/cart', '-n', ns]);
  assert.match(applied.stdout, /name: cart/);
  process.env['KUBECTL_APPLYSET'] = 'true';
  const bySet = ['--applyset=configmaps/shop', '--server-side', '--force-conflicts'];
  await apply(['cart', 'till'], ...bySet);
  assert.match(await apply(['till'], ...bySet), /configmap\/cart pruned/);
  assert.deepEqual(await names(), ['configmap/shop', 'configmap/till']);
});

test('kubectl get -w shows each change as it happens', async () => {
  const watching = lab.kubectl([
    'get',
    'configmaps',
    '-n',
    'kube-public',
    '-w',
    '--request-timeout=8s',
    '--no-headers',
  ]);
  await eventually('a watch is open', async () =>
    (await lab.kubectl(['get', '--raw', '/metrics'])).stdout.includes('verb="WATCH"} 1'),
  );
  const [writer, ref] = [client(lab.url), { name: 'seen', namespace: 'kube-public' }];
  await writer.create(ConfigMap, { metadata: ref, data: { a: 'b' } });
  await writer.delete(ConfigMap, ref);
  const { stdout } = await watching;
  assert.equal(stdout.split('\n').filter((line) => line.startsWith('seen')).length, 2, stdout);
});

test('WRITE-1 no update is lost when eight REST and gRPC clients each increment a counter 100 times', async () => {
  const increments = 100;
  const clients = [client(lab.url), client(`grpcs://127.0.0.1:${lab.grpcPort}`)];
  const ref = { name: 'counter', namespace: 'default' };
  await clients[0]?.create(ConfigMap, { metadata: ref, data: { n: '0' } });
  const writer = async (index: number): Promise<void> => {
    const mine = clients[index % clients.length];
    if (mine === undefined) throw new Error('no client');
    for (let done = 0; done < increments;) {
      const found = await mine.get(ConfigMap, ref);
      try {
        await mine.update(ConfigMap, { ...found, data: { n: String(Number(found.data?.['n']) + 1) } });
        done++;
      } catch (error) {
        if (!isStatus(error, 'Conflict')) throw error;
      }
    }
  };
  await Promise.all(Array.from({ length: 8 }, (_, index) => writer(index)));
  assert.equal((await clients[1]?.get(ConfigMap, ref))?.data?.['n'], String(8 * increments));
  for (const one of clients) one.close();
});

test('CACHE-4 a write over REST is immediately visible over gRPC, and vice versa', async () => {
  const [rest, grpc] = [client(lab.url), client(`grpcs://127.0.0.1:${lab.grpcPort}`)];
  for (let i = 0; i < 50; i++) {
    const ref = { name: `seen-${i}`, namespace: 'default' };
    await rest.create(ConfigMap, { metadata: ref });
    assert.equal((await grpc.get(ConfigMap, ref)).metadata.name, ref.name);
    await grpc.delete(ConfigMap, ref);
    await assert.rejects(rest.get(ConfigMap, ref), (error) => isStatus(error, 'NotFound'));
  }
  rest.close();
  grpc.close();
});

test('a deletecollection call over gRPC succeeds without a request body', async (t) => {
  const grpc = client(`grpcs://127.0.0.1:${lab.grpcPort}`);
  t.after(() => grpc.close());
  const where = { namespace: 'default', labelSelector: 'bodiless' };
  await grpc.create(ConfigMap, { metadata: { name: 'one', namespace: 'default', labels: { bodiless: '' } } });
  await grpc.deleteCollection(ConfigMap, where);
  assert.deepEqual((await grpc.list(ConfigMap, where)).items, []);
});

interface Credentials {
  readonly cert?: string;
  readonly key?: string;
  readonly token?: string;
}

function codeOf(
  { cert, key, token }: Credentials,
  path = '/api/v1/namespaces',
  options: object = {},
): Promise<number | string> {
  return new Promise((resolve) => {
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const tls = cert === undefined || key === undefined ? {} : { cert, key };
    const request = httpsRequest(
      `${lab.url}${path}`,
      { ca: lab.ca, agent: false, headers, ...tls, ...options },
      (response) => {
        response.resume();
        resolve(response.statusCode ?? 0);
      },
    );
    request.once('error', (error) => resolve('code' in error ? String(error.code) : error.message));
    request.end();
  });
}

test('AUTHN-1 a client certificate gets 200, a serving certificate or one from another CA gets 401, and no certificate gets 403', async () => {
  assert.equal(await codeOf(lab.admin), 200);
  assert.equal(await codeOf({}), 403);
  assert.equal(await codeOf({}, '/version'), 200);
  const foreign = await foreignCertificate('kubernetes-admin', ['system:masters']);
  assert.equal(await codeOf(foreign), 401);
  assert.equal(await codeOf(foreign, '/version'), 401, 'not even what anonymous may see');
  const bob = await lab.certificate('bob');
  assert.equal(await codeOf(bob), 403);
  const { readFile } = await import('node:fs/promises');
  const pki = `${lab.folder}/members/apiserver-1/pki`;
  const serving = {
    cert: await readFile(`${pki}/apiserver.crt`, 'utf8'),
    key: await readFile(`${pki}/apiserver.key`, 'utf8'),
  };
  assert.equal(await codeOf(serving), 401);
  assert.equal(await codeOf({ ...lab.admin, token: 'garbage' }), 200, 'the certificate speaks first');
  assert.equal(await codeOf({ token: 'garbage' }), 401);
});

test('TLS versions below 1.2 and plain-text connections are rejected', async () => {
  assert.match(
    String(
      await codeOf(lab.admin, '/version', {
        maxVersion: 'TLSv1.1',
        minVersion: 'TLSv1',
        ciphers: 'DEFAULT@SECLEVEL=0',
      }),
    ),
    /ERR_SSL|EPROTO|ECONNRESET/,
  );
  await assert.rejects(fetch(`http://127.0.0.1:${lab.port}/version`));
});

test('AUTHN-1 the gRPC listener rejects a certificate from another CA', async () => {
  const foreign = await foreignCertificate('kubernetes-admin', ['system:masters']);
  const bad = createClient(
    { servers: [`grpcs://127.0.0.1:${lab.grpcPort}`], ca: lab.ca, ...foreign, userAgent: 'e2e' },
    { clock: realClock, random: realRandom, log: silentLogger },
  );
  await assert.rejects(
    Promise.race([
      bad.list(Pod),
      new Promise((_, reject) => setTimeout(() => reject(new Error('no answer')), 3000)),
    ]),
  );
  bad.close();
});

test('HTTP/2 and HTTP/1.1 are served on the same port', async () => {
  const session = connectHttp2(lab.url, { ca: lab.ca, ...lab.admin });
  const stream = session.request({ ':path': '/api/v1/namespaces/default' });
  const code = await new Promise((resolve) =>
    stream.once('response', (headers) => resolve(headers[':status'])),
  );
  stream.resume();
  session.close();
  assert.equal(code, 200);
});

test('SERVE-1 an oversized body gets 413, and the server keeps running', async () => {
  const code = await new Promise((resolve) => {
    const request = httpsRequest(
      `${lab.url}/api/v1/namespaces/default/configmaps`,
      {
        ca: lab.ca,
        ...lab.admin,
        agent: false,
        method: 'POST',
        headers: { 'content-type': 'application/json' },
      },
      (response) => {
        response.resume();
        resolve(response.statusCode);
      },
    );
    request.on('error', () => resolve('closed'));
    const chunk = Buffer.alloc(64 * 1024, 'a');
    const write = (left: number): void => {
      if (left === 0) request.end();
      else request.write(chunk, () => write(left - 1));
    };
    write(64);
  });
  assert.ok(code === 413 || code === 'closed', String(code));
  assert.equal(await codeOf(lab.admin), 200);
});

test('a server shuts down promptly and ends its open watches', async () => {
  const last = await startLab();
  const watching = last.kubectl(['get', 'configmaps', '-w', '--no-headers']);
  await eventually('a watch is open', async () =>
    (await last.kubectl(['get', '--raw', '/metrics'])).stdout.includes('verb="WATCH"} 1'),
  );
  const startedMs = performance.now();
  await last.stop();
  await watching;
  assert.ok(performance.now() - startedMs < 8000);
});
