import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { chooseNode, routeScript } from './host-routes.ts';

const member = (name: string, last: number, state = 'running') => ({
  member: name,
  state,
  address: state === 'running' ? `172.18.0.${last}` : '',
  gateway: '172.18.0.1',
});

suite('host routes to a lab that runs in containers', () => {
  test('host routes keep their gateway node while it is running, and fail over to another node when it exits', () => {
    const nodes = [member('lb-1', 2), member('node-2', 4), member('node-1', 3)];
    assert.equal(chooseNode(nodes, '')?.member, 'node-1');
    assert.equal(chooseNode(nodes, '172.18.0.4')?.member, 'node-2');
    const killed = [member('lb-1', 2), member('node-1', 3, 'exited'), member('node-2', 4)];
    assert.equal(chooseNode(killed, '172.18.0.3')?.member, 'node-2');
    assert.equal(chooseNode([member('lb-1', 2)], '172.18.0.3'), undefined);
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
