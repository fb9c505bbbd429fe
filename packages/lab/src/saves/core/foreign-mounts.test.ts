import assert from 'node:assert/strict';
import { test } from 'node:test';
import { foreignMounts } from './foreign-mounts.ts';

const DATA = '/home/me/.kubelab/lab/data/node-1';
const table = (...mounts: string[]) =>
  mounts.map((mount) => mount.replace(/^(\S+ \S+ \S+) (\S+)$/, '1 1 $1 rw - $2 source rw\n')).join('');
const own = (device: string, type: string) => [
  '0:50 / / overlay',
  `${device} ${DATA} ${DATA} ${type}`,
  `${device} ${DATA}/files/root/mnt /mnt ${type}`,
  `${device} ${DATA}/kubelet/host-files/pv /pv ${type}`,
];

test("DATA-1 a bind mount of the host's folder is foreign, and so is any share", () => {
  const mounts = table(
    ...own('8:1', 'ext4'),
    '8:1 /home/me/project /host ext4',
    '8:1 /home/me/project/db /mnt/disks/a\\040b ext4',
    '8:2 /home/me/project /mnt/disks/other ext4',
    '0:60 / /mnt/bucket fuse.gcsfuse',
  );
  assert.deepEqual(foreignMounts(mounts, ['/host'], DATA), ['/host', '/mnt/disks/a b', '/mnt/bucket']);
});

test("the node's own folders are not foreign if they are on a share, or inside a host mount", () => {
  const mounts = table(...own('0:70', 'nfs4'), '0:70 /home/me/other /mnt/share nfs4');
  assert.deepEqual(foreignMounts(mounts, [], DATA), ['/mnt/share']);

  const home = table(...own('8:1', 'ext4'), '8:1 /home/me /host ext4', '8:1 /home/me/volume /srv ext4');
  assert.deepEqual(foreignMounts(home, ['/host'], DATA), []);
});
