import assert from 'node:assert/strict';
import { copyFile, mkdtemp, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { must } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { ProcessCluster } from '../testing/processes.ts';
import {
  answering,
  contents,
  etcdctl,
  fill,
  output,
  PROGRAMS,
  runProgram,
  startRestored,
} from '../testing/snapshot-tools.ts';
import { isInstalled } from '../testing/targets.ts';

const skip = !isInstalled('etcd') || !isInstalled('etcdctl') ? 'no etcd here' : false;

describe('tools for snapshots', { skip }, () => {
  let folder: string;
  /**
   * A snapshot file of an etcd-lite store, with that store's contents and revision. The tests do not modify
   * the file.
   */
  let saved: { readonly file: string; readonly contents: object; readonly revision: number };
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'etcd-restore-'));
    const file = join(folder, 'saved.db');
    const source = await ProcessCluster.start(1);
    const client = source.client();
    try {
      const endpoint = must(source.endpoints[0]);
      await answering(source);
      await fill(client);
      const { revision } = (await client.range({ key: Buffer.from('k1') })).header;
      await etcdctl(endpoint, 'snapshot', 'save', file);
      saved = { file, contents: await contents(client, endpoint), revision };
    } finally {
      client.close();
      await source.stop();
    }
  });
  after(() => rm(folder, { recursive: true, force: true }));

  test('etcdctl and etcd-lite report the same snapshot status, and both reject a modified file', async () => {
    const { file } = saved;
    const theirs = JSON.parse(
      await output(['etcdctl'], ['snapshot', 'status', file, '-w', 'json']),
    ) as Record<string, number>;
    const status = ['snapshot-status', file];
    const ours = JSON.parse(await output(PROGRAMS['etcd-lite'].serve, [...status, '-w', 'json'])) as Record<
      string,
      number
    >;
    for (const name of ['hash', 'revision', 'totalSize']) assert.equal(ours[name], theirs[name], name);
    // etcdctl 3.4 counts the entries of all buckets; newer ones count the existing keys.
    assert.equal(ours['totalKey'], 35);
    assert.match(
      await output(PROGRAMS['etcd-lite'].serve, [...status, '-w', 'table']),
      /\| +HASH \| REVISION \| TOTAL KEYS \|/,
    );

    const changed = join(folder, 'changed.db');
    await copyFile(file, changed);
    const bytes = await readFile(changed);
    bytes[200_000] = (bytes[200_000] ?? 0) ^ 1;
    await writeFile(changed, bytes);
    for (const program of ['etcd', 'etcd-lite'] as const) {
      const { code, stderr } = await runProgram(PROGRAMS[program].restore, [
        changed,
        `--data-dir=${join(folder, 'changed')}-${program}`,
      ]);
      assert.equal(code > 0, true, program);
      assert.match(stderr, /expected sha256 .*, got /, program);
    }
    await truncate(changed, 100_000);
    const args = [changed, `--data-dir=${join(folder, 'cut')}`];
    const { code, stderr } = await runProgram(PROGRAMS['etcd-lite'].restore, args);
    assert.deepEqual([code, /snapshot missing hash but --skip-hash-check=false/.test(stderr)], [1, true]);
    const skipping = await runProgram(PROGRAMS['etcd-lite'].restore, [...args, '--skip-hash-check']);
    assert.match(skipping.stderr, /cut\.db|changed\.db, page \d+ at offset \d+: the file is truncated/);
  });

  for (const [tool, size] of [
    ['etcdctl', 1],
    ['etcdctl', 3],
    ['etcdutl', 1],
  ] as const)
    test(`a cluster of ${size} starts from the directories that "${tool} snapshot restore" has written`, {
      skip: isInstalled(tool) ? false : `${tool} is not installed`,
    }, async () => {
      await using cleanup = new AsyncDisposableStack();
      const restored = await ProcessCluster.startWith(size, {
        program: PROGRAMS['etcd-lite'].serve,
        async prepare(given) {
          // For a single-member cluster, pass only `--data-dir` to the restore command, as the Kubernetes
          // documentation does.
          const wanted = size === 1 ? /^--data-dir/ : /^--(data-dir|name|initial-)/;
          await output(
            [tool, 'snapshot', 'restore'],
            [saved.file, ...given.filter((flag) => wanted.test(flag))],
          );
        },
      });
      const ours = restored.client();
      cleanup.defer(() => restored.stop());
      cleanup.defer(() => ours.close());
      await answering(restored);
      assert.deepEqual(await contents(ours, must(restored.endpoints[0])), saved.contents);
    });

  test('an etcd data directory is detected, and the command in the error message converts it', async () => {
    const etcd = await ProcessCluster.startWith(1, { program: PROGRAMS.etcd.serve });
    const name = must(etcd.members[0]).name;
    const client = etcd.client();
    try {
      await answering(etcd);
      await fill(client);
      const expected = await contents(client, must(etcd.endpoints[0]));
      await etcd.end(name, 'SIGTERM');
      const dataDir = join(etcd.folder, name);
      const refused = await runProgram(PROGRAMS['etcd-lite'].serve, [
        `--name=${name}`,
        `--data-dir=${dataDir}`,
      ]);
      assert.equal(refused.code, 1);
      assert.match(
        refused.stderr,
        /contains data in etcd's format .*kubelab etcd-lite restore .*--skip-hash-check/,
      );
      const converted = await startRestored('etcd-lite', join(dataDir, 'member', 'snap', 'db'), {
        flags: ['--skip-hash-check'],
      });
      const ours = converted.client();
      try {
        assert.deepEqual(await contents(ours, must(converted.endpoints[0])), expected);
      } finally {
        ours.close();
        await converted.stop();
      }
    } finally {
      client.close();
      await etcd.stop();
    }
  });

  test('a member exits with "cluster ID mismatch" if only its peers were restored from a snapshot', async () => {
    const file = join(folder, 'mixed.db');
    const source = await ProcessCluster.start(1);
    try {
      await answering(source);
      await etcdctl(must(source.endpoints[0]), 'put', 'k', 'v');
      await etcdctl(must(source.endpoints[0]), 'snapshot', 'save', file);
    } finally {
      await source.stop();
    }
    const restored = await ProcessCluster.startWith(3, {
      prepare: async (flags, name) => {
        const words = flags.filter((flag) => !flag.includes('client-urls') && !flag.includes('listen-peer'));
        if (name !== 'etcd-3') await output(PROGRAMS['etcd-lite'].restore, [file, ...words]);
      },
    });
    try {
      const two = restored.endpoints.slice(0, 2);
      await answering(restored, two);
      for (const endpoint of two) assert.equal(await etcdctl(endpoint, 'get', 'k'), 'k\nv\n');
      const third = must(restored.members[2]);
      await eventually('the third gives up', () => (third.child?.exitCode ?? null) !== null, 20_000);
      assert.match(restored.terminationMessages(third.name), /cluster ID mismatch/);
    } finally {
      await restored.stop();
    }
  });

  test('restoring with --bump-revision and --mark-compacted forces watchers of older revisions to relist', async () => {
    const { file, revision } = saved;
    const flags = ['--bump-revision=1000000', '--mark-compacted'];
    const restored = await startRestored('etcd-lite', file, { flags });
    const ours = restored.client();
    try {
      const raised = revision + 1_000_000;
      const { header } = await ours.range({ key: Buffer.from('k1') });
      assert.equal(header.revision, raised);
      for (const endpoint of restored.endpoints) {
        const words = [`--endpoints=${endpoint.slice(7)}`, 'watch', 'k1', `--rev=${revision + 1}`];
        const { code, stdout, stderr } = await runProgram(['etcdctl'], words);
        assert.notEqual(code, 0);
        assert.match(stdout + stderr, /required revision has been compacted/);
      }
      assert.equal((await ours.put({ key: Buffer.from('k1') })).header.revision, raised + 1);
    } finally {
      ours.close();
      await restored.stop();
    }
  });
});
