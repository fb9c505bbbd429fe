import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Lease } from '@kubelab/api';
import { silentLogger, startMember } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { FakeKubeClient } from '../testing/index.ts';
import { leaderElectionFlags, whileLeading } from './while-leading.ts';

test('whileLeading runs the work in only one of two instances, and the other takes over when the first stops', async () => {
  const clock = new FakeClock();
  const lease = {
    client: new FakeKubeClient({ clock }),
    name: 'work',
    onStoppedLeading: () => assert.fail('lost'),
  };
  const working = new Set<string>();
  const start = async (name: string) => {
    const work = async (signal: AbortSignal) => {
      working.add(name);
      signal.addEventListener('abort', () => working.delete(name));
    };
    const member = await startMember(
      {
        name,
        summary: '',
        flags: leaderElectionFlags,
        start: async (context) => whileLeading(context, lease, work),
      },
      [],
      { clock, log: silentLogger },
    );
    await clock.advance(0);
    return member;
  };
  const [first, second] = [await start('first'), await start('second')];
  assert.deepEqual([...working], ['first']);
  await first.stop();
  await clock.advance(3_000);
  assert.deepEqual([...working], ['second']);
  await second.stop();
  assert.equal(working.size, 0);
});

for (const isElected of [true, false])
  test(`whileLeading keeps the annotations of its Lease up to date ${isElected ? 'with' : 'without'} an election`, async (t) => {
    const clock = new FakeClock();
    const client = new FakeKubeClient({ clock });
    let note: string | undefined;
    const lease = {
      client,
      name: 'work',
      annotations: () => ({ note }),
      onStoppedLeading: () => assert.fail('lost'),
    };
    const member = await startMember(
      {
        name: 'only',
        summary: '',
        flags: leaderElectionFlags,
        start: async (context) => whileLeading(context, lease, async () => undefined),
      },
      [`--leader-elect=${isElected}`],
      { clock, log: silentLogger },
    );
    t.after(() => member.stop());
    const leaseAfter = async (value: string | undefined) => {
      note = value;
      await clock.advance(5_000);
      return client.find(Lease, 'kube-system/work');
    };

    assert.equal((await leaseAfter(undefined)) !== undefined, isElected);
    for (const value of ['a', 'b', undefined])
      assert.equal((await leaseAfter(value))?.metadata.annotations?.['note'], value);
  });
