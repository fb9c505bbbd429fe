import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

const ALONE = ['--map-root-user', '--net', '--mount'];
const skip =
  spawnSync('unshare', [...ALONE, 'nft', 'list', 'tables']).status !== 0 &&
  'needs user namespaces and nftables';

/** A host that does not forward. It has two labs, a LAN, and an interface that its owner has turned on. */
const HOST = `echo 0 >/proc/sys/net/ipv4/ip_forward
n=0
for name in kubelab1 kubelab2 lan owned; do
  ip link add $name up type veth peer name end-$name; ip link set end-$name up
  ip address add 192.0.2.$((n += 1))/32 dev $name
done
echo 1 >/proc/sys/net/ipv4/conf/owned/forwarding`;

/**
 * `state` has the settings of the host, the LAN and the owner's interface, and then the guarded interfaces.
 */
const PRELUDE = `
  import assert from 'node:assert/strict';
  import { execSync } from 'node:child_process';
  import { forwardingGaps, keepForwarding, releaseForwarding } from '${import.meta.resolve('./forwarding.ts')}';
  const sh = (script) => execSync(script, { encoding: 'utf8', cwd: '/proc/sys/net/ipv4' });
  const plan = (n) => ({ name: 'lab' + n, memberCidr: '10.89.' + n + '.0/24' });
  const state = () => [
    ...sh('cat ip_forward conf/lan/forwarding conf/owned/forwarding').trim().split('\\n'),
    ...(sh('nft list ruleset').match(/\\w+(?=" drop)/g) ?? []),
  ].join(' ');

  async function start(n) {
    let checked = Promise.withResolvers();
    const clock = { setTimer: (_, next) => (checked.resolve(next), { cancel() {} }) };
    const stop = keepForwarding({ clock, log: { warn: console.log } }, plan(n));
    let next = await checked.promise;
    const wait = async (seconds) => {
      while (seconds-- > 0) (checked = Promise.withResolvers()), next(), (next = await checked.promise);
    };
    return { stop, wait };
  }`;

function onHost(program: string): void {
  const script = `${HOST}\nexec "$0" --input-type=module -e "$1"`;
  const words = [...ALONE, 'sh', '-ec', script, process.execPath, PRELUDE + program];
  const { status, stdout, stderr } = spawnSync('unshare', words, { encoding: 'utf8' });
  assert.equal(status, 0, stderr);
  assert.equal(stdout, '');
}

test('interfaces forward behind the guard until the last lab stops, even one that was killed', { skip }, () =>
  onHost(`
    const [first] = [await start(1), await start(2)];
    assert.equal(state(), '0 2 1 lan');
    await first.stop();
    assert.equal(state(), '0 2 1 lan');
    await releaseForwarding(plan(2));
    assert.equal(state(), '0 0 1');`),
);

test("a lab follows other programs' changes of ip_forward, and never undoes them", { skip }, () =>
  onHost(`
    const lab = await start(1);
    sh('echo 1 >ip_forward');
    await lab.wait(1);
    assert.equal(state(), '1 1 1');
    sh('echo 0 >ip_forward');
    await lab.wait(1);
    assert.equal(state(), '0 2 2 lan owned');
    sh('echo 1 >ip_forward');
    await lab.stop();
    assert.equal(state(), '1 1 1');`),
);

test('a flushed guard is restored', { skip }, () =>
  onHost(`
    const lab = await start(1);
    await lab.wait(2);
    sh('nft flush ruleset');
    await lab.wait(5);
    assert.equal(state(), '0 2 1 lan');`),
);

test('without a packet filter, no interface but that of the lab forwards', { skip }, () =>
  onHost(`
    const { PATH } = process.env;
    process.env.PATH = sh('mount -t tmpfs tmpfs /run; ln -s $(command -v ip) /run; printf /run');
    await start(1);
    process.env.PATH = PATH;
    assert.equal(state(), '0 0 1');`),
);

test('forwarding is reported as missing if it is off and read-only', { skip }, () =>
  onHost(`
    assert.deepEqual(await forwardingGaps(), []);
    sh('mount --bind -o ro /proc/sys /proc/sys');
    assert.equal((await forwardingGaps())[0].feature, 'forwarding');`),
);
