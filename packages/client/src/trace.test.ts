import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { after, test } from 'node:test';
import { ConfigMap, errors, Event, objectKey, Pod } from '@kubelab/api';
import { TRACE_HEADER, TRACE_LIMITS, type TraceNote } from '@kubelab/api/trace';
import { realClock, seededRandom, silentLogger } from '@kubelab/component-base';
import { http } from '@kubelab/component-base/http';
import { FakeClock } from '@kubelab/component-base/testing';
import { createController, runControllers } from './controller/controller.ts';
import { createInformerFactory } from './informer/factory.ts';
import { createClient } from './kube-client.ts';
import { resourcePath } from './requests.ts';
import { FakeKubeClient } from './testing/index.ts';
import { currentCauses, joinCauses, Origin, traced } from './trace.ts';
import { done, type Result } from './types.ts';

const runtime = { random: seededRandom(1), log: silentLogger };

/**
 * Starts a ConfigMap controller. For each reconcile call, `passes` records the key and the trace causes that
 * it sees after a short delay.
 */
async function startController(results: (() => Result)[] = []) {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  const informers = createInformerFactory(client, { ...runtime, clock });
  const passes: string[] = [];
  const known = () =>
    currentCauses()
      .map(({ revision }) => revision)
      .join(' ');
  const afterwards: string[] = [];
  const controller = createController(
    {
      name: 'test',
      workers: 2,
      watch: (enqueue) =>
        informers.of(ConfigMap).addHandler({
          onAdd: (map) => enqueue(objectKey(map)),
          onUpdate: (_, map) => enqueue(objectKey(map)),
        }),
      async reconcile(key) {
        await clock.sleep(100);
        passes.push(`${key} ${known()}`);
        void clock.sleep(1).then(() => afterwards.push(known()));
        return results.shift()?.() ?? done;
      },
    },
    { ...runtime, clock },
  );
  const stop = new AbortController();
  after(() => stop.abort());
  void runControllers([controller], informers, stop.signal);
  await clock.advance(10);
  let count = 0;
  const write = async (name: string) => {
    const data = { count: `${++count}` };
    const { metadata } = await client
      .create(ConfigMap, { metadata: { name, namespace: 'default' }, data })
      .catch(() => client.patch(ConfigMap, { name, namespace: 'default' }, { data }, { type: 'merge' }));
    await clock.advance(1);
    return metadata.resourceVersion;
  };
  return { clock, passes, afterwards, write };
}

test('CAUSE-1 a reconcile sees only its own trace causes, and they do not leak to concurrent or later code', async () => {
  const { clock, passes, afterwards, write } = await startController();
  const [a1, b1, a2, a3] = [await write('a'), await write('b'), await write('a'), await write('a')];
  await clock.advance(1000);
  assert.deepEqual(passes, [`default/a ${a1}`, `default/b ${b1}`, `default/a ${a2} ${a3}`]);
  assert.deepEqual(afterwards, ['', '', '']);
});

test('trace causes are kept when a reconcile is retried or requeued, until a new watch event arrives', async () => {
  const fail = () => {
    throw errors.conflict(ConfigMap, 'a');
  };
  const later = () => ({ requeueAfterMs: 1000 });
  const { clock, passes, write } = await startController([fail, later, later]);
  const first = await write('a');
  await clock.advance(1500);
  const second = await write('a');
  await clock.advance(5000);
  assert.deepEqual(
    passes,
    [first, first, first, second].map((revision) => `default/a ${revision}`),
  );
});

test('joinCauses keeps the first and the seven newest trace causes if there are more than eight', () => {
  const causes = Array.from({ length: 20 }, (_, index) => [{ revision: index + 1 }]).reduce((all, one) => [
    ...joinCauses(all, one),
  ]);
  assert.deepEqual(
    causes.map(({ revision }) => revision),
    [1, 14, 15, 16, 17, 18, 19, 20],
  );
});

test("the trace header is ASCII, has a size limit, and reports work on an object only in that object's next write", async (t) => {
  const headers: (string | undefined)[] = [];
  const server = http.createServer((request, response) => {
    headers.push(request.headers[TRACE_HEADER] as string | undefined);
    response.end('{}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const servers = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const client = createClient({ servers, userAgent: 'test' }, { ...runtime, clock: realClock });
  t.after(() => {
    client.close();
    server.close();
  });
  const web = { namespace: 'default', name: 'web' };
  await new Origin('kubelet', [{ revision: 7 }], resourcePath(Pod, web)).run(async () => {
    for (let count = 0; count < 30; count++)
      await assert.rejects(
        traced(realClock, 'image', `${count}`, () => Promise.reject(new Error('größer\n'.repeat(99)))),
      );
    await client.get(Pod, web);
    await client.create(Event, { metadata: web, involvedObject: {} });
    await client.patch(Pod, { ...web, name: 'web-2' }, {});
    await client.patch(Pod, web, {}, { subresource: 'status' });
    await client.delete(Pod, web);
  });
  await client.delete(Pod, web);
  const notes = headers.map((header) =>
    header === undefined ? undefined : (JSON.parse(header) as TraceNote),
  );
  const plain = { by: 'kubelet', causes: [{ revision: 7 }] };
  assert.deepEqual(notes.toSpliced(3, 1), [undefined, undefined, plain, plain, undefined]);
  assert.ok((headers[3]?.length ?? 0) <= TRACE_LIMITS.noteCharacters);
  assert.equal(notes[3]?.work?.at(-1)?.detail, '29');
  assert.match(notes[3]?.work?.[0]?.error ?? '', /^größer\n/);
});
