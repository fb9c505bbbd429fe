import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { suite, test } from 'node:test';

const skip = spawnSync('unshare', ['--mount', 'true']).status !== 0 && 'mount namespaces need root';

/**
 * A shell script that sets up a test host. Its home folder "my, home" is a separate file system, and has a
 * checkout of kubelab. It defines the function `node NAME SCRIPT`, which starts a node and runs SCRIPT on it.
 */
const MACHINE = `
set -e
mkdir "my, home" given && mount -t tmpfs tmpfs "my, home"
export top=$PWD user="$PWD/my, home" checkout="$PWD/my, home/kubelab"
mkdir -p "$checkout/packages/lab/src/drivers" && cp -R "$0" "$checkout/packages/lab/src/drivers/netns"
echo machine | tee old "$user/old" "$checkout/old" > "$checkout/packages/file"
node() {
  name=$1 data=$PWD/$home/lab/data/$1 hidden=yes KUBELAB_MOUNTS=$(printf '%s\\n' "$PWD/given" "$PWD/new") \\
    unshare --mount $options sh -c '. "$0"; eval "$1"' "$script" "$2"
}
home=. options= script=$checkout/packages/lab/src/drivers/netns/own-files.sh
`;

/**
 * Creates marker files on temporary mounts in the test's own mount namespace, so that the real host is not
 * changed.
 */
const MARKERS = `
  mount -t tmpfs tmpfs given && mkdir given/upper given/work
  mount -t overlay -o lowerdir=/etc,upperdir=given/upper,workdir=given/work overlay /etc
  for folder in /srv /mnt /var/log /usr/src; do [ ! -d $folder ] || mount -t tmpfs tmpfs $folder; done
  mkdir -p other-lab /etc/ssh /etc/ssl/certs /etc/kubernetes
  markers="/srv/marker /mnt/marker /var/log/marker /usr/src/marker /etc/ssh/marker /etc/ssl/certs/marker"
  markers="$markers /etc/kubernetes/marker $PWD/other-lab/marker"
  for path in $markers /etc/public; do echo $path > $path; done
  chmod 600 /etc/ssl/certs/marker /etc/ssh/marker
  echo marker:x:1234:1234::/:/bin/sh >> /etc/passwd
  echo 'root:marker:::::::' > /etc/shadow
  export markers
`;

/** Prints the markers and the user's files that a node can see. */
const FIND_MARKERS = `ls -d $markers "$top/old" "$user/old" "$checkout/old" 2>/dev/null
  grep -s marker /etc/passwd /etc/shadow`;

const hasUserNamespaces = spawnSync('unshare', ['--user', '--map-root-user', 'true']).status === 0;
/** The ways to run a node, with the options of `unshare` for each. */
const USERS = { root: '', ...(hasUserNamespaces && { 'a user namespace': '--user --map-root-user' }) };

