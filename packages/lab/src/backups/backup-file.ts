import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, createWriteStream } from 'node:fs';
import { readdir, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { attempt, errorMessage, harmless, naming } from '@kubelab/component-base';
import { renameDurably } from '@kubelab/component-base/durable-files';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { extract } from 'tar-stream';
import { isNodeName } from '../core/node-names.ts';
import { type LabPlan, MEMBER_KINDS, membersOf } from '../core/plan.ts';
import { withoutCredentials } from '../core/proxies.ts';
import { CONTROL_PLANE_MAX, DRIVER_NAMES, HOLLOW_NODES_MAX } from '../core/up-settings.ts';
import { EXACT } from '../drivers/volume-archive.ts';
import { checkTar, freeBytes, TarRefusal, type TarRules } from '../images/check-tar.ts';
import { migratePlan } from '../migrations/index.ts';
import { type DataVersion, FOLDER_ARCHIVE, isDataVersion } from '../saves/copy-data.ts';

/**
 * A backup is a gzipped tar file, so the gzip checksum detects corruption. It contains this header, the etcd
 * snapshot, the volume data, and the lab's folders, in that order.
 */
export interface BackupHeader {
  readonly format: 'kubelab-backup';
  /**
   * Version 1 only has the volumes of the built-in storage classes, in a layout that depends on the driver.
   */
  readonly version: DataVersion;
  readonly madeAt: string;
  readonly plan: LabPlan;
}

const HEADER = 'kubelab-backup.json';
export const SNAPSHOT = 'store.db';
/** The folder with the lab's data, in the same archives as in a save. */
export const DATA = 'volume-data';
/** In version 1, the folder with one archive for each Docker volume that holds persistent volume data. */
export const VOLUMES = 'volumes';
const HEADER_BYTES_MAX = 4 << 20;
const ENTRIES_MAX = 10_000_000;

interface Contents {
  readonly header: BackupHeader;
  /** The folder that holds the snapshot and the data. It must be on the backup's file system. */
  readonly scratch: string;
  readonly labFolder: string;
  /** Folders relative to the lab's folder. Missing ones are left out. */
  readonly folders: readonly string[];
}

export const scratchPrefix = (file: string) => join(dirname(file), `.${basename(file)}.kubelab-parts-`);

/** Removes the parts of a backup of this name that was interrupted. */
export async function removeLeftovers(file: string): Promise<void> {
  for (const name of await readdir(dirname(file)).catch(naming(dirname(file))))
    if (name.startsWith(basename(scratchPrefix(file)))) await removeTree(join(dirname(file), name));
}

/**
 * Writes the backup atomically and durably, readable only by its owner. Fails if `restore` would reject it.
 */
export async function writeBackup(
  path: string,
  { header, scratch, labFolder, folders }: Contents,
): Promise<void> {
  await writeFile(join(scratch, HEADER), headerText(header));
  const presentIn = (parent: string, names: readonly string[]) =>
    names.filter((name) => pathExists(join(parent, name)));
  const from = (parent: string, names: readonly string[]) => ['-C', resolve(parent), ...names];
  const tar = runTar([
    '--create',
    ...(isGnuTar() ? EXACT.create : []),
    // Copies of the user's kubeconfig, which may have the credentials of other clusters.
    '--exclude=pki/kubeconfig.*',
    '--exclude=images/saves/.lock',
    '--exclude=images/.lock',
    '--exclude=images/*.new',
    '--file=-',
    ...from(scratch, [HEADER, SNAPSHOT, ...presentIn(scratch, [DATA])]),
    ...from(labFolder, presentIn(labFolder, folders)),
  ]);

  const unfinished = join(scratch, 'backup');
  const output = createWriteStream(unfinished, { mode: 0o600, flush: true });
  const [, { code, lines }] = await Promise.all([
    pipeline(tar.child.stdout, createGzip({ level: 1 }), output).catch(naming(path)),
    tar.ended,
  ]);
  // The locks change the folders that contain them, and a push to the registry may be in progress.
  const [serious] = lines.filter(
    (line) => !/changed as we read it|removed before we read it|^tar: (Exiting|Error exit)/.test(line),
  );
  if (code !== 0 && (code !== 1 || serious !== undefined))
    throw new Error(serious ?? `tar did not finish writing ${path}`);

  await validateBackup(unfinished, { file: 'it', bytesMax: Infinity }).catch((cause: unknown) => {
    throw new Error(`${path} was not written, because it could not be restored: ${errorMessage(cause)}`, {
      cause,
    });
  });
  await renameDurably(unfinished, path).catch(naming(path));
}

/** Reads the header of a backup. Throws if the file is not a backup that this version can read. */
export async function readHeader(path: string): Promise<BackupHeader> {
  const text = await readFirstEntry(path).catch(naming(path));
  const header = attempt(
    () => JSON.parse(text ?? '') as { format?: unknown; version?: unknown; plan?: unknown },
  );
  if (header?.format !== 'kubelab-backup') throw new Error(`${path} is not a lab backup, or is damaged`);
  if (!isDataVersion(header.version))
    throw new Error(`${path} has format version ${String(header.version)}, which needs a newer kubelab`);
  if (!isPlan(header.plan)) throw new Error(`${path} is damaged: the lab's configuration is missing`);
  return { ...(header as BackupHeader), plan: migratePlan(header.plan) };
}

async function readFirstEntry(path: string): Promise<string | undefined> {
  const entries = extract();
  const source = createReadStream(path);
  let readError: Error | undefined;
  // `source` also emits the errors of later pipeline stages. Only an error from a system call means that the
  // file could not be read.
  source.once('error', (error) => (readError = 'syscall' in error ? error : undefined));
  // The pipeline is aborted after the first entry, because the rest of the file is not needed.
  const feeding = pipeline(source, createGunzip(), entries).catch(harmless('the loop below sees the error'));
  try {
    for await (const entry of entries) {
      if (entry.header.name !== HEADER) return undefined;
      if ((entry.header.size ?? 0) > HEADER_BYTES_MAX)
        throw new TarRefusal(`${path} was rejected: its lab configuration is larger than 4 MiB`);
      return (await buffer(entry)).toString('utf8');
    }
  } catch (error) {
    // Rethrow a `TarRefusal`. Any other error means that the file is truncated or is not a gzipped tar.
    if (error instanceof TarRefusal) throw error;
  } finally {
    source.destroy();
    await feeding;
  }
  if (readError !== undefined) throw readError;
  return undefined;
}

/** Validates every field of the plan that becomes part of a folder name. */
function isPlan(plan: unknown): plan is LabPlan {
  const { name, driver, members } = (plan ?? {}) as Partial<LabPlan>;
  return (
    typeof name === 'string' &&
    DRIVER_NAMES.some((known) => known === driver) &&
    Array.isArray(members) &&
    members.length <= HOLLOW_NODES_MAX + MEMBER_KINDS.length * CONTROL_PLANE_MAX &&
    members.every(
      ({ kind, index, host = 'node-1', process = 'own', node }) =>
        MEMBER_KINDS.includes(kind) &&
        Number.isSafeInteger(index) &&
        index > 0 &&
        typeof host === 'string' &&
        isNodeName(host) &&
        (node?.name === undefined ||
          (kind === 'node' && typeof node.name === 'string' && isNodeName(node.name))) &&
        /^[a-z][a-z\d-]*$/.test(process),
    )
  );
}

/**
 * Unpacks a backup into an empty folder. Nothing is unpacked if the file is corrupt, too large, or has paths
 * that escape the folder.
 */
export async function unpackBackup(path: string, folder: string): Promise<void> {
  await validateBackup(path, { file: path, bytesMax: await freeBytes(folder) });
  const exact = isGnuTar() ? EXACT.extract : [];
  const tar = runTar(['--extract', ...exact, '--preserve-permissions', '--file', '-', '-C', folder]);
  const [, { code, lines }] = await Promise.all([
    // Writing may fail, because tar exits at the end-of-archive marker. Reading must not, because tar accepts
    // input that ends between two entries.
    pipeline(createReadStream(path), createGunzip(), tar.child.stdin).catch(rethrowReadError(path)),
    tar.ended,
  ]);
  if (code !== 0)
    throw new Error(`${path} cannot be unpacked: ${lines[0] ?? `tar exited with code ${code}`}`);
  if (!pathExists(join(folder, SNAPSHOT)))
    throw new Error(`${path} is damaged: the etcd snapshot is missing`);
}

/** Checks every entry, and reads to the end of the file, where the checksum is. */
async function validateBackup(path: string, given: Pick<TarRules, 'file' | 'bytesMax'>): Promise<void> {
  const limits = { ...given, entriesMax: ENTRIES_MAX };
  const rules: TarRules = {
    ...limits,
    isOfPods: (name) => /^data\/(shared-volumes|[^/]+\/kubelet\/volumes)\/[^/]+\/./s.test(name),
    inner(archive) {
      if (new RegExp(`^(images/saves|${DATA})/.+\\.tar$`, 's').test(archive)) {
        const isOneFolder = FOLDER_ARCHIVE.test(basename(archive));
        return {
          ...limits,
          file: `${given.file} (${archive})`,
          isOfPods: (name) => (isOneFolder ? name !== '.' : /^[^/]+\/./s.test(name)),
          // A save that cannot be unpacked must not block the whole lab. A reset to it fails instead.
          mayHaveLongNames: !archive.startsWith(DATA),
        };
      }
      if (!archive.startsWith(`${VOLUMES}/`)) return undefined;
      const claims = archive === `${VOLUMES}/shared.tar` ? /^[^/]+\/./s : /^kubelet\/volumes\/[^/]+\/./s;
      return { ...limits, isOfPods: (name) => claims.test(name) };
    },
  };
  const unpacked = createGunzip();
  try {
    const reading = pipeline(createReadStream(path), unpacked).catch(harmless('checkTar sees the error too'));
    await Promise.all([checkTar(unpacked, rules), reading]);
  } catch (error) {
    if (error instanceof TarRefusal) throw error;
    rethrowReadError(path)(error);
    throw new Error(`${given.file} is damaged: ${errorMessage(error)}`, { cause: error });
  }
}

function rethrowReadError(path: string): (error: unknown) => void {
  return (error) => {
    const { syscall, code } = error as NodeJS.ErrnoException;
    // ECONNRESET comes from the socket that is tar's input.
    if ((syscall === 'open' || syscall === 'read') && code !== 'ECONNRESET') naming(path)(error);
  };
}

/**
 * Reports whether the host's tar is GNU tar. On macOS it is not, but the GNU options are not needed there,
 * because volume data is archived inside containers.
 */
function isGnuTar(): boolean {
  return spawnSync('tar', ['--version'], { encoding: 'utf8' }).stdout?.includes('GNU tar');
}

/** Runs the host's tar, which preserves the owners and links of files in volumes. */
function runTar(words: readonly string[]) {
  const child = spawn('tar', ['--numeric-owner', ...words], {
    stdio: ['pipe', 'pipe', 'pipe'],
    env: { ...process.env, LC_ALL: 'C' },
  });
  let messages = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (messages += text));
  const ended = once(child, 'close').then(([code]) => ({
    code: (code as number | null) ?? 2,
    lines: messages.split('\n').filter((line) => line !== ''),
  }));
  return { child, ended };
}

/**
 * Returns the folders that contain persistent volume data in version 1, relative to the lab's folder: one for
 * each node, and one for the volumes that all nodes share.
 */
export function volumeFolders(plan: LabPlan): string[] {
  return [
    ...membersOf(plan, 'node').map(({ name }) => `data/${name}/kubelet/volumes`),
    'data/shared-volumes',
  ];
}

/** The passwords of proxies and mirrors are left out, because they are the user's and not the lab's. */
function headerText({ plan, ...header }: BackupHeader): string {
  const registries = plan.registries && withoutCredentials(plan.registries);
  return JSON.stringify({ ...header, plan: { ...plan, registries } }, undefined, 2);
}
