import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { credentialsFor } from '../../core/credentials.ts';
import type { CriClient } from './client.ts';
import { Ctr } from './ctr.ts';
import { criImages } from './images.ts';

/** A client whose program is this shell script. */
async function scripted(t: TestContext, script: string): Promise<Ctr> {
  const folder = await mkdtemp(join(tmpdir(), 'kubelet-ctr-'));
  const path = process.env['PATH'];
  t.after(async () => {
    process.env['PATH'] = path;
    await rm(folder, { recursive: true });
  });
  await writeFile(join(folder, 'ctr'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  process.env['PATH'] = `${folder}:${path}`;
  return new Ctr('/none', folder);
}

const VERSIONS = {
  '1.6': `case "$*" in
    *--help*) echo '   --no-unpack  skip unpacking' ;;
    *--local*) echo 'ctr: flag provided but not defined: -local' >&2; exit 1 ;;
    *import*) cat >/dev/null; echo 'unpacking example.test/web:1 (sha256:ab)...done' ;;
    *export*) printf archive ;;
  esac`,
  '2.0': `case "$*" in
    *--help*) echo '   --local  Run locally' ;;
    *'import --local'*) cat >/dev/null; echo 'unpacking example.test/web:1 (sha256:ab)...done' ;;
    *'export --local'*) printf archive ;;
    *) cat >/dev/null; echo 'elapsed: 0.1 s' ;;
  esac`,
};

for (const [version, script] of Object.entries(VERSIONS))
  test(`ctr ${version} names the images that it imports, and exports nothing but the archive`, async (t) => {
    const ctr = await scripted(t, script);
    assert.deepEqual(await ctr.import(Readable.from(['tar'])), ['example.test/web:1']);
    const archive = new PassThrough();
    await ctr.save(['example.test/web:1'], () => archive);
    assert.equal(await text(archive), 'archive');
  });

test('the error output of a command has none of ctr’s warnings', async (t) => {
  const ctr = await scripted(
    t,
    '[ "$CONTAINERD_SUPPRESS_DEPRECATION_WARNINGS" = true ] || echo DEPRECATION >&2; echo mine >&2',
  );
  const stderr = new PassThrough();
  const signal = new AbortController().signal;
  await ctr.exec('c', ['sh'], {
    stdin: undefined,
    stdout: undefined,
    stderr,
    signal,
    onResize: () => undefined,
  });
  assert.equal(await text(stderr.end()), 'mine\n');
});

test('a pull passes credentials without a server address, however the secret names the registry', async () => {
  const sent: object[] = [];
  const client = { callImages: async (_rpc: string, request: object) => void sent.push(request) };
  const images = criImages(client as unknown as CriClient, new Ctr('/none', '/none'), realClock);
  const cases = [
    ['registry.test', 'registry.test/web:1'],
    ['10.0.0.1:5000', '10.0.0.1:5000/web:1'],
    ['https://index.docker.io/v1/', 'me/web:1'],
    ['*.corp.test', 'r.corp.test/web:1'],
  ] as const;
  const auth = { username: 'me', password: 'secret' };
  for (const [key, image] of cases)
    await images.pullImage(image, credentialsFor(image, [{ [key]: auth }])[0]);
  assert.deepEqual(
    sent,
    cases.map(([, image]) => ({ image: { image }, auth })),
  );
});

test('a client that disconnects during a command does not affect others', async (t) => {
  const ctr = await scripted(t, 'echo started\nread -r line\nexit 3');
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  const signal = new AbortController().signal;
  const io = { stdin, stdout, stderr: undefined, signal, onResize: () => undefined };
  const code = ctr.exec('c', ['sh'], io);
  await new Promise((resolve) => stdout.once('data', resolve));
  stdout.on('error', () => undefined).destroy(new Error('the connection is closed'));
  // An unhandled rejection would crash the kubelet. It is reported in a later event loop iteration, while the command is still running.
  await new Promise((resolve) => setTimeout(resolve, 20));
  stdin.end('\n');
  assert.equal(await code, 3);
});

test('an empty stdin is only closed once the command is running, because ctr would miss an earlier EOF', async (t) => {
  const ctr = await scripted(
    t,
    `case "$6" in
      exec) echo "1 exec_id:$(echo "$*" | grep -o 'kubelet-[0-9]*-[0-9]*' | tail -n 1)" >"$0.ps"; cat; rm "$0.ps" "$0.listed" && exit 3 ;;
      ps) cat "$0.ps" && touch "$0.listed" ;;
    esac`,
  );
  const io = { stdout: undefined, stderr: undefined, signal: t.signal, onResize: () => undefined };
  for (const stdin of [undefined, new PassThrough().end()])
    assert.equal(await ctr.exec('c', ['cat'], { ...io, stdin }), 3);
});
