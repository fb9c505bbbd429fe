/** Takes random files through a save, a reset, an undo, a backup and a restore, with the real scripts. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import { repetitions } from '@kubelab/component-base/testing';
import * as fc from 'fast-check';
import {
  type BackupHeader,
  DATA,
  SNAPSHOT,
  unpackBackup,
  writeBackup,
} from '../../packages/lab/src/backups/backup-file.ts';
import type { Place } from '../../packages/lab/src/drivers/volume-archive.ts';
import { copyData } from '../../packages/lab/src/saves/copy-data.ts';
import { DataRestore, type VersionedCopy } from '../../packages/lab/src/saves/restore-data.ts';
import { SaveFolder } from '../../packages/lab/src/saves/save-folder.ts';
import { changeOneAttribute, file, folder, hasTooLongPath, read, write } from './random-trees.ts';

const skip =
  (process.platform !== 'linux' && 'needs Linux') ||
  (spawnSync('setfattr', ['--version']).status !== 0 && 'needs setfattr, from the package attr');

const volumeName = fc.constantFrom('plain', 'one\\tfile', '-a b', '[a]*"', 'é\n');
const files = fc.record({ claim: folder, folder, single: file });
type Files = typeof files extends fc.Arbitrary<infer T> ? T : never;

/** A node with a claim, a `hostPath` folder and a `hostPath` file. */
class Node {
  readonly home: string;
  readonly saves: SaveFolder;
  readonly #paths: Record<keyof Files, string>;
  readonly #place: Place;
  readonly #volumes: KubeObject[];

  constructor(home: string, name: string) {
    const [root, claims] = [join(home, 'root'), join(home, 'kubelet/volumes')];
    const paths = [`/data/folders/${name}`, `/data/files/${name}`] as const;
    this.home = home;
    this.saves = new SaveFolder(join(home, 'images'));
    this.#paths = { claim: join(claims, 'pvc-1'), folder: root + paths[0], single: root + paths[1] };
    this.#volumes = paths.map((path) => ({ kind: 'PersistentVolume', spec: { local: { path } } }) as never);

    const open = async () => ({
      via: [],
      hostMounts: [],
      mountInfo: '',
      locate: (rest: string) => ({ root, rest }),
    });
    const node = { manifests: join(root, 'manifests'), ownManifests: [], hasContainers: true, open };
    this.#place = { name: 'node-1', path: claims, via: [], node };
    for (const each of [claims, join(root, 'data/files'), this.saves.path])
      mkdirSync(each, { recursive: true });
  }

  /** A number selects the file on which only an attribute changes. */
  change(next: Files | number): void {
    for (const key of ['claim', 'folder', 'single'] as const)
      if (typeof next === 'number') changeOneAttribute(this.#paths[key], next);
      else write(this.#paths[key], next[key]);
  }

  read(): string[][] {
    return [this.#paths.claim, this.#paths.folder, join(this.home, 'root/data/files')].map(read);
  }

  copyTo(target: string) {
    return copyData([this.#place], this.#volumes, target);
  }

  save(name: string) {
    const contents = { name, revision: 1, nodes: { 'node-1': {} }, objects: new Map() };
    return this.saves.write(contents, (target) => this.copyTo(target));
  }

  /** Returns the number of volumes that differed. */
  async restore(copy: VersionedCopy, source: string): Promise<number> {
    await using restore = new DataRestore(copy, source, this.#volumes);
    const changes = await restore.stage([this.#place]);
    await restore.swap(changes);
    return changes.volumes.length + changes.folders.length;
  }

  async reset(name: string): Promise<number> {
    const save = await this.saves.read(name);
    await this.saves.objectsOf(save);
    return this.restore(save, this.saves.dataOf(save));
  }
}

/**
 * Returns whether the files were saved. A save may only fail for a path that is too long, and must name it.
 */
function trySave(node: Node, name: string, { claim, folder: tree }: Files): Promise<boolean> {
  return node.save(name).then(
    () => true,
    (error: Error) => {
      if (![claim, tree].some(hasTooLongPath) || !/cannot copy "(pvc-1|\.)\//.test(error.message))
        throw error;
      return false;
    },
  );
}

async function backUpAndRestore(from: Node, to: Node, version: VersionedCopy['version']): Promise<void> {
  const [scratch, backup] = [join(from.home, 'scratch'), join(from.home, 'backup')];
  mkdirSync(join(scratch, DATA), { recursive: true });
  writeFileSync(join(scratch, SNAPSHOT), '');
  const copy = await from.copyTo(join(scratch, DATA));
  await writeBackup(backup, {
    header: { plan: {} } as BackupHeader,
    scratch,
    labFolder: from.home,
    folders: ['images'],
  });

  await unpackBackup(backup, to.home);
  await to.restore({ ...copy, version }, join(to.home, DATA));
}

async function roundTrip(home: string, name: string, first: Files, second: Files | number): Promise<void> {
  const [node, restored] = [new Node(join(home, 'a'), name), new Node(join(home, 'b'), name)];
  node.change(first);
  if (!(await trySave(node, 'first', first))) return;
  const saved = node.read();

  node.change(second);
  const hasUndo = await trySave(node, 'undo', typeof second === 'number' ? first : second);
  const changed = hasUndo ? node.read() : undefined;
  await node.reset('first');
  assert.deepEqual(node.read(), saved, 'after the reset');
  assert.equal(await node.reset('first'), 0, 'a second reset changes nothing');

  await backUpAndRestore(node, restored, (await node.saves.read('first')).version);
  assert.deepEqual(restored.read(), saved, 'after the restore');
  if (!hasUndo) return;
  await restored.reset('undo');
  assert.deepEqual(restored.read(), changed, 'after the undo');
}

test('whatever a save or a backup writes is restored exactly', { skip }, async () => {
  const property = fc.asyncProperty(
    volumeName,
    files,
    fc.oneof(files, fc.nat(5)),
    async (name, first, second) => {
      const home = mkdtempSync(join(tmpdir(), 'kubelab-trees-'));
      await roundTrip(home, name, first, second).finally(() => execFileSync('rm', ['-rf', home]));
    },
  );
  const seed = Number(process.env.SEED ?? 1);
  await fc.assert(property, { seed, numRuns: repetitions(30), endOnFailure: true });
});
