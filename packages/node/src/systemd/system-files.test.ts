import assert from 'node:assert/strict';
import type { NetworkInterfaceInfo } from 'node:os';
import { test } from 'node:test';
import { bootFiles, SSH_FILES, sshAddressFiles } from './system-files.ts';

test("SYSTEMD-1 systemd uses neither the host's watchdog, nor its kernel log, nor modprobe", () => {
  const all = Object.values(bootFiles({})).join('');
  for (const line of ['RebootWatchdogSec=off', 'ReadKMsg=no', 'Audit=', 'ExecStartPre='])
    assert.ok(all.includes(`\n${line}\n`), line);
});

test("containerd's environment file contains only the proxy variables that are not empty", () => {
  const files = bootFiles({ HTTPS_PROXY: 'http://me:a"b@proxy', HTTP_PROXY: '' });
  assert.equal(files['/run/kubelab/containerd.env'], 'HTTPS_PROXY="http://me:a\\"b@proxy"\n');
});

test("sshd's configuration includes a file of listen addresses, which omits link-local addresses", () => {
  const addresses = [
    { address: '127.0.0.1' },
    { address: '::1', scopeid: 0 },
    { address: 'fd00::4', scopeid: 0 },
    { address: 'fe80::4', scopeid: 7 },
  ];
  const path = /^Include (.+)$/m.exec(SSH_FILES['/etc/ssh/sshd_config.d/kubelab.conf'] ?? '')?.[1] ?? '';
  assert.deepEqual(sshAddressFiles(addresses as NetworkInterfaceInfo[]), {
    [path]: 'ListenAddress 127.0.0.1\nListenAddress ::1\nListenAddress fd00::4\n',
  });
});
