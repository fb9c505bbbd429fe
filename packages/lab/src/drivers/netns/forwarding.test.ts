import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

const ALONE = ['--map-root-user', '--net', '--mount'];
const skip = spawnSync('unshare', [...ALONE, 'true']).status !== 0 && 'needs user namespaces';

/** Returns the gaps and the resulting setting on a host that does not forward, after the shell command `prepare`. */
function onHost(prepare: string): string {
  const program = `
    import { enableForwarding, forwardingGaps } from '${import.meta.resolve('./forwarding.ts')}';
    console.log((await forwardingGaps()).map(({ feature }) => feature).join());
    await enableForwarding();`;
  const script = `f=/proc/sys/net/ipv4/ip_forward; echo 0 >$f; ${prepare}; "$0" --input-type=module -e "$1"; cat $f`;
  const { stdout, stderr } = spawnSync(
    'unshare',
    [...ALONE, 'sh', '-ec', script, process.execPath, program],
    {
      encoding: 'utf8',
    },
  );
  return stdout + stderr;
}

test("the host's forwarding is turned on, or reported as missing if it is read-only", { skip }, () => {
  assert.equal(onHost('true'), '\n1\n');
  assert.equal(onHost('mount --bind -o ro $f $f'), 'forwarding\n0\n');
});
