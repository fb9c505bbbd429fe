import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { Secret } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import type { RegistryCredentials } from '../core/runtime.ts';
import type { KubeletFlags } from '../flags.ts';
import { ObjectStore } from '../objects/object-store.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { testFlags } from '../testing/test-kubelet.ts';
import { ImageError, ImageManager } from './image-manager.ts';
import { PullRecords } from './pull-records.ts';

const [PRIVATE, PUBLIC, PRELOADED] = ['r.test/private:1', 'r.test/public:1', 'r.test/team/preloaded:1'];

/** A runtime whose registry serves PUBLIC to everyone, and PRIVATE to the password `right`. */
class Pulling extends HollowRuntime {
  readonly held = new Set([PRELOADED]);
  pulls = 0;
  /** A pull ends only when this has resolved, although the image is already visible. */
  finished = Promise.resolve();
  override async listImages() {
    return [...this.held].map((name) => ({ id: `id-${name}`, names: [name], digests: [], sizeBytes: 1 }));
  }
  override async imageStatus(image: string) {
    return (await this.listImages()).find(({ names }) => names.includes(image));
  }
  override async pullImage(image: string, credentials?: RegistryCredentials) {
    this.pulls++;
    if (image !== PUBLIC && credentials?.password !== 'right') throw new Error('unauthorized');
    this.held.add(image);
    await this.finished;
  }
}

async function setUp(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'pulls-'));
  t.after(() => rmSync(root, { recursive: true }));
  const runtime = new Pulling({ clock: realClock, podCidr: () => undefined });
  const client = new FakeKubeClient({ clock: realClock });
  const data = (password: string) => ({
    '.dockercfg': btoa(JSON.stringify({ 'r.test': { username: 'ada', password } })),
  });
  for (const [name, password] of Object.entries({ login: 'right', copy: 'right', wrong: 'wrong' }))
    await client.create(Secret, {
      metadata: { name, namespace: 'default' },
      type: 'kubernetes.io/dockercfg',
      data: data(password),
    });
  const rotate = (name: string) =>
    client.patch(Secret, { name, namespace: 'default' }, { data: data('new') }, { type: 'merge' });
  const events: string[] = [];
  let podCount = 0;
  /**
   * Starts or restarts the kubelet. Returns a function that yields `ok` or the container's waiting reason.
   */
  const start = (changed: Partial<KubeletFlags> = {}) => {
    const flags = testFlags({ 'root-dir': root, 'serialize-image-pulls': false, ...changed });
    const shared = { runtime, flags, clock: realClock, log: silentLogger };
    const objects = new ObjectStore(client, realClock);
    const manager = new ImageManager({
      ...shared,
      objects,
      sources: [],
      credentialFolders: [root],
      event: (_pod, _type, _reason, message) => void events.push(message),
      records: new PullRecords(shared),
    });
    return (image: string, secret?: string, imagePullPolicy = 'IfNotPresent') => {
      const metadata = {
        name: 'p',
        namespace: 'default',
        uid: `u${podCount++}`,
        resourceVersion: '',
        creationTimestamp: '',
      };
      const spec = { containers: [], imagePullSecrets: secret === undefined ? [] : [{ name: secret }] };
      return manager.ensure({ metadata, spec }, { name: 'c', image, imagePullPolicy }).then(
        () => 'ok',
        (error: unknown) => (error instanceof ImageError ? error.reason : error),
      );
    };
  };
  return { root, runtime, start, rotate, events };
}

test('a private image on the node needs the Secret or the credentials that pulled it, even after a restart', async (t) => {
  const { runtime, start, rotate } = await setUp(t);
  assert.equal(await start()(PRIVATE, 'login'), 'ok');
  await rotate('login');
  const ensure = start();
  assert.deepEqual([await ensure(PRIVATE, 'login'), await ensure(PRIVATE, 'copy', 'Never')], ['ok', 'ok']);
  assert.equal(runtime.pulls, 1);
  assert.equal(await ensure(PRIVATE), 'ErrImagePull');
  assert.equal(await ensure(PRIVATE, 'wrong'), 'ErrImagePull');
  assert.equal(await ensure(PRIVATE, undefined, 'Never'), 'ErrImageNeverPull');
});

