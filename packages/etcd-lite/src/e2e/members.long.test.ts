import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { GrowingCluster } from '../testing/growing-cluster.ts';
import { MAIN, type Program } from '../testing/processes.ts';
import { isInstalled } from '../testing/targets.ts';

const PROGRAMS: readonly Program[] = [['etcd'], [process.execPath, MAIN]];
const EXISTING = '--initial-cluster-state=existing';

/**
 * Normalizes etcdctl's output for comparison. Sorts the members, because their ids are partly random. Masks
 * the ports and memory addresses that newer etcdctl versions print in warnings. Drops the retry warnings
 * about learners, because they depend on the server. Only etcd 3.4 rejects a request to a learner with a code
 * that causes these retries. Later releases and etcd-lite do not.
 */
function comparable(text: string): string {
  const lines = text
    .replaceAll(/0x[0-9a-f]{6,}/g, '0x…')
    .replaceAll(/LocalAddr: '[^']*'/g, 'LocalAddr: …')
    .split('\n')
    .filter((line) => !/"warn".*not supported for learner/.test(line));
  const sorted = lines.map((line) =>
    line.replace(/(?<=ETCD_INITIAL_CLUSTER=").*(?=")/, (all) => all.split(',').sort().join(',')).trim(),
  );
  return sorted.sort().join('\n');
}

/** Returns etcdctl's output lines, without its retry warnings. */
function answerLines(text: string): string[] {
  return text.split(/\n+/).filter((line) => line !== '' && !line.startsWith('{"level":"warn"'));
}

/**
 * Adds members to a cluster one by one, and returns etcdctl's output for each step. `program` selects etcd or
 * etcd-lite.
 */
async function story(program: Program): Promise<string[]> {
  const cluster = await GrowingCluster.create(program);
  const told: string[] = [];
  const tell = async (at: string, ...args: string[]): Promise<void> => {
    const text = comparable(cluster.plain(await cluster.etcdctl(at, ...args)));
    told.push(`${args.map((arg) => cluster.plain(arg)).join(' ')}\n${text}`);
  };
  try {
    await cluster.plan('m1', 'm2', 'm3');
    cluster.start('m1');
    await eventually(
      'the first member',
      async () => /OK/.test(await cluster.etcdctl('m1', 'put', 'k', 'v')),
      20_000,
    );
    const one = await cluster.idOf('m1', 'm1');
    await tell('m1', 'member', 'list');
    await tell('m1', 'member', 'add', 'm2', `--peer-urls=${cluster.member('m1').peer}`);
    await tell('m1', 'member', 'remove', '1234567890123');
    await tell('m1', 'member', 'promote', '1234567890123');
    await tell('m1', 'member', 'promote', one);
    await tell('m1', 'member', 'remove', one);
    await tell('m1', 'member', 'update', '1234567890123', '--peer-urls=http://127.0.0.1:1');
    await tell('m1', 'member', 'add', 'm2', '--learner', `--peer-urls=${cluster.member('m2').peer}`);
    const two = await cluster.idOf('m2', 'm1');
    await tell('m1', 'member', 'list');
    await tell('m1', 'member', 'add', 'm3', '--learner', `--peer-urls=${cluster.member('m3').peer}`);
    await tell('m1', 'member', 'promote', two);
    await tell('m1', 'move-leader', two);

    cluster.start('m2', ['m1'], EXISTING);
    const read = (): Promise<string> => cluster.etcdctl('m2', 'get', '--consistency=s', 'k');
    await eventually('the learner has the data', async () => (await read()).startsWith('k\nv'), 20_000);
    await tell('m2', 'get', 'k');
    await tell('m2', 'get', '--consistency=s', 'k');
    await tell('m2', 'put', 'k', 'w');
    await tell('m2', 'lease', 'grant', '60');
    await tell('m2', 'member', 'list');
    await tell('m2', 'compaction', '1');
    await eventually('the learner has published itself', async () =>
      /started, m2/.test(await cluster.etcdctl('m1', 'member', 'list')),
    );
    await tell('m1', 'member', 'list');
    await tell('m1', 'member', 'promote', two);
    await tell('m1', 'member', 'list');
    await eventually('the promoted member serves', async () =>
      (await cluster.etcdctl('m2', 'get', 'k')).startsWith('k\nv'),
    );
    await tell('m1', 'member', 'update', two, '--peer-urls=http://127.0.0.1:1');
    await tell('m1', 'member', 'update', two, `--peer-urls=${cluster.member('m2').peer}`);
    await tell('m2', 'member', 'update', two, `--peer-urls=${cluster.member('m1').peer}`);
    await tell('m2', 'put', 'k', 'x');
    return told;
  } finally {
    await cluster.stop();
  }
}

