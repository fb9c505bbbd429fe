import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, rmdir } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { attempt, harmless, ifMissing, UsageError } from '@kubelab/component-base';
import { makeFolder, replaceFile, syncFolder, targetOfDraft } from '@kubelab/component-base/durable-files';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { describeDriver } from '../core/description.ts';
import { COMPOSE_LAB, type LabPlan } from '../core/plan.ts';
import type { StartedWith } from '../core/restarts.ts';
import { hasCode } from '../files.ts';
import { migratePlan, MIGRATIONS } from '../migrations/index.ts';
import { takeBriefLock } from './locks.ts';
import { readSharedDown, shareDown, sharePlan } from './shared-state.ts';

const STATE_FILE = 'lab.json';
const COPY_FILE = 'lab.copy.json';
/**
 * The files and folders that kubelab creates in a lab's folder. It removes no others. The state file is
 * removed last, because it identifies the folder as a lab.
 */
const OWN_ENTRIES = [
  'supervisor.sock',
  'processes.json',
  'proxy.json',
  'publisher.json',
  'kubeconfig',
  'pki',
  'members',
  'data',
  'logs',
  'images',
  STATE_FILE,
  COPY_FILE,
];
/**
 * Files that are worthless without their lab, and that nobody else would keep in such a folder. Finder writes
 * the last one.
 */
const SCRAPS = ['tunnels.json', 'kubeconfig.lock', '.DS_Store'];
/** The maximum length of a Unix socket's path, minus the characters that Node adds. */
const SOCKET_PATH_MAX = 100;
/** The lab's name becomes part of host names, cgroups and interfaces. */
const LAB_NAME = /^[a-z]([a-z0-9-]{0,20}[a-z0-9])?$/;

/** Half of the limit for a path on macOS. The rest is needed for the files of pods. */
const HOME_BYTES_MAX = 512;
/** Commas and colons separate paths in flags, mount options and `$KUBECONFIG`. tar interprets backslashes. */
const UNUSABLE = { 'a comma': /,/, 'a colon': /:/, 'a backslash': /\\/, 'a control character': /\p{Cc}/u };

/** The state of a lab that is kept between commands. */
export interface LabState {
  readonly version: 1;
  /** How many of the `MIGRATIONS` the lab has had. `create` assumes all of them, and `read` assumes none. */
  readonly migrations?: number;
  readonly plan: LabPlan;
  /** Members that were stopped or killed on request. They stay down until they are started. */
  readonly down: readonly string[];
  /** What the running members were started with, for those whose status does not say so. */
  readonly startedWith?: Readonly<Record<string, StartedWith>>;
  /** Set until `kubelab restore` has copied all data. Such a lab can only be removed or restored again. */
  readonly isRestoring?: true;
}

/** A lab on this machine as its driver sees it. */
export interface DriverLab {
  readonly folder: LabFolder;
  readonly plan: LabPlan;
}

/** The folder of one lab below `$KUBELAB_HOME` (default `~/.kubelab`). */
export class LabFolder {
  readonly name: string;
  readonly path: string;

  constructor(name: string, home = labHome()) {
    if (!LAB_NAME.test(name)) {
      throw new UsageError(
        `invalid lab name "${name}"`,
        'use up to 22 lowercase letters, digits and "-", starting with a letter',
      );
    }
    this.name = name;
    this.path = join(home, name);
  }

  /**
   * The kubeconfig for the user's tools. kubelab's own code uses `adminKubeconfig`, because users edit this
   * file.
   */
  get kubeconfig(): string {
    return join(this.path, 'kubeconfig');
  }
  get images(): string {
    return join(this.path, 'images');
  }
  /** The image cache, which all labs in the same home share. */
  get imageCache(): string {
    return join(dirname(this.path), '.image-cache');
  }
  /**
   * The socket of the lab's supervisor. It is in another folder if this folder's path is too long for a
   * socket.
   */
  get socket(): string {
    const near = join(this.path, 'supervisor.sock');
    if (Buffer.byteLength(near) <= SOCKET_PATH_MAX) return near;
    const digest = createHash('sha256').update(this.path).digest('hex').slice(0, 16);
    return join(tmpdir(), `kubelab-${digest}.sock`);
  }
  log(member: string): string {
    return join(this.path, 'logs', `${member}.log`);
  }
  config(member: string): string {
    return join(this.path, 'members', member);
  }
  /** Returns the path of the marker file that exists while the member is cut off from the network. */
  cutFile(member: string): string {
    return join(this.path, 'members', `${member}.cut`);
  }
  /** Returns the path of the file that shows that kubelab, and not the user, has stopped a static pod. */
  stopMark(member: string): string {
    return join(this.images, 'stopped', member);
  }
  data(member: string): string {
    return join(this.path, 'data', member);
  }

