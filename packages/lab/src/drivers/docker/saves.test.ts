import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hostMountsOf } from './saves.ts';

test("DATA-1 a control-plane node's /etc/kubernetes is not a mount of the user, whatever its source is", () => {
  const Source = '/run/desktop/mnt/host/wsl/docker-desktop-bind-mounts/Ubuntu/5f3c';
  const mounts = [
    { Type: 'bind', Source, Destination: '/etc/kubernetes' },
    { Type: 'bind', Source, Destination: '/shop' },
    { Type: 'volume', Source, Destination: '/var' },
  ];
  assert.deepEqual(hostMountsOf(mounts, ['etcd-1']), ['/shop']);
  assert.deepEqual(hostMountsOf(mounts, []), ['/etc/kubernetes', '/shop']);
});
