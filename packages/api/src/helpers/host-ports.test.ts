import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hostPortsClash, hostPortsOf } from './host-ports.ts';

const container = (port: object) => ({ name: 'a', ports: [{ containerPort: 80, ...port }] });
const taking = (port: object) => hostPortsOf({ spec: { containers: [container(port)] } });

test('host ports conflict only if the protocol matches and the addresses overlap', () => {
  const taken = taking({ hostPort: 80, hostIP: '10.0.0.1' });
  assert.equal(hostPortsClash(taking({ hostPort: 80, hostIP: '10.0.0.1', protocol: 'TCP' }), taken), true);
  assert.equal(hostPortsClash(taking({ hostPort: 80, hostIP: '' }), taken), true);
  assert.equal(hostPortsClash(taken, taking({ hostPort: 80 })), true);
  assert.equal(hostPortsClash(taking({ hostPort: 80, hostIP: '10.0.0.2' }), taken), false);
  assert.equal(hostPortsClash(taking({ hostPort: 80, protocol: 'UDP' }), taken), false);
  assert.equal(hostPortsClash(taking({ hostPort: 81 }), taken), false);
  assert.equal(hostPortsClash(taking({}), taking({})), false);
});

test("a pod's host ports include those of sidecars, but not those of regular init containers", () => {
  const initContainers = [
    container({ hostPort: 1 }),
    { ...container({ hostPort: 2 }), restartPolicy: 'Always' },
  ];
  assert.deepEqual(hostPortsOf({ spec: { containers: [], initContainers } }), [
    { ip: '0.0.0.0', protocol: 'TCP', port: 2 },
  ]);
});
