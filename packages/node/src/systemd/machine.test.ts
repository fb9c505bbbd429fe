import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { run } from '@kubelab/lab/processes';

const skip = process.platform === 'linux' ? false : 'needs GNU tools';
const CONFIG = 'var/lib/kubelet/config.yaml';
const PROGRAM = 'usr/bin/kubelet';
/** A fake systemctl that records its calls. A unit is inactive while the file `inactive-<unit>` exists. */
const SYSTEMCTL = `#!/bin/sh
case $1 in
  is-system-running) echo running ;;
  is-active) [ -e "inactive-$2" ] && echo inactive || echo active ;;
  *) echo "$*" >>calls ;;
esac`;

/** Creates a folder that acts as a node's root file system, with the default files installed. */
async function fakeNode(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'kubelab-machine-'));
  t.after(() => rmSync(root, { recursive: true }));
  const at = (path: string) => join(root, path);
  const write = (path: string, text: string, mode = 0o644) => {
    mkdirSync(dirname(at(path)), { recursive: true });
    writeFileSync(at(path), text, { mode });
  };
  const words = [
    'env',
    `KUBELAB_ROOT=${root}`,
    `PATH=${at('bin')}:${process.env.PATH}`,
    'bash',
    join(import.meta.dirname, 'machine.sh'),
  ];
  const machine = (args: readonly string[], input?: string) => run([...words, ...args], input);
  const install = (text: string) => {
    for (const path of [CONFIG, PROGRAM]) write(`run/kubelab/defaults/${path}`, text, 0o755);
    return machine(['install']);
  };
  write('bin/systemctl', SYSTEMCTL, 0o755);
  write('bin/pkill', '#!/bin/sh\necho pkill >>calls', 0o755);
  write('etc/kubernetes/manifests/etcd.yaml', 'etcd');
  await install('one');
  return { at, write, machine, install, read: (path: string) => readFileSync(at(path), 'utf8') };
}

test('SYSTEMD-2 installing new defaults replaces only the files that the user has neither edited nor deleted', {
  skip,
}, async (t) => {
  const { at, write, read, install } = await fakeNode(t);
  write(CONFIG, 'edited');
  await install('two');
  assert.deepEqual([read(CONFIG), read(PROGRAM)], ['edited', 'two']);
  rmSync(at(PROGRAM));
  await install('three');
  assert.equal(existsSync(at(PROGRAM)), false);
  // Simulate a new container, which has only the files on the volume.
  rmSync(at('etc/kubelab-installed'));
  await install('three');
  assert.deepEqual([read(CONFIG), read(PROGRAM)], ['edited', 'three']);
});

test('a restore undoes edits, deletions and additions, and leaves mounts from the host alone', {
  skip,
}, async (t) => {
  const { at, write, read, machine } = await fakeNode(t);
  const saved = await machine(['save']);
  assert.equal(await machine(['restore'], saved), '');
  assert.equal(existsSync(at('calls')), false);

  write(CONFIG, 'edited');
  rmSync(at(PROGRAM));
  write('etc/systemd/system/kubelet.service.d/my override.conf', '');
  symlinkSync('missing', at('etc/systemd/system/containerd.service'));
  assert.notEqual(await machine(['save']), saved);
  await machine(['restore'], saved);
  assert.equal(await machine(['save']), saved);
  assert.deepEqual([read(CONFIG), statSync(at(PROGRAM)).mode & 0o100], ['one', 0o100]);
  assert.match(read('calls'), /^stop kubelet\ndaemon-reload\n[^]*restart containerd\nrestart kubelet\n/);

  write('etc/containerd/certs.d/hosts.toml', 'of the host');
  rmSync(at('etc/kubernetes/manifests'), { recursive: true });
  await machine(['restore', '/etc/containerd/certs.d'], saved);
  assert.deepEqual(
    [read('etc/containerd/certs.d/hosts.toml'), read('etc/kubernetes/manifests/etcd.yaml')],
    ['of the host', 'etcd'],
  );
  assert.match(read('calls'), /pkill/);
});

test('restoring a node does not downgrade default config files or start systemd units that were inactive', {
  skip,
}, async (t) => {
  const { at, write, read, machine, install } = await fakeNode(t);
  write('inactive-kubelet', '');
  const saved = await machine(['save']);
  rmSync(at('inactive-kubelet'));
  await install('two');
  await machine(['restore'], saved);
  assert.equal(read(CONFIG), 'two');
  assert.doesNotMatch(read('calls'), /start kubelet\n/);
});
