import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UsageError } from './flags.ts';
import { silentLogger } from './log.ts';
import { type ComponentContext, type ComponentOptions, startMember } from './member.ts';

const flags = {
  id: { type: 'string', required: true, description: 'its name' },
  fail: { type: 'string', description: 'how the start fails' },
} as const;

function setUp() {
  const steps: string[] = [];
  const contexts = new Map<string, ComponentContext<typeof flags>>();
  const member: ComponentOptions<typeof flags> = {
    name: 'probe',
    summary: '',
    flags,
    async start(context) {
      const { id, fail } = context.flags;
      contexts.set(id, context);
      context.beforeStop(async () => void steps.push(`${id} prepares`));
      context.onStop(() => void steps.push(`${id} closes the store`));
      if (fail === 'throw') throw new Error('the port is taken');
      if (fail === 'fatal') context.fatal('the disk is full');
      await new Promise(setImmediate);
      context.onStop(() => void steps.push(`${id} closes the port`));
    },
  };
  const start = (argv: string[], env = {}) => startMember(member, argv, { log: silentLogger, env });
  return { steps, contexts, start };
}

test('calling stop() twice runs the hooks once: beforeStop first, then the onStop hooks in reverse order', async () => {
  const { steps, start } = setUp();
  const running = await start([], { KUBELAB_PROBE_ID: 'a' });
  await Promise.all([running.stop(), running.stop()]);
  assert.deepEqual(steps, ['a prepares', 'a closes the port', 'a closes the store']);
});

test('a fatal error stops only the component that raised it, and skips its beforeStop hook', async () => {
  const { steps, contexts, start } = setUp();
  const [a, b] = [await start(['--id=a']), await start(['--id=b'])];
  contexts.get('a')?.fatal('the lease is lost');
  assert.deepEqual([contexts.get('a')?.signal.aborted, contexts.get('b')?.signal.aborted], [true, false]);
  await a.stop();
  assert.deepEqual(steps, ['a closes the port', 'a closes the store']);
  await b.stop();
});

test('a component that fails to start releases the resources that it had already opened', async () => {
  const { steps, start } = setUp();
  await assert.rejects(start([]), UsageError);
  await assert.rejects(start(['--id=a', '--fail=throw']), /the port is taken/);
  await assert.rejects(start(['--id=b', '--fail=fatal']), /the disk is full/);
  assert.deepEqual(steps, ['a closes the store', 'b closes the store', 'b closes the port']);
});

test('the help for --config mentions YAML only if the component has its own reader', async () => {
  const member = { name: 'probe', summary: '', flags, start: async () => {} };
  const readConfig = () => ({ values: {}, ignored: [] });
  await assert.rejects(startMember(member, ['--help']), { hint: /a JSON file/ });
  await assert.rejects(startMember({ ...member, readConfig }, ['--help']), { hint: /a YAML or JSON file/ });
});
