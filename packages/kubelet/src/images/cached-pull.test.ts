import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { type CacheAnswer, type ImageCache } from '../core/image-source.ts';
import type { Runtime } from '../core/runtime.ts';
import { type CachedPull, CachedPulls } from './cached-pull.ts';

const ALIAS = /127\.0\.0\.1:\d+\/kubelab-cache\/docker\.io\/library\/web/;
const CURRENT = { digest: 'sha256:2', cached: 'sha256:2' };
const OFFLINE = { cached: 'sha256:1', problem: 'no route' };

interface Circumstances extends Partial<CachedPull> {
  /** The error of the runtime's own pull. */
  readonly direct?: string;
  /** The error of the download of `sha256:2`. */
  readonly cache?: Error;
  /** A digest that the runtime cannot pull from the cache. */
  readonly incomplete?: string;
}

/** Pulls `web:1` with a runtime that records its calls. */
async function pull(answer: CacheAnswer, { direct, cache, incomplete, ...more }: Circumstances = {}) {
  const calls: string[] = [];
  const record = async (call: string) => void calls.push(call.replace(ALIAS, ''));
  const runtime = {
    async pullImage(image: string) {
      await record(`pull ${image}`);
      if (image.endsWith(`@${incomplete}`)) throw new Error('not found');
    },
    imageTags: async () => ({
      add: (image: string, name: string) => record(`tag ${image} ${name}`),
      remove: (name: string) => record(`untag ${name}`),
    }),
  } as unknown as Runtime;
  const opened = { failure: new AbortController().signal, [Symbol.dispose]: () => undefined };
  const download = (_: string, digest: string) =>
    cache && digest === 'sha256:2' ? Promise.reject(cache) : Promise.resolve(opened);

  const result = await new CachedPulls({ runtime, log: silentLogger }, { download } as unknown as ImageCache)
    .pull({
      image: 'web:1',
      answer,
      isOnNode: false,
      silenceMs: 1000,
      onSkip: () => undefined,
      canKeep: async () => false,
      enqueue: (_, work) => work(() => undefined),
      async pullDirectly() {
        await record('pull directly');
        if (direct !== undefined) throw new Error(direct);
        return 'the registry';
      },
      ...more,
    })
    .catch((error: Error) => `failed: ${error.message}`);
  return { result, calls };
}

test('IMAGE-3: the registry decides, even if the cache has the image', async () => {
  const calls = ['pull @sha256:2', 'pull directly', 'untag @sha256:2'];
  assert.deepEqual(await pull(CURRENT), {
    result: 'the image cache, after a check with the registry',
    calls,
  });

  for (const direct of [
    'unauthorized: incorrect username or password',
    'pull access denied',
    'failed to resolve reference "docker.io/library/timeout:1": web:1: not found',
    'failed to authorize: failed to fetch oauth token: unexpected status: 401 Unauthorized',
    'unexpected status from HEAD request to https://example.com/v2/: 403 Forbidden',
  ])
    assert.deepEqual(await pull(CURRENT, { direct }), { result: `failed: ${direct}`, calls });
});

test('during an outage, the cached version gets the name', async () => {
  for (const direct of [
    'Get "https://example.com/v2/team/authorizer/manifests/1": no such host',
    'failed to authorize: failed to fetch anonymous token: context deadline exceeded',
    'failed to authorize: failed to fetch anonymous token: unexpected status: 503 Service Unavailable',
    'failed to authorize: failed to fetch anonymous token: unexpected status: 429 Too Many Requests',
  ])
    assert.deepEqual(await pull(OFFLINE, { direct }), {
      result: `the image cache, because the pull from the registry docker.io failed: ${direct}`,
      calls: ['pull directly', 'pull @sha256:1', 'tag @sha256:1 docker.io/library/web:1', 'untag @sha256:1'],
    });

  assert.equal(
    (await pull({ problem: 'no route' }, { direct: 'no such host' })).result,
    'failed: no such host',
  );
  assert.equal((await pull(OFFLINE, { skipReason: 'timed out' })).calls.includes('pull directly'), false);
});

test("during an outage, a runtime that wants more of an index gets just its platform's image", async () => {
  const answer = { ...OFFLINE, cachedManifest: 'sha256:3' };
  const { calls } = await pull(answer, { direct: 'no such host', incomplete: 'sha256:1' });
  assert.deepEqual(calls.slice(1, 4), [
    'pull @sha256:1',
    'pull @sha256:3',
    'tag @sha256:3 docker.io/library/web:1',
  ]);
});

test("during an outage, the node's own version is not replaced", async () => {
  const { result, calls } = await pull(OFFLINE, { direct: 'no such host', canKeep: async () => true });
  assert.match(result, /^the node's existing copy, because/);
  assert.deepEqual(calls, ['pull directly']);
});

test('if the cache fails, the node pulls directly, unless the registry has stalled', async () => {
  assert.deepEqual(await pull(CURRENT, { cache: new Error('the disk is full') }), {
    result: 'the registry',
    calls: ['pull directly'],
  });

  const cache = new Error('it made no progress');
  assert.deepEqual(await pull({ digest: 'sha256:2' }, { cache }), {
    result: 'failed: it made no progress',
    calls: [],
  });
  assert.match(
    (await pull({ digest: 'sha256:2', cached: 'sha256:1' }, { cache })).result,
    /^the image cache, because/,
  );
});

test('a skipped cache or mirror is reported with its reason', async () => {
  const skipsOf = async (answer: CacheAnswer, more: Circumstances = {}) => {
    const skips: string[] = [];
    await pull(answer, { ...more, onSkip: ({ reason, message }) => skips.push(`${reason} ${message}`) });
    return skips;
  };
  assert.deepEqual(await skipsOf(CURRENT), []);
  assert.deepEqual(await skipsOf(CURRENT, { cache: new Error('the disk is full') }), [
    'ImageCacheSkipped Skipped the image cache: the disk is full',
  ]);
  assert.deepEqual(await skipsOf({ problem: 'local' }, { image: 'localhost:5000/web:1' }), []);
  // If the pull fails, the cache is beside the point, but a mirror may be the cause.
  assert.deepEqual(
    await skipsOf({ problem: '429', skippedMirrors: ['down'] }, { direct: 'toomanyrequests' }),
    ['RegistryMirrorSkipped down'],
  );
});
