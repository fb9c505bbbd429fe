import assert from 'node:assert/strict';
import { test } from 'node:test';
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
