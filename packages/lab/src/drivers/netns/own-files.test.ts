import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { suite, test } from 'node:test';

const skip = spawnSync('unshare', ['--mount', 'true']).status !== 0 && 'mount namespaces need root';

/**
 * A shell script that sets up a test host, with a separate file system mounted on a folder named "my, home". It defines the function
 * `node NAME SCRIPT`, which starts a node and runs SCRIPT on it.
 */
const MACHINE = `
set -e
mkdir "my, home" given && mount -t tmpfs -o mode=1777 tmpfs "my, home"
echo machine | tee old > "my, home/old"
node() {
  name=$1 data=$PWD/$home/lab/data/$1 hidden=yes KUBELAB_MOUNTS=$(printf '%s\\n' "$PWD/given" "$PWD/new") \\
    unshare --mount sh -c '. "$0"; eval "$1"' "$script" "$2"
}
home=. script=$0
`;

function onMachine(script: string): string {
  const cwd = mkdtempSync(join(tmpdir(), 'kubelab-test-'));
  const words = ['--mount', 'sh', '-c', MACHINE + script, join(import.meta.dirname, 'own-files.sh')];
  try {
    return execFileSync('unshare', words, { cwd, encoding: 'utf8', stdio: 'pipe' });
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

suite('the files of a netns node', { skip }, () => {
  test("a node's files start as a copy of the host's, and its changes are invisible to the host and other nodes", () => {
    const seen = onMachine(`
      node a 'echo a | tee -a old >> "my, home/old"; stat -c %a "my, home"'
      node b 'rm old; cat "my, home/old"'
      node a 'cat old "my, home/old"' | xargs
      cat old "my, home/old" | xargs`);
    assert.equal(seen, '1777\nmachine\nmachine a machine a\nmachine machine\n');
  });

  test("a node's sysfs lists its own interfaces, and its /sys/fs/bpf is not shared with the host or other nodes", () => {
    const seen = onMachine(`
      mount -t tmpfs tmpfs /sys/fs/bpf && mkdir /sys/fs/bpf/host
      data=$PWD/lab/data/a name=a hidden=yes unshare --mount --net sh -c '. "$0"
        ip link add of-node type bridge; ls -d /sys/class/net/of-node; mkdir /sys/fs/bpf/a; ls /sys/fs/bpf' "$script"
      node b 'ls /sys/fs/bpf'; ls /sys/fs/bpf`);
    // The kernel may preload files with the extension .debug into a new bpffs.
    assert.equal(seen.replaceAll(/^.*\.debug\n/gm, ''), '/sys/class/net/of-node\na\nhost\n');
  });

  test('a node can write to host folders through mounts, and a missing host folder is created', () => {
    const write = 'echo one > /run/kubelab/mounts/0/f; echo two > /run/kubelab/mounts/1/f';
    assert.equal(onMachine(`node a '${write}'; cat given/f new/f`), 'one\ntwo\n');
  });

  test("a node's file changes are stored in memory if the lab's folder does not support overlayfs", () => {
    const seen = onMachine(`
      mkdir l u w box && mount -t overlay -o lowerdir=l,upperdir=u,workdir=w overlay box
      home=box node a 'echo a > old; cat old' 2>&1 | tail -n 2
      cat old`);
    assert.match(seen, /only lasts until it stops\na\nmachine\n$/);
  });
});

suite("a node's files in a lesson lab", { skip }, () => {
  /** Creates marker files on temporary mounts in the test's own mount namespace, so that the real host is not changed. */
  const MARKERS = `
    mkdir code code/inner && mount -t tmpfs tmpfs given && mkdir given/upper given/work
    mount -t overlay -o lowerdir=/etc,upperdir=given/upper,workdir=given/work overlay /etc
    for folder in /srv /mnt /var/log /usr/src; do [ ! -d $folder ] || mount -t tmpfs tmpfs $folder; done
    mount -t tmpfs tmpfs code/inner
    mkdir -p other-lab /etc/ssh /etc/ssl/certs
    markers="/srv/marker /mnt/marker /var/log/marker /usr/src/marker /etc/marker /etc/ssh/marker /etc/ssl/certs/marker $PWD/other-lab/marker"
    for path in $markers code/file code/inner/file; do echo $path > $path; done
    chmod 600 /etc/ssl/certs/marker
    echo marker:x:1234:1234::/:/bin/sh >> /etc/passwd
    export markers KUBELAB_ALLOWED=$PWD/code top=$PWD
  `;

  test("with an allowlist, a node sees only the host's programs and the allowlisted paths", () => {
    const seen = onMachine(`${MARKERS}
      node a 'ls -d $markers /etc/shadow "$top/old" "$top/my, home" 2>/dev/null; grep marker /etc/passwd
        cat "$top/code/file" "$top/code/inner/file"; id -un; echo x | awk 1; ls /run/kubelab/allowlist'`);
    assert.equal(seen, 'code/file\ncode/inner/file\nroot\nx\n/run/kubelab/allowlist\n');
  });

  test("with an allowlist, a node's file changes persist across its runs and do not affect the host", () => {
    const paths = '/kubelab-test /etc/kubelab-test /usr/local/bin/kubelab-test';
    const seen = onMachine(`${MARKERS}
      node a 'echo a | tee ${paths} >> "$top/code/file"'
      node a 'cat ${paths} "$top/code/file"' | xargs
      cat code/file ${paths} 2>/dev/null || true`);
    assert.equal(seen, 'a a a code/file a\ncode/file\n');
  });
});
