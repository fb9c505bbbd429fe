/**
 * Runs a command where a mutant cannot harm the machine, even if it deletes the wrong folder or kills the
 * wrong process. The command gets its own user, mount, network and PID namespaces, a read-only view of the
 * files, an empty /tmp and /run, no disks in /dev, and no network but loopback.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';

/** Arguments: the one folder that stays writable, and the command. */
const SETUP = `
set -e
ip link set lo up
findmnt --raw --noheadings --output TARGET | sort -u | while read -r target; do
  target=$(printf %b "$target")
  [ "$target" = /proc ] || [ ! -e "$target" ] || mount -o remount,bind,ro "$target"
done
for path in /proc/sys /proc/sysrq-trigger; do
  [ ! -e $path ] || mount -o bind,ro $path $path
done
mount --bind "$1" "$1"
mount -o remount,bind,rw "$1"
shift

mount -t tmpfs -o mode=755 run /run
mkdir -p /run/dev/shm
for name in null zero full random urandom; do
  touch /run/dev/$name
  mount --bind /dev/$name /run/dev/$name
done
ln -s /proc/self/fd /run/dev/fd
mount --rbind /run/dev /dev
mount -t tmpfs -o size=2g tmp /tmp

# The checkout may be below /tmp.
mkdir -p "$PWD"
mount --no-canonicalize --rbind . "$PWD"
cd "$PWD"
TMPDIR=/tmp exec "$@" </dev/null
`;

export async function runInSandbox(writable: string, command: readonly string[]): Promise<number> {
  const namespaces = ['--mount', '--net', '--ipc', '--uts', '--pid', '--mount-proc', '--kill-child'];
  // The first shell reports that the user namespace exists, and waits until its IDs are mapped.
  const inner = ['unshare', ...namespaces, 'bash', '-c', SETUP, 'sandbox', writable, ...command];
  const child = spawn(
    'unshare',
    ['--user', 'sh', '-c', 'echo >&3; read _ && exec "$@" 3>&-', 'sh', ...inner],
    {
      stdio: ['pipe', 'inherit', 'inherit', 'pipe'],
    },
  );
  const exited = once(child, 'exit');
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => child.kill('SIGKILL'));

  child.stdio[3]?.once('data', () => {
    // Root maps many IDs, because some tests change the owner of files. Other users may only map their own.
    const count = process.getuid?.() === 0 ? 65_536 : 1;
    if (count === 1) writeFileSync(`/proc/${child.pid}/setgroups`, 'deny');
    writeFileSync(`/proc/${child.pid}/uid_map`, `0 ${process.getuid?.()} ${count}`);
    writeFileSync(`/proc/${child.pid}/gid_map`, `0 ${process.getgid?.()} ${count}`);
    child.stdin?.end('\n');
  });

  const [code] = await exited;
  return code ?? 1;
}
