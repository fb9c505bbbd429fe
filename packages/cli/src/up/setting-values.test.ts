import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseFlags } from '@kubelab/component-base';
import { extendPlan, memberCommand, membersOf, planLab, SETTING_LIST } from '@kubelab/lab/plan';
import { testAllocator } from '@kubelab/lab/testing';
import { hollowKubeletArguments } from '@kubelab/node/hollow';
import { UP_FLAGS } from './flags.ts';
import { configOfText } from './config-file.ts';
import { requestOf } from './request.ts';

function up(argv: readonly string[], current?: ReturnType<typeof planLab>) {
  const asked = requestOf('lab', parseFlags(UP_FLAGS, { argv }), { notices: [] }, current);
  const request = { ...asked, driver: asked.driver ?? 'hollow' };
  return current ? extendPlan(current, request, testAllocator()) : planLab(request, testAllocator());
}

test('the configuration file accepts exactly the keys that the settings declare', async () => {
  const keys = new Set(SETTING_LIST.flatMap(({ key }) => key?.split('.')[0] ?? []));
  await assert.rejects(configOfText('zzzzzzzzzz: 1', 'lab.yaml'), {
    hint: `valid keys: kind, apiVersion, name, ${[...keys].join(', ')}`,
  });
});

test('a flag overrides its key in the file, which overrides the default', async () => {
  const config = await configOfText('{etcd: 1, timings: repair, network: {ipFamily: dual}}', 'lab.yaml');
  const { etcd, timings, ipFamily, apiservers } = requestOf('lab', { etcd: 5 }, config, undefined);
  assert.deepEqual([etcd, timings, ipFamily, apiservers], [5, 'repair', 'dual', 2]);
});

test('an existing lab rejects or stores a new value, as the setting declares', () => {
  const lab = up(['--history=5m']);
  assert.throws(() => up(['--ip-family=dual'], lab), /has the IP family ipv4/);
  assert.throws(() => up(['--control-plane=pods'], lab), /runs as processes/);
  assert.deepEqual(
    up(['--ip-family=ipv4', '--timings=lab', '--node-cpu=4000m', '--node-memory=4096Mi'], lab),
    lab,
  );
  assert.deepEqual(up(['--kept-logs=1Mi'], lab), { ...lab, keptLogs: '1Mi' });
});

test('a value outside its declared range is rejected', () => {
  assert.throws(() => up(['--kept-logs=500MB']), { hint: /use a quantity such as 500Mi/ });
  assert.equal(up(['--kept-logs=0']).keptLogs, '0');
  assert.throws(() => up(['--nodes=1.5']), { hint: 'use an integer from 1 to 5000' });
  assert.throws(() => up(['--history=25h']), { hint: 'use a duration from 1m to 24h' });
  assert.throws(() => up(['--node-memory=1Mi']), { hint: /the minimum is 128Mi/ });
});

test('a setting reaches its component, with its default if it is not given', () => {
  const commandOf = (kind: 'apiserver' | 'node', ...argv: string[]) => {
    const plan = up(argv);
    return memberCommand(plan, membersOf(plan, kind)[0] ?? assert.fail(), { config: '', data: '' }).slice(1);
  };
  assert.ok(commandOf('apiserver').includes('--etcd-compaction-interval=1800s'));
  assert.ok(commandOf('apiserver', '--history=2m').includes('--etcd-compaction-interval=120s'));
  assert.ok(
    hollowKubeletArguments(commandOf('node', '--kept-logs=1Mi')).includes('--removed-pod-logs-max=1Mi'),
  );
});
