/** Reads and replaces the files at one path of a node, which is a folder or a single file. */
import { open } from 'node:fs/promises';
import { posix } from 'node:path';
import { pack, type Place, unpack } from '../drivers/volume-archive.ts';
import { type Detail, runFileScript } from './file-script.ts';

export interface FolderState {
  readonly digest: string;
  readonly isFile?: true;
  /** True if there is no file, however many folders there are. */
  readonly hasNoFiles: boolean;
  /** True if `clear` would change nothing. */
  readonly isEmpty: boolean;
}

/** `linked`: a symbolic link is on the way to the path. `blocked`: one of its parents is a file. */
export type Obstacle = 'linked' | 'blocked';

export const stateOf = (found: FolderState | Obstacle | undefined) =>
  typeof found === 'object' ? found : undefined;

export interface FolderAddress {
  readonly node: string;
  /** The path as the node's pods name it. */
  readonly path: string;
  readonly via: readonly string[];
  readonly root: string;
  readonly rest: string;
  /** True if the node mounts these files from here, so that the path itself must not be recreated. */
  readonly isMounted: boolean;
  /** Paths below `path` that are neither read nor changed. */
  readonly excluded: readonly string[];
}

export class HostFolder {
  readonly node: string;
  readonly path: string;
  readonly #address: FolderAddress;

  constructor(address: FolderAddress) {
    this.node = address.node;
    this.path = address.path;
    this.#address = address;
  }

  get name(): string {
    return `${this.node}:${this.path}`;
  }

  /** Returns the same folder without those of the paths that are below it. */
  without(paths: readonly string[]): HostFolder {
    const below = paths.filter((each) => each.startsWith(`${this.path}/`));
    return new HostFolder({ ...this.#address, excluded: [...this.#address.excluded, ...below] });
  }

  /** Returns undefined if the path is neither a folder nor a file. */
  async describe(detail: Detail): Promise<FolderState | Obstacle | undefined> {
    const printed = await this.#run('describe', [detail, ...this.#filter]);
    const [type, digest = '', contents = ''] = printed.split('\n');
    if (type === 'linked' || type === 'blocked') return type;
    if (type !== 'folder' && type !== 'file') return undefined;

    const emptiness = { hasNoFiles: !contents.includes('file'), isEmpty: contents === '' };
    return { digest, ...emptiness, ...(type === 'file' && { isFile: true }) };
  }

  /** Returns the names in a folder, or `['.']` for a file that is not empty. */
  async entries(): Promise<string[]> {
    return (await this.#run('entries', [])).split('\0').filter(Boolean);
  }

  pack({ isFile }: Pick<FolderState, 'isFile'>, archive: string): Promise<void> {
    const entry = isFile ? `./${posix.basename(this.path)}` : '.';
    return pack(this.#placeFor(isFile), [...this.#tarOptions, entry], archive);
  }

  /** Prepares the path for `unpack`. Without `next`, it only removes the files. */
  async clear(next?: Pick<FolderState, 'isFile'>): Promise<void> {
    const type = next === undefined ? 'any' : next.isFile ? 'file' : 'folder';
    const isParent = [...anyPath(this.#relative.flatMap(parentsOf)), '-type', 'd'];
    await this.#run('clear_path', [type, String(this.#address.isMounted), ...this.#filter, ...isParent]);
  }

  /** A single file keeps its inode, because it may be mounted. */
  async unpack({ isFile }: Pick<FolderState, 'isFile'>, archive: string): Promise<void> {
    const place = this.#placeFor(isFile);
    if (!isFile) return await unpack(place, this.#tarOptions, archive);

    await using input = await open(archive);
    await runFileScript(place, ['unpack_file', this.#address.root, this.#address.rest], input);
  }

  #run(name: string, words: readonly string[]): Promise<string> {
    const { root, rest } = this.#address;
    return runFileScript(this.#placeFor(undefined), [name, root, rest, ...words]);
  }

  #placeFor(isFile: true | undefined): Place {
    const { via, root, rest } = this.#address;
    return { name: this.name, via, path: isFile ? posix.dirname(root + rest) : root + rest };
  }

  get #relative(): string[] {
    return this.#address.excluded.map((path) => `.${path.slice(this.path.length)}`);
  }

  get #filter(): string[] {
    return [...anyPath(this.#relative), '-prune', '-o'];
  }

  get #tarOptions(): string[] {
    return ['--anchored', '--no-wildcards', ...this.#relative.map((path) => `--exclude=${path}`)];
  }
}

/** Returns the test with which `find` matches any of these paths. */
function anyPath(paths: readonly string[]): string[] {
  const tests = [...new Set(paths)].flatMap((path) => ['-o', '-path', path.replaceAll(/[\\*?[]/g, '\\$&')]);
  return ['(', '-false', ...tests, ')'];
}

function parentsOf(relative: string): string[] {
  const parent = posix.dirname(relative);
  return parent === '.' ? [] : [parent, ...parentsOf(parent)];
}
