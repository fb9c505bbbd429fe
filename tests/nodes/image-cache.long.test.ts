/** The image cache, with real runtimes and a stand-in for public registries. */
import assert from 'node:assert/strict';
import { readdir, stat, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Event, Node, Pod } from '@kubelab/api';
import { imagePullsOf } from '@kubelab/api/image-pulls';
import { eventually } from '@kubelab/component-base/testing';
import { tryNode } from '@kubelab/lab/netns';
import { TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { LOGIN, PublicRegistry, publicRegistryUnavailable } from '../support/public-registry.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

expectWarnings(FAILING_PODS);

const machine = await tryNode();
const skip = (!machine.ok && machine.why) || publicRegistryUnavailable();
const WAIT_MS = 180_000;
const MB = 1_000_000;

for (const runtime of ['containerd', 'docker'])
  describe(`the image cache with ${runtime}`, { skip }, () => {
    const registry = new PublicRegistry();
    let lab: TestLab;
    let count = 0;

    const up = () =>
      lab.ok(
        [
          'up',
          '--driver=netns',
          `--runtime=${runtime}`,
          '--nodes=2',
          '--etcd=1',
          '--apiservers=1',
          '--timings=kubernetes',
          '--kubelet-arg=image-pull-progress-deadline=20s',
          '--config',
          registry.config,
        ],
        { timeoutMs: 400_000 },
      );
    const cache = async (...words: string[]) =>
      JSON.parse(await lab.ok(['cache', '--json', ...words])) as {
        path: string;
        images: { name: string; digest: string; isComplete: boolean }[];
        skipped: { name: string; messages: string[] }[];
      };

    /** Creates a pod that always checks the registry, and returns its name. */
    async function create(image: string, nodeName = 'node-1', secret?: string) {
      const name = `pod-${++count}`;
      const spec = {
        nodeName,
        terminationGracePeriodSeconds: 0,
        imagePullSecrets: secret && [{ name: secret }],
      };
      const policy = `--image-pull-policy=${image === TEST_IMAGE ? 'IfNotPresent' : 'Always'}`;
      await lab.kubectlOk([
        'run',
        name,
        `--image=${image}`,
        policy,
        `--overrides=${JSON.stringify({ spec })}`,
      ]);
      return name;
    }

    /** Waits until the pod runs or its pull has failed, and deletes it. */
    async function outcome(name: string) {
      let found = { isRunning: false, message: '', id: '' };
      const hasEnded = async () => {
        const { items } = await lab.json<{ items: Event[] }>([
          'get',
          'events',
          `--field-selector=involvedObject.name=${name}`,
        ]);
        const event = items.find(({ reason }) => reason === 'Pulled' || reason === 'Failed');
        const status = (await lab.json<Pod>(['get', 'pod', name])).status?.containerStatuses?.[0];
        found = {
          isRunning: status?.state?.running !== undefined,
          message: event?.message ?? '',
          id: status?.imageID ?? '',
        };
        return event !== undefined && (event.reason === 'Failed' || found.isRunning);
      };
      await eventually(`${name} runs, or its pull fails`, hasEnded, WAIT_MS, 500);
      await lab.kubectlOk(['delete', 'pod', name, '--wait=false']);
      return found;
    }

    async function runs(...pod: Parameters<typeof create>) {
      const found = await outcome(await create(...pod));
      assert.ok(found.isRunning, found.message);
      return found;
    }

    async function fails(pattern: RegExp, ...pod: Parameters<typeof create>) {
      const { isRunning, message } = await outcome(await create(...pod));
      assert.equal(isRunning, false, message);
      assert.match(message, pattern);
    }

    const pullsOn = async (node: string) => imagePullsOf(await lab.json<Node>(['get', 'node', node]));

    const someBytesArrive = () =>
      eventually(
        'some bytes arrive',
        async () => Number((await pullsOn('node-1'))[0]?.bytes) > 0,
        WAIT_MS,
        500,
      );

    before(async () => {
      lab = new TestLab('cache');
      await registry.start();
      await up();
    });
    after(async () => {
      await lab.remove();
      await registry.stop();
    });

    for (const image of ['web:1', 'registry.example/team/web:1'])
      test(`two nodes download ${image} once, and pods see its real name`, async () => {
        await registry.publish(image === 'web:1' ? 'library/web' : 'team/web', 5 * MB);
        const pods = await Promise.all([runs(image, 'node-1'), runs(image, 'node-2')]);

        const { pulls, bytes } = registry.takeCounts();
        assert.equal(pulls, 1);
        assert.ok(bytes > 5 * MB && bytes < 10 * MB, `${bytes} bytes`);
        for (const { id } of pods)
          assert.match(id, runtime === 'docker' ? /^sha256:/ : /^[a-z./]+\/web@sha256:/);
        assert.equal(registry.leaks, 0);
      });

    test('Always notices a moved tag, and a digest still means the old version', async () => {
      const old = await runs('web:1');
      assert.equal(registry.takeCounts().pulls, 0);

      const { digest } = (await cache()).images.find(({ name }) => name === 'docker.io/library/web:1') ?? {};
      await registry.publish('library/web', 5 * MB);
      assert.notEqual((await runs('web:1')).id, old.id);
      assert.equal((await runs(`web@${digest}`, 'node-2')).id, old.id);
    });

    test('a private image needs its Secret on every node, and is not cached', async () => {
      await registry.publish('ada/private');
      for (const [name, password] of [
        ['right', LOGIN.password],
        ['wrong', 'guess'],
      ] as const)
        await lab.kubectlOk([
          'create',
          'secret',
          'docker-registry',
          name,
          '--docker-server=registry.example',
          `--docker-username=${LOGIN.username}`,
          `--docker-password=${password}`,
        ]);

      await runs('registry.example/ada/private:1', 'node-1', 'right');
      const reason = /Skipped the image cache: the image is not public/;
      assert.match(
        await lab.kubectlOk(['get', 'events', '--field-selector=reason=ImageCacheSkipped']),
        reason,
      );
      assert.match((await cache()).skipped[0]?.messages.join() ?? '', reason);

      for (const node of ['node-1', 'node-2'])
        await fails(/authoriz|denied/i, 'registry.example/ada/private:1', node);
      await fails(/authoriz|denied/i, 'registry.example/team/web:1', 'node-1', 'wrong');
      await fails(/not found|manifest unknown/, 'web:2');
      assert.deepEqual(
        (await cache()).images.filter(({ name }) => name.includes('private')),
        [],
      );
    });

    test('a cached image starts offline and after a 429, with an event that says so', async (t) => {
      t.after(() => (registry.mode = 'online'));
      await registry.publish('library/train');
      const { id } = await runs('train:1', 'node-1');

      registry.mode = 'offline';
      for (const node of ['node-1', 'node-2'])
        assert.match(
          (await runs('train:1', node)).message,
          /Source: the (image cache|node's existing copy), because the pull .* failed/,
        );
      await fails(/Failed to pull/, 'registry.example/ada/private:1', 'node-2');

      registry.mode = 'limited';
      await registry.publish('library/train');
      const limited = await runs('train:1', 'node-1');
      assert.match(limited.message, /Source: the node's existing copy, because .*too ?many ?requests/i);
      assert.equal(limited.id, id);
    });

    test('a slow download is reported, and does not block an image from this machine', async (t) => {
      t.after(() => (registry.bytesPerSecond = Number.POSITIVE_INFINITY));
      await registry.publish('library/slow', 30 * MB);
      await registry.publish('library/next');
      await registry.publish('library/cached');
      await runs('cached:1', 'node-2');
      await writeTestImage(join(lab.home, 'image.tar'), findBusybox() ?? '');
      await lab.ok(['load', join(lab.home, 'image.tar')]);

      registry.bytesPerSecond = 100_000;
      const slow = await create('slow:1');
      await someBytesArrive();
      const next = await create('next:1');
      await eventually('a pull is queued', async () => (await pullsOn('node-1')).length === 2, WAIT_MS, 500);
      await Promise.all([runs('cached:1'), runs(TEST_IMAGE)]);
      const [first, second] = await pullsOn('node-1');
      assert.deepEqual([first?.image, first?.state, second?.state], ['slow:1', 'downloading', 'queued']);
      assert.ok(Number(first?.bytes) < 30 * MB && Number(first?.totalBytes) > 30 * MB);

      registry.bytesPerSecond = Number.POSITIVE_INFINITY;
      for (const name of [slow, next]) assert.ok((await outcome(name)).isRunning);
      await eventually('the list is empty', async () => (await pullsOn('node-1')).length === 0, WAIT_MS, 500);
    });

    test('a stalled download times out', async (t) => {
      t.after(() => (registry.mode = 'online'));
      await registry.publish('library/stalled', MB);
      registry.mode = 'stalled';
      await fails(/made no progress/, 'stalled:1');
    });

    test('if the image server is killed during a download, the node pulls directly', async (t) => {
      t.after(() => (registry.bytesPerSecond = Number.POSITIVE_INFINITY));
      await registry.publish('library/killed', 30 * MB);
      registry.bytesPerSecond = 100_000;
      const name = await create('killed:1');
      await someBytesArrive();

      await lab.ok(['kill', 'images-1']);
      registry.bytesPerSecond = Number.POSITIVE_INFINITY;
      assert.ok((await outcome(name)).isRunning);

      // The lock and the partial file of the killed process do not block the next download.
      await lab.ok(['start', 'images-1']);
      const isBack = async () => /serving images.*serving images/s.test(await lab.ok(['logs', 'images-1']));
      await eventually('the image server listens again', isBack, WAIT_MS, 500);
      await runs('killed:1', 'node-2');
      assert.ok((await cache()).images.find((each) => each.name.endsWith('/killed:1'))?.isComplete);
    });

    test('a later lab downloads nothing, except for a layer that is damaged', async () => {
      await lab.ok(['down']);
      await up();
      registry.takeCounts();
      assert.match((await runs('web:1')).message, /Source: the image cache, after a check with the registry/);
      assert.deepEqual(registry.takeCounts(), { pulls: 0, bytes: 0 });

      const { path } = await cache();
      for (const file of await readdir(path))
        if ((await stat(join(path, file))).size > 30 * MB)
          await writeFile(join(path, file), 'junk', { flag: 'r+' });
      await runs('slow:1');
      const { pulls, bytes } = registry.takeCounts();
      assert.ok(pulls === 0 && bytes > 30 * MB && bytes < 35 * MB, `${pulls} pulls, ${bytes} bytes`);
    });

    if (runtime === 'containerd')
      test('two labs that need an image at the same time download it once', async (t) => {
        const other = new TestLab('cache2');
        t.after(() => other.remove());
        t.after(() => (registry.bytesPerSecond = Number.POSITIVE_INFINITY));
        await symlink((await cache()).path, join(other.home, '.image-cache'));
        await other.ok(['up', '--light', '--driver=netns', '--config', registry.config], {
          timeoutMs: 400_000,
        });
        await registry.publish('library/both', 20 * MB);

        registry.bytesPerSecond = 2 * MB;
        await other.kubectlOk(['run', 'both', '--image=both:1']);
        await runs('both:1');
        await other.kubectlOk(['wait', 'pod/both', '--for=condition=Ready', '--timeout=100s']);
        const { pulls, bytes } = registry.takeCounts();
        assert.ok(pulls === 1 && bytes < 25 * MB, `${pulls} pulls, ${bytes} bytes`);
      });

    test('the cache can be emptied and turned off in a running lab', async () => {
      assert.deepEqual((await cache('--clear')).images, []);
      await runs('web:1', 'node-1');
      assert.equal(registry.takeCounts().pulls, 0, 'the node has kept its image');

      await cache('--limit=0');
      assert.match((await runs('web:1', 'node-2')).message, /Source: the registry docker\.io/);
      assert.deepEqual(await readdir((await cache()).path), ['limit']);
    });

    if (runtime === 'docker')
      test('a stalled download without the cache times out too', async (t) => {
        t.after(() => (registry.mode = 'online'));
        registry.mode = 'stalled';
        await fails(/made no progress/, 'stalled:1');
        registry.mode = 'online';
        await runs('stalled:1');
      });
  });