function onMachine(script: string): string {
  const cwd = mkdtempSync(join(tmpdir(), 'kubelab-test-'));
  const words = ['--mount', 'sh', '-c', MACHINE + script, import.meta.dirname];
  try {
    return execFileSync('unshare', words, { cwd, encoding: 'utf8', stdio: 'pipe' });
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

suite('the files of a netns node', { skip }, () => {
  for (const [user, options] of Object.entries(USERS)) {
    test(`with ${user}, a node sees programs, kubelab's code and public settings, but none of the user's files`, () => {
      const seen = onMachine(`${MARKERS} options='${options}'
        mkdir "$checkout/packages/inner" && mount -t tmpfs tmpfs "$checkout/packages/inner"
        echo inner > "$checkout/packages/inner/file"
        node a '${FIND_MARKERS}
          cat "$checkout/packages/file" "$checkout/packages/inner/file" /etc/public; id -un; echo x | awk 1' | xargs`);
      assert.equal(seen, 'machine inner /etc/public root x\n');
    });

    test(`with ${user}, a node keeps what it wrote when it had an overlay for each of the host's file systems`, () => {
      // In a user namespace, each folder at the top had its own overlay.
      const usr = options === '' ? 'root/usr' : '$(key /usr)';
      const seen = onMachine(`${MARKERS} options='${options}'
        key() { printf %s "$1" | sha256sum | cut -c 1-12; }
        write() { mkdir -p "lab/data/a/files/$1" && echo $2 > "lab/data/a/files/$1/written"; }
        write root top; write ${usr}/share program; write "$(key /srv)" mounted
        write "$(key "$user")" home; write "$(key "$user")/kubelab/packages" code
        for run in 1 2; do
          node a '${FIND_MARKERS}
            for folder in "" /usr/share /srv "$user" "$checkout/packages"; do cat "$folder/written"; done' | xargs
        done`);
      assert.equal(seen, 'top program mounted home code\n'.repeat(2));
    });
  }

  test("a node's changes persist across its runs, and are invisible to the host and other nodes", () => {
    const paths = '/kubelab-test /etc/kubelab-test /usr/local/bin/kubelab-test';
    const seen = onMachine(`
      node a 'echo a | tee ${paths} "$user/old" >> "$checkout/packages/file"'
      node b 'cat ${paths} "$checkout/packages/file" 2>/dev/null' | xargs
      node a 'cat ${paths} "$user/old" "$checkout/packages/file"' | xargs
      cat ${paths} "$user/old" "$checkout/packages/file" 2>/dev/null | xargs`);
    assert.equal(seen, 'machine\na a a a machine a\nmachine machine\n');
  });

  test("a node with an empty resolv.conf follows the host's name servers until the user edits the file", () => {
    const seen = onMachine(`
      mkdir -p lab/data/a/etc && touch lab/data/a/etc/resolv.conf
      servers=first node a 'cat /etc/resolv.conf'
      servers=second node a 'cat /etc/resolv.conf; echo edited > /etc/resolv.conf'
      servers=third node a 'cat /etc/resolv.conf'`);
    assert.equal(seen, 'first\nsecond\nedited\n');
  });

  test("a node finds its data through a link to kubelab's home, and no other lab in an allowed folder", () => {
    const seen = onMachine(`
      mkdir -p "$checkout/packages/labs/other" && ln -s "$checkout/packages/labs" link
      home=link node a 'echo a > "$data/file"; ls "$checkout/packages/labs"'
      cat link/lab/data/a/file`);
    assert.equal(seen, 'lab\na\n');
  });

  test('a node of an installed kubelab sees kubelab, but not the project around them', () => {
    const seen = onMachine(`
      mkdir -p "$user/node_modules/dependency" && mv "$checkout" "$user/node_modules"
      script=$user/node_modules/\${script#"$user"} node a 'ls "$user" "$user/node_modules"' | grep -v : | xargs`);
    assert.equal(seen, 'node_modules kubelab\n');
  });

  test("in a lab for lessons, a node sees only the listed files of the host's /etc", () => {
    const seen = onMachine(`${MARKERS}
      KUBELAB_FOR_LESSONS=yes node a '${FIND_MARKERS}
        ls -d /etc/public /etc/shadow /var/lib/dpkg /run/kubelab/allowlist 2>/dev/null; id -un'`);
    assert.equal(seen, '/run/kubelab/allowlist\nroot\n');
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

  for (const [user, options] of Object.entries(USERS)) {
    test(`with ${user}, a node keeps its usual folders if the lab's folder does not support overlayfs`, () => {
      const files = '/root/a /home/a /mnt/a /srv/a /data/a /opt/a /var/lib/a "$user/old" /etc/a';
      const seen = onMachine(`options='${options}'
        mkdir l u w box && mount -t overlay -o lowerdir=l,upperdir=u,workdir=w overlay box
        home=box node a 'echo a | tee ${files}' 2>&1 | tail -n 2
        home=box node a 'cat ${files} "$checkout/packages/file"' 2>/dev/null | xargs
        cat "$user/old"`);
      assert.match(seen, /only last until it stops\na\na a a a a a a a machine\nmachine\n$/);
    });

    test(`with ${user}, a node lists the system files that it got from the host, and cannot change the host's`, () => {
      const seen = onMachine(`${MARKERS} options='${options}'
        node a 'echo a | tee /etc/mine /usr/bin/mine /etc/public >/dev/null; touch /.image/usr/bin/new 2>/dev/null
          cd /.image; ls -d etc/public etc/mine etc/ssh/marker usr/bin/env usr/bin/mine usr/bin/new 2>/dev/null' | xargs`);
      assert.equal(seen, 'etc/public usr/bin/env\n');
    });
  }
});