test('every pod may use a preloaded image, and one that was pulled without credentials', async (t) => {
  const { runtime, start } = await setUp(t);
  const ensure = start();
  for (const secret of ['login', undefined, 'wrong', undefined])
    assert.equal(await ensure(PUBLIC, secret), 'ok');
  assert.equal(await ensure(PRELOADED, undefined, 'Never'), 'ok');
  assert.equal(runtime.pulls, 2);
});

test("IMAGE-2 a pod cannot use another pod's pull, neither while it runs nor after the kubelet has crashed", async (t) => {
  const { runtime, start } = await setUp(t);
  runtime.finished = Promise.withResolvers<void>().promise;
  const ensure = start();
  void ensure(PRIVATE, 'login');
  await eventually('the image is visible', () => runtime.held.has(PRIVATE));
  assert.equal(await ensure(PRIVATE), 'ErrImagePull');
  assert.equal(await start()(PRIVATE), 'ErrImagePull');
});

test('a pull from a public repository gives no access to the same image in a private one', async (t) => {
  const { runtime, start } = await setUp(t);
  runtime.listImages = async () => [{ id: 'same', names: [...runtime.held], digests: [], sizeBytes: 1 }];
  const ensure = start();
  assert.deepEqual([await ensure(PRIVATE, 'login'), await ensure(PUBLIC)], ['ok', 'ok']);
  assert.equal(await start()(PRIVATE), 'ErrImagePull');
});

test('if the records are damaged, images must be pulled again', async (t) => {
  const { root, start } = await setUp(t);
  await start()(PRIVATE, 'login');
  writeFileSync(join(root, 'image-pulls.json'), '{"images":');
  const ensure = start();
  assert.deepEqual([await ensure(PRIVATE), await ensure(PRIVATE, 'login')], ['ErrImagePull', 'ok']);
});

test('the verification policy selects the images that need no credentials', async (t) => {
  const { start } = await setUp(t);
  await start()(PRIVATE, 'login');
  const usable = async (policy: string, ...listed: string[]) => {
    const ensure = start({
      'image-pull-credentials-verification-policy': policy,
      'preloaded-images-verification-allowlist': listed,
    });
    return [(await ensure(PRIVATE)) === 'ok', (await ensure(PRELOADED)) === 'ok'];
  };
  assert.deepEqual(await usable('NeverVerify'), [true, true]);
  assert.deepEqual(await usable('AlwaysVerify', 'r.test/*'), [false, false]);
  assert.deepEqual(await usable('NeverVerifyAllowlistedImages', 'r.test/private', 'r.test/team'), [
    true,
    false,
  ]);
  assert.deepEqual(await usable('NeverVerifyAllowlistedImages', 'r.test/team/*'), [false, true]);
  await assert.rejects(usable('Sometimes'), /must be one of NeverVerify/);
});

test("the node's credentials serve every pod, after the pod's own", async (t) => {
  const { root, runtime, start, events } = await setUp(t);
  const ensure = start();
  const file = join(root, 'config.json');
  writeFileSync(file, '{"auths": hunter2');
  assert.equal(await ensure(PRIVATE), 'ErrImagePull');
  assert.match(events.join(), /config\.json \(not a Docker configuration file\)/);
  assert.doesNotMatch(events.join(), /hunter2/);
  writeFileSync(file, `\uFEFF${JSON.stringify({ auths: { 'r.test': { auth: btoa('ada:right') } } })}\r\n`);
  assert.equal(await ensure(PRIVATE, 'wrong'), 'ok');
  assert.equal(runtime.pulls, 3);
  rmSync(file);
  assert.equal(await ensure(PRIVATE, undefined, 'Never'), 'ok');
});
