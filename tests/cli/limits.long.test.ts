import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { get as getPlain, type IncomingMessage } from 'node:http';
import { type ClientHttp2Session, connect, type OutgoingHttpHeaders } from 'node:http2';
import { get } from 'node:https';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { after, before, suite, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { eventually } from '@kubelab/component-base/testing';
import { type Header, pack } from 'tar-stream';
import { execute, ROOT, TestLab } from '../support/lab.ts';

/**
 * These tests exceed each limit in docs/limits.md. They give every process a small heap and every attempt a
 * short timeout.
 */
const CAPPED = { env: { NODE_OPTIONS: '--max-old-space-size=256' }, timeoutMs: 60_000 };
const MIB = 2 ** 20;

type Entry = Partial<Header> & { readonly name: string; readonly content?: string };

function tarOf(entries: Iterable<Entry>): Promise<Buffer> {
  const tar = pack();
  for (const { content = '', ...header } of entries) tar.entry(header, content);
  tar.finalize();
  return buffer(tar);
}

const times = <T>(length: number, make: (i: number) => T) => Array.from({ length }, (_, i) => make(i));

suite('input that exceeds a limit is rejected', () => {
  const lab = new TestLab('limits');
  const file = join(lab.home, 'given');
  const read = (name: string) => readFileSync(join(lab.folder, name), 'utf8');
  const identity = () => ({
    ca: read('pki/ca.crt'),
    cert: read('pki/admin.crt'),
    key: read('pki/admin.key'),
  });
  const open = () =>
    connect(/https:\/\/[\d.:]+/.exec(read('kubeconfig'))?.[0] ?? '', {
      ...identity(),
      maxSendHeaderBlockLength: 2 * MIB,
    });
  let session: ClientHttp2Session;
  before(async () => {
    const small = ['--driver=hollow', '--nodes=1', '--etcd=1', '--apiservers=1', '--timings=kubernetes'];
    await lab.ok(['up', ...small], { ...CAPPED, timeoutMs: 180_000 });
    // The tests compare the images folder, to which the supervisor adds this file soon after its start.
    await eventually('the stopwatch runs', () => read('images/stopwatch.json'), 60_000);
    session = open();
  });
  after(async () => {
    session?.destroy();
    await lab.remove();
  });

  /** Checks that the command fails with this reason, and leaves no additional lab, image or file behind. */
  async function refuses(words: readonly string[], given: Buffer | string, reason: RegExp): Promise<number> {
    writeFileSync(file, given);
    const files = () => [readdirSync(lab.home), readdirSync(join(lab.folder, 'images'))];
    const was = files();
    const env = { ...CAPPED.env, KUBELAB_HOME: lab.home, TMPDIR: lab.home };
    const { code, stderr } = await execute(join(ROOT, 'kubelab'), words, { ...CAPPED, env });
    assert.match(stderr, reason);
    assert.notEqual(code, 0);
    assert.deepEqual(files(), was);
    return code;
  }

  async function ask(
    line: string,
    body: string,
    headers: OutgoingHttpHeaders = {},
    by = session,
  ): Promise<string> {
    const [method, path] = line.split(' ');
    const all = {
      ':method': method,
      ':path': `/api/v1/namespaces/default/${path}`,
      'content-type': 'application/json',
      ...headers,
    };
    const stream = by.request(all, { signal: AbortSignal.timeout(CAPPED.timeoutMs) });
    const { code, message } = JSON.parse(await text(stream.end(body))) as { code?: number; message?: string };
    return `${code} ${message?.slice(0, 300)}`;
  }
  const create = (resource: string, object: object) => ask(`POST ${resource}`, JSON.stringify(object));

  test('kubelab up rejects flags and config files that exceed its limits', async () => {
    const up = ['up', '--driver=hollow', '--name=other'];
    assert.equal(await refuses([...up, '--nodes=5001'], '', /5000/), 2);
    for (const driver of [[], ['--driver=netns'], ['--driver=docker']])
      assert.equal(await refuses(['up', '--name=other', '--nodes=101', ...driver], '', /100 nodes/), 2);
    assert.equal(await refuses([...up, '--apiservers=10'], '', /9/), 2);
    assert.equal(await refuses(['up', '--driver=hollow', `--name=${'a'.repeat(23)}`], '', /22/), 2);
    const laughs = times(30, (i) => `a${i + 1}: &a${i + 1} [*a${i}, *a${i}]`).join('\n');
    await refuses([...up, `--config=${file}`], `a0: &a0 x\n${laughs}`, /given.*alias/i);
    await refuses([...up, '--config=/dev/zero'], '', /larger than 1 MiB/);
  });

  test('kubelab load rejects an image archive that exceeds a size or count limit, or has a path outside the archive', async () => {
    const load = async (entries: readonly Entry[], reason: RegExp) =>
      refuses(['load', file, `--name=${lab.name}`], gzipSync(await tarOf(entries), { level: 1 }), reason);
    await load([{ name: '../out' }], /points outside the archive/);
    await load([{ name: 'a'.repeat(4097) }], /longer than 4096 characters/);
    await load([{ name: 'a', type: 'symlink', linkname: 'a'.repeat(4097) }], /longer than 4096 characters/);
    await load([{ name: 'manifest.json', content: ' '.repeat(4 * MIB + 1) }], /larger than 4 MiB/);
    const manifests = times(101, () => ({ digest: 'sha256:0' }));
    await load([{ name: 'index.json', content: JSON.stringify({ manifests }) }], /more than 100 images/);
    const empty = (await tarOf([{ name: 'a' }])).subarray(0, 512);
    await refuses(
      ['load', file, `--name=${lab.name}`],
      gzipSync(Buffer.alloc(512 * 100_001, empty)),
      /more than 100000 entries/,
    );
  });

  test('kubelab restore rejects a backup that exceeds a limit, or has a path outside the archive', async () => {
    const plan = { name: 'other', driver: 'hollow', members: [] };
    const content = JSON.stringify({ format: 'kubelab-backup', version: 1, plan });
    const header = { name: 'kubelab-backup.json', content };
    const restore = async (entries: readonly Entry[], reason: RegExp) =>
      refuses(['restore', file], gzipSync(await tarOf(entries), { level: 1 }), reason);
    await restore(
      [{ ...header, content: content.padEnd(4 * MIB + 1) }],
      /configuration is larger than 4 MiB/,
    );
    await restore([header, { name: 'store.db' }, { name: '../out' }], /points outside the archive/);
    await restore([header, { name: 'a'.repeat(4097) }], /longer than 4096 characters/);
    const links = times(
      2 ** 14 + 1,
      (i): Entry => ({
        name: `data/shared-volumes/pvc-1/${i}-`.padEnd(4096, 'a'),
        type: 'symlink',
        linkname: 'a',
      }),
    );
    await restore([header, ...links], /link names exceed 64 MiB/);
  });

  test('the API server rejects a request body that is too large, too deeply nested or has too many YAML aliases', async () => {
    assert.match(await ask('POST configmaps', ' '.repeat(3 * MIB + 1)), /^413 /);
    for (const type of ['application/json', 'application/yaml'])
      assert.match(
        await ask('POST configmaps', `{"a":${'['.repeat(MIB)}${']'.repeat(MIB)}}`, { 'content-type': type }),
        /^400 .*(deep|depth)/,
      );
    const aliases = `a: &a x\nb: [${'*a, '.repeat(101)}]`;
    assert.match(
      await ask('POST configmaps', aliases, { 'content-type': 'application/yaml' }),
      /^400 .*alias/,
    );
    const operations = JSON.stringify(times(10_001, () => ({ op: 'add', path: '/a', value: 1 })));
    await eventually(
      'the account is there',
      async () => (await lab.kubectl(['get', 'sa/default'])).code === 0,
      CAPPED.timeoutMs,
      500,
    );
    assert.match(
      await ask('PATCH serviceaccounts/default', operations, {
        'content-type': 'application/json-patch+json',
      }),
      /^413 .*10000/,
    );
  });

  test('the API server rejects an object, ConfigMap data, Secret data or annotations above the size limit', async () => {
    const metadata = { name: 'large' };
    const containers = [{ name: 'a', image: 'a', args: ['a'.repeat(1.5 * MIB)] }];
    assert.match(
      await create('podtemplates', { metadata, template: { spec: { containers } } }),
      /^500 .*request is too large/,
    );
    const data = { a: 'a'.repeat(MIB + 1) };
    assert.match(await create('configmaps', { metadata, data }), /^422 .*1048576/);
    assert.match(await create('secrets', { metadata, stringData: data }), /^422 .*1048576/);
    const annotations = { a: 'a'.repeat(MIB / 4) };
    assert.match(await create('configmaps', { metadata: { ...metadata, annotations } }), /^422 .*262144/);
  });

  test('the API server limits HTTP/2 to 10,000 concurrent streams, and rejects too many or too long headers', async (t) => {
    assert.equal(session.remoteSettings.maxConcurrentStreams, 10_000);
    for (const headers of [{ 'x-many': times(10_001, String) }, { 'x-long': '~'.repeat(70_000) }]) {
      const own = open().on('error', () => undefined);
      t.after(() => own.destroy());
      await assert.rejects(ask('POST configmaps', '{}', headers, own), {
        code: /^ERR_HTTP2_|^ERR_STREAM_PREMATURE_CLOSE/,
      });
    }
  });

  test('the kubelet and the dashboard accept a URL just under 1 MiB, and reject a longer one with 431', async () => {
    const port = await lab.kubectlOk([
      'get',
      'node/node-1',
      '-o=jsonpath={.status.daemonEndpoints.kubeletEndpoint.Port}',
    ]);
    const page = new URL((await lab.ok(['open'])).trim()).origin;
    const codeOf = async (origin: string, bytes: number) => {
      const options = { ...identity(), agent: false, checkServerIdentity: () => undefined };
      const asked = (origin === page ? getPlain : get)(`${origin}/healthz?${'a'.repeat(bytes)}`, options);
      const [answer] = (await once(asked, 'response')) as [IncomingMessage];
      asked.on('error', () => undefined);
      return answer.resume().statusCode;
    };
    for (const origin of [`https://127.0.0.1:${port}`, page]) {
      assert.notEqual(
        await eventually(`${origin} answers`, () => codeOf(origin, 1_000_000), CAPPED.timeoutMs, 500),
        431,
      );
      assert.equal(await codeOf(origin, MIB), 431);
    }
  });
});
