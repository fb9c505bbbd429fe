import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite, type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { onlyPrograms } from '../testing/programs.ts';
import { chooseNode, ContainerRoutes, routeScript } from './host-routes.ts';

const member = (name: string, last: number, state = 'running') => ({
  member: name,
  state,
  address: state === 'running' ? `172.18.0.${last}` : '',
  gateway: '172.18.0.1',
});

suite('host routes to a lab that runs in containers', () => {
  test('host routes keep their gateway node while it is running, and fail over to another node when it exits', () => {
    const nodes = [member('node-2', 4), member('node-1', 3)];
    assert.equal(chooseNode(nodes, '')?.member, 'node-1');
    assert.equal(chooseNode(nodes, '172.18.0.4')?.member, 'node-2');
    const killed = [member('node-1', 3, 'exited'), member('node-2', 4)];
    assert.equal(chooseNode(killed, '172.18.0.3')?.member, 'node-2');
    assert.equal(chooseNode([member('node-1', 3, 'exited')], '172.18.0.3'), undefined);
  });

  test('labs in different networks have different route metrics', () => {
    assert.deepEqual(
      routeScript(['10.244.0.0/16', '10.96.0.0/16'], member('node-1', 3)).match(/ip route replace .*/g),
      [
        'ip route replace 10.244.0.0/16 via 172.18.0.3 metric 14608',
        'ip route replace 10.96.0.0/16 via 172.18.0.3 metric 14608',
      ],
    );
    const other = { ...member('node-1', 3), gateway: '172.19.0.1' };
    assert.match(routeScript(['10.96.0.0/16'], other), /metric 14864$/m);
  });
});

suite('the helper container that changes the host routes', () => {
  const own = { folder: '/labs/lab', image: 'kubelab', filter: [] };

  function routesWith(t: TestContext, script: string) {
    const folder = onlyPrograms(t, { docker: `echo "$3" >>calls; ${script}` });
    const levels: string[] = [];
    const log = { ...silentLogger, info: () => levels.push('info'), warn: () => levels.push('warn') };
    const calls = () => readFileSync(join(folder, 'calls'), 'utf8').trim().split('\n');
    return { routes: new ContainerRoutes(['10.96.0.0/16'], log), folder, levels, calls };
  }

  for (const [failure, expected] of [
    ['RTNETLINK answers: Operation not permitted', ['info']],
    ['Error: Nexthop has invalid gateway.', ['warn', 'warn']],
  ] as const)
    test(`"${failure}" is ${expected.length > 1 ? 'retried' : 'not retried'}`, async (t) => {
      const { routes, levels, calls } = routesWith(t, `echo '${failure}' >&2; exit 2`);

      routes.follow(own, [member('node-1', 3)]);
      await eventually('the first attempt has failed', () => levels.length > 0);
      await nextTurn();
      routes.follow(own, [member('node-1', 3)]);
      await routes.stop();

      assert.deepEqual(levels, expected);
      assert.equal(calls().length, expected.length);
    });

  test('stop waits for the running helper, and no other one is started', async (t) => {
    const { routes, folder, calls } = routesWith(t, 'until [ -e go ]; do sleep 0.01; done; touch ended');

    routes.follow(own, [member('node-1', 3)]);
    routes.follow(own, [member('node-2', 4)]);
    const stopped = routes.stop();
    writeFileSync(join(folder, 'go'), '');
    await stopped;

    assert.ok(existsSync(join(folder, 'ended')));
    assert.deepEqual(calls(), ['--label=kubelab.helper=/labs/lab']);
  });
});
