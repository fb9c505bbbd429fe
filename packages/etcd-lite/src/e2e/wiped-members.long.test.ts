import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { afterEach, describe, test } from 'node:test';
import { GrowingCluster } from '../testing/growing-cluster.ts';
import { Ledger } from '../testing/ledger.ts';
import { MAIN } from '../testing/processes.ts';
import { isInstalled } from '../testing/targets.ts';

const NAMES = ['m1', 'm2', 'm3'];

describe('members that lost their data', { skip: !isInstalled('etcdctl') && 'no etcdctl here' }, () => {
  let cluster: GrowingCluster;
  let ledger: Ledger | undefined;
  afterEach(async () => {
    await ledger?.stop();
    ledger = undefined;
    await cluster.stop();
  });

  test('CONF-4 a wiped member rejoins as a learner with a new id, and is promoted automatically', async () => {
    cluster = await GrowingCluster.of(NAMES);
    ledger = new Ledger(cluster, 'm1', 'm2');
    const before = await cluster.idOf('m3', 'm1');
    await cluster.wipe('m3');
    cluster.start('m3', NAMES);
    await cluster.isWhole(...NAMES);
    await ledger.stop();
    assert.ok(ledger.count > 20);
    for (const name of NAMES) await ledger.requireAll(name);
    const now = await cluster.idOf('m3', 'm1');
    assert.notEqual(now, before);
    assert.doesNotMatch(await cluster.etcdctl('m1', 'member', 'list'), new RegExp(before));
    await cluster.says(['m1', 'm2'], /assigning a new ID to a member that has lost its data/);

    // m3 keeps its new ID when it is restarted with its original flags.
    await cluster.end('m3', 'SIGTERM');
    cluster.start('m3', NAMES);
    await cluster.serves('m3');
    assert.equal(await cluster.idOf('m3', 'm1'), now);
  });

  test('CONF-4 a wiped leader rejoins after another member has been elected', async () => {
    cluster = await GrowingCluster.of(NAMES);
    const leader = await cluster.leader(...NAMES);
    const others = NAMES.filter((name) => name !== leader);
    ledger = new Ledger(cluster, ...others);
    await ledger.waitForWrites();
    await cluster.wipe(leader);
    cluster.start(leader, NAMES);
    await cluster.isWhole(...NAMES);
    await ledger.stop();
    for (const name of NAMES) await ledger.requireAll(name);
  });

  test('CONF-4 CONF-7 a wiped member does not help elect an outdated member while the up-to-date member is down', async () => {
    cluster = await GrowingCluster.of(NAMES);
    ledger = new Ledger(cluster, 'm1', 'm2');
    await cluster.end('m3');
    await ledger.waitForWrites();
    // m3 has now missed acknowledged writes. After m1 is wiped below, m3 must not be able to become the
    // leader with m1's vote.
    await cluster.end('m2');
    await ledger.stop();
    await cluster.wipe('m1');
    cluster.start('m3', NAMES);
    cluster.start('m1', NAMES);
    assert.match(
      await cluster.etcdctl('m3', '--command-timeout=3s', 'put', 'k', 'x'),
      /Error|timed out|deadline/,
    );
    cluster.start('m2', NAMES);
    await cluster.isWhole(...NAMES);
    for (const name of NAMES) await ledger.requireAll(name);
  });

  test('an initial member that first starts after the cluster has formed keeps the member ID derived from its flags', async () => {
    cluster = await GrowingCluster.create([process.execPath, MAIN]);
    await cluster.plan(...NAMES);
    cluster.start('m1', NAMES);
    cluster.start('m2', NAMES);
    await cluster.serves('m1');
    const planned = await cluster.idOf('m3', 'm1');
    cluster.start('m3', NAMES);
    await cluster.serves('m3');
    assert.equal(await cluster.idOf('m3', 'm3'), planned);
    assert.equal((await cluster.etcdctl('m1', 'member', 'list')).match(/started.*false/g)?.length, 3);
  });

  test('CONF-8 if the first member is wiped and bootstraps again, it exits and the other members keep serving', async () => {
    cluster = await GrowingCluster.create([process.execPath, MAIN], '--strict-reconfig-check=false');
    await cluster.plan(...NAMES);
    cluster.start('m1');
    await cluster.serves('m1');
    for (const [name, others] of [
      ['m2', ['m1']],
      ['m3', ['m1', 'm2']],
    ] as const) {
      await cluster.etcdctl('m1', 'member', 'add', name, `--peer-urls=${cluster.member(name).peer}`);
      cluster.start(name, others, '--initial-cluster-state=existing');
      await cluster.serves(name);
    }
    const before = await cluster.idOf('m1', 'm2');
    await cluster.wipe('m1');
    const child = cluster.start('m1');
    assert.equal(await cluster.ended(child), 1);
    await cluster.says(['m1'], /know an earlier incarnation of this member/);
    await cluster.serves('m2');

    await rm(cluster.dataDir('m1'), { recursive: true });
    cluster.start('m1', ['m2', 'm3'], '--initial-cluster-state=existing');
    await cluster.isWhole(...NAMES);
    assert.notEqual(await cluster.idOf('m1', 'm2'), before);
  });
});