  /**
   * Throws if a new lab cannot use this path, or if the folder has files that would be mistaken for the
   * lab's.
   */
  async requireOwn(): Promise<void> {
    if (await this.isLab()) return;
    requireUsableHome(dirname(this.path));
    if (!pathExists(this.path)) return;
    if (
      [join(this.path, 'pki'), this.kubeconfig].some((path) => pathExists(path)) &&
      this.name === COMPOSE_LAB &&
      pathExists(join(this.path, '../docker-compose.yml'))
    )
      throw new UsageError(
        `${this.path} is the folder of the Compose lab`,
        'choose another --name, or another KUBELAB_HOME',
      );
    const stranger = (await readdir(this.path)).find(
      (entry) => !OWN_ENTRIES.includes(entry) && !isScrap(entry),
    );
    if (stranger === undefined) return;
    throw new UsageError(
      `${this.path} is not a lab's folder: it contains "${stranger}"`,
      `move "${stranger}" elsewhere, or choose another name or KUBELAB_HOME`,
    );
  }

  async create(state: LabState): Promise<void> {
    await this.requireOwn();
    await makeFolder(this.path, { mode: 0o700 });
    await this.#removeScraps();
    // The state is written first, because it marks the folder as a lab's.
    await this.write({ migrations: MIGRATIONS.length, ...state });
    for (const folder of ['logs', 'members', 'data', 'images']) {
      await mkdir(join(this.path, folder), { recursive: true, mode: 0o700 });
    }
  }

  /** Reports whether the folder contains a lab, that is, a state file that kubelab wrote. */
  async isLab(): Promise<boolean> {
    return (await this.readCopy()) !== undefined;
  }

  /**
   * Reports whether the folder is missing, or contains nothing but what interrupted commands leave behind.
   */
  async isVacant(): Promise<boolean> {
    const entries = (await readdir(this.path).catch(ifMissing)) ?? [];
    return entries.every(isScrap);
  }

  async #removeScraps(): Promise<void> {
    for (const entry of (await readdir(this.path)).filter(isScrap)) await removeTree(join(this.path, entry));
  }

  /**
   * Returns undefined if there is no such lab. Throws if the state file is damaged or from a newer version.
   */
  async read(): Promise<LabState | undefined> {
    const text = await this.#readText(STATE_FILE);
    if (text === undefined) return undefined;
    const state = parseState(text);
    const { version = 1, migrations = 0 } = state ?? attempt(() => JSON.parse(text) as Versions | null) ?? {};
    if (version > 1 || migrations > MIGRATIONS.length)
      throw new Error(`lab "${this.name}" is from a newer version of kubelab: update kubelab to use it`);
    if (state !== undefined)
      return isShared(state) ? { ...state, down: (await readSharedDown(this.images)) ?? state.down } : state;

    const path = join(this.path, STATE_FILE);
    const advice = (await this.isLab())
      ? `To keep them, replace the file with its copy, ${COPY_FILE} in the same folder. ` +
        `"kubelab down --name ${this.name}" deletes them with the lab`
      : 'To keep them, restore the file from a backup. Deleting the folder deletes them too';
    throw new Error(`${path} is damaged. The lab's saves and volumes are not affected. ${advice}`);
  }

  /**
   * Returns a string that changes whenever the state is written. It is much cheaper than reading the state.
   */
  stamp(): string {
    const file = statSync(join(this.path, STATE_FILE), { throwIfNoEntry: false });
    return `${file?.ino} ${file?.ctimeMs}`;
  }

  /** Reads the state, or its backup copy if it is missing or damaged. Either is enough to remove the lab. */
  async readCopy(): Promise<LabState | undefined> {
    const parse = async (file: string) => parseState((await this.#readText(file)) ?? '');
    return (await parse(STATE_FILE)) ?? (await parse(COPY_FILE));
  }

  async write(state: LabState): Promise<void> {
    await using _lock = await takeBriefLock(this.path, 'writing-state');
    await this.#write(state);
  }

  /** Changes the latest state, so that no change by a concurrent command is lost. Returns the result. */
  async update(change: (state: LabState) => LabState): Promise<LabState> {
    await using _lock = await takeBriefLock(this.path, 'writing-state');
    const before = await this.read();
    if (before === undefined) throw new Error(`lab "${this.name}" has been removed`);
    const state = change(before);
    await this.#write(state);
    return state;
  }

  async #write(state: LabState): Promise<void> {
    const text = `${JSON.stringify(state, undefined, 2)}\n`;
    for (const file of [STATE_FILE, COPY_FILE])
      await replaceFile(join(this.path, file), text, { mode: 0o600 });
    if (isShared(state))
      await Promise.all([sharePlan(this.images, state.plan), shareDown(this.images, state.down)]);
  }

  async #readText(file: string): Promise<string | undefined> {
    try {
      return await readFile(join(this.path, file), 'utf8');
    } catch (error) {
      if (hasCode(error, 'ENOENT', 'ENOTDIR')) return undefined;
      throw error;
    }
  }

  /**
   * Removes the entries that kubelab created, and the folder if it is then empty. Returns the remaining
   * entries. HOME-1: a folder without a lab's state file is never changed.
   */
  async remove(): Promise<string[]> {
    if (!(await this.isLab())) return [];
    await this.#removeScraps();
    for (const entry of OWN_ENTRIES) await removeTree(join(this.path, entry));
    await rm(this.socket, { force: true });
    const others = await readdir(this.path);
    if (others.length === 0) await rmdir(this.path);
    await syncFolder(others.length === 0 ? dirname(this.path) : this.path);
    if (others.length > 0) return others;

    // An image cache that is empty is removed with the last lab. Other labs may have it mounted.
    const entries = await readdir(dirname(this.path)).catch(harmless('at worst an empty folder remains'));
    if (entries?.length === 1) await rmdir(this.imageCache).catch(harmless('a cache with images is kept'));
    // The default home is removed with its last lab. A home that the user chose is kept.
    if (!process.env.KUBELAB_HOME)
      await rmdir(dirname(this.path)).catch(harmless('at worst an empty folder remains'));
    return [];
  }
}

