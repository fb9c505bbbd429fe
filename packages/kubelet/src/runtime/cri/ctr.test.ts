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

/** Returns a `Ctr` client that runs this shell script in place of `ctr`. */
async function scripted(t: TestContext, script: string): Promise<Ctr> {
  const folder = await mkdtemp(join(tmpdir(), 'kubelet-ctr-'));
  const path = process.env['PATH'];
  t.after(async () => {
    process.env['PATH'] = path;
    await rm(folder, { recursive: true });
  });
  await writeFile(join(folder, 'ctr'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  process.env['PATH'] = `${folder}:${path}`;
  return new Ctr('/none');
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
  test(`with ctr ${version}, import returns the image names, and save writes only the archive to its output`, async (t) => {
    const ctr = await scripted(t, script);
    assert.deepEqual(await ctr.import(Readable.from(['tar'])), ['example.test/web:1']);
    const archive = new PassThrough();
    await ctr.save(['example.test/web:1'], () => archive);
    assert.equal(await text(archive), 'archive');
  });

test('PullImage omits serverAddress from credentials, regardless of how the pull secret names the registry', async () => {
  const sent: object[] = [];
  const client = { callImages: async (_rpc: string, request: object) => void sent.push(request) };
  const images = criImages(client as unknown as CriClient, new Ctr('/none'), realClock);
  const cases = [
    ['registry.test', 'registry.test/web:1'],
    ['10.0.0.1:5000', '10.0.0.1:5000/web:1'],
    ['https://index.docker.io/v1/', 'me/web:1'],
    ['*.corp.test', 'r.corp.test/web:1'],
  ] as const;
  const auth = { username: 'me', password: 'secret' };
  for (const [key, image] of cases)
    await images.pullImage(
      image,
      credentialsFor(image, [{ uid: 'u', auths: { [key]: auth } }])[0]?.credentials,
    );
  assert.deepEqual(
    sent,
    cases.map(([, image]) => ({ image: { image }, auth })),
  );
});
