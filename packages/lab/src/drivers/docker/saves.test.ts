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
  assert.deepEqual(hostMountsOf(mounts, [], ['etcd-1']), ['/shop']);
  assert.deepEqual(hostMountsOf(mounts, [], []), ['/etc/kubernetes', '/shop']);
});

test("DATA-1 a named volume is the user's if its files are outside the engine, unless it is the node's own", () => {
  const bound = { Driver: 'local', Options: { type: 'none', o: 'bind', device: '/home/ada/shop' } };
  const volumes = [
    { Name: '/shop', ...bound },
    { Name: '/var/lib/kubelab', ...bound },
    { Name: '/remote', Driver: 'rclone', Options: null },
    { Name: '/opt/kept', Driver: 'local', Options: null },
    { Name: '/memory', Driver: 'local', Options: { type: 'tmpfs', device: 'tmpfs' } },
  ];
  const mounts = volumes.map(({ Name }) => ({ Type: 'volume', Name, Destination: Name }));
  assert.deepEqual(hostMountsOf(mounts, volumes, []), ['/shop', '/remote']);
});