describe('etcdctl member …', { skip: !isInstalled('etcd') && 'no etcd here' }, () => {
  test('etcdctl member commands print the same output and errors for etcd-lite as for the installed etcd', async () => {
    const [theirs = [], ours = []] = await Promise.all(PROGRAMS.map(story));
    assert.deepEqual(ours, theirs);
  });
});

describe('a cluster that grows and shrinks', { concurrency: 2 }, () => {
  for (const program of PROGRAMS) {
    describe(`${program[0].replace(/^.*\//, '')} ${program.length > 1 ? 'etcd-lite' : ''}`, {
      skip: !isInstalled(program[0]) && `${program[0]} is not installed`,
      concurrency: 1,
    }, () => {
      let cluster: GrowingCluster;
      before(async () => {
        cluster = await GrowingCluster.create(program);
        await cluster.plan('m1', 'm2', 'm3', 'm4', 'm5');
      });
      after(() => cluster.stop());

      /**
       * Adds a member, retrying until the cluster accepts it. etcd rejects the request until the existing
       * members have been connected to each other for a few seconds.
       */
      async function grow(name: string, existing: readonly string[]): Promise<void> {
        const peer = `--peer-urls=${cluster.member(name).peer}`;
        await eventually(
          `${name} is added`,
          async () => {
            const said = await cluster.etcdctl('m1', 'member', 'add', name, peer);
            // A request that timed out may still have added the member.
            return /added to cluster|Peer URLs already exists/.test(said);
          },
          30_000,
          300,
        );
        cluster.start(name, existing, EXISTING);
        const serves = async (): Promise<boolean> =>
          (await cluster.etcdctl(name, 'get', 'k')).startsWith('k\n');
        await eventually(`${name} serves`, serves, 30_000, 200);
      }

      test('grows from one member to five and shrinks to three without losing a write', async () => {
        cluster.start('m1');
        await eventually('m1', async () => /OK/.test(await cluster.etcdctl('m1', 'put', 'k', '1')), 20_000);
        const names = ['m1'];
        for (const name of ['m2', 'm3', 'm4', 'm5']) {
          await grow(name, names);
          names.push(name);
          const put = async (): Promise<boolean> =>
            (await cluster.etcdctl(name, 'put', `by-${name}`, '1')).startsWith('OK');
          await eventually(`${name} writes`, put);
        }
        assert.equal(answerLines(await cluster.etcdctl('m5', 'member', 'list')).length, 5);
        for (const gone of ['m1', 'm2']) {
          const { child } = cluster.member(gone);
          const id = await cluster.idOf(gone, 'm5');
          await eventually(
            `${gone} is removed`,
            async () =>
              /removed from|member not found/.test(await cluster.etcdctl('m5', 'member', 'remove', id)),
            30_000,
            300,
          );
          assert.ok(child);
          assert.equal(await cluster.ended(child), 0, 'a removed member exits');
          await cluster.says([gone], /the member has been permanently removed from the cluster/);
        }
        let all = '';
        await eventually('a leader', async () => {
          all = await cluster.etcdctl('m5', 'get', '--keys-only', '--prefix', 'by-');
          return /by-/.test(all);
        });
        assert.deepEqual(answerLines(all), ['by-m2', 'by-m3', 'by-m4', 'by-m5']);
        assert.equal(answerLines(await cluster.etcdctl('m4', 'member', 'list')).length, 3);
      });

      test('a removed member that is started with its old data exits with code 0', async () => {
        const child = cluster.start('m2', ['m1'], EXISTING);
        const code = await cluster.ended(child);

        // In etcd, the normal exit races with a listener that reports the stopped server as a fatal error.
        const isEtcd = program.length === 1;
        if (isEtcd && code === 1) await cluster.says(['m2'], /listener failed.*server is stopping/);
        else assert.equal(code, 0);
      });
    });
  }
});