/**
 * Reports whether the entry is one of `SCRAPS`, or is left from an interrupted write of one of the lab's
 * files.
 */
function isScrap(entry: string): boolean {
  // The temporary file of `writeUserFile` ends with a UUID.
  const target = targetOfDraft(entry).replace(/\.[\da-f-]{36}$/, '');
  return SCRAPS.includes(target) || (target !== entry && OWN_ENTRIES.includes(target));
}

/** Reports whether a control service in a container uses the state. A restore replaces the images folder. */
function isShared({ plan, isRestoring }: LabState): boolean {
  return describeDriver(plan.driver).needsEngine && isRestoring !== true;
}

interface Versions {
  readonly version?: number;
  readonly migrations?: number;
}

function parseState(text: string): LabState | undefined {
  const state = attempt(() => JSON.parse(text) as Partial<LabState> | null);
  if (state?.version !== 1 || !Array.isArray(state.plan?.members) || !Array.isArray(state.down))
    return undefined;

  const { migrations = 0 } = state;
  return { ...(state as LabState), migrations, plan: migratePlan(state.plan, migrations) };
}

export function labHome(env: NodeJS.ProcessEnv = process.env): string {
  return resolve(env.KUBELAB_HOME || join(homedir(), '.kubelab'));
}

function requireUsableHome(home: string): void {
  const problem =
    Buffer.byteLength(home) > HOME_BYTES_MAX
      ? `more than ${HOME_BYTES_MAX} bytes`
      : Object.entries(UNUSABLE).find(([, pattern]) => pattern.test(home))?.[0];
  if (problem === undefined) return;
  throw new UsageError(
    `cannot create a lab in ${JSON.stringify(home)}, because the path contains ${problem}`,
    'set KUBELAB_HOME (TMPDIR for createLab and crashtest) to another folder',
  );
}

function hasState(folder: string): boolean {
  try {
    return pathExists(join(folder, STATE_FILE));
  } catch (error) {
    // The home may also contain files, and folders of other users.
    if (hasCode(error, 'ENOTDIR', 'EACCES')) return false;
    throw error;
  }
}

export async function labNames(home = labHome()): Promise<string[]> {
  try {
    return (await readdir(home)).filter((name) => LAB_NAME.test(name) && hasState(join(home, name))).sort();
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return [];
    throw error;
  }
}
