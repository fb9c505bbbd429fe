/** Reads and replaces the files at one path of a node, which is a folder or a single file. */
import { posix } from 'node:path';
import { pack, type Place, runAt, unpack } from '../drivers/volume-archive.ts';
import { DIGEST_OF_FILES } from './claim-files.ts';

export interface FolderState {
  readonly digest: string;
  readonly isFile?: true;
  /** True if there is no file, however many folders there are. */
  readonly hasNoFiles: boolean;
  /** True if `clear` would change nothing. */
  readonly isEmpty: boolean;
}

/**
 * Sets `$path` from a root folder and the rest of the path, and `$linked` if a symbolic link is on the way. On
 * the host, such a link would lead out of the node.
 */
const RESOLVE = `path=$0$1 && shift
real=$(realpath -m "$0/") && linked=
[ "$(realpath -m "$path")" = "\${real%/}\${path#"$0"}" ] || linked=yes
`;

/** Prints the path's type, its digest, and what it contains. The arguments are `find`'s test for what to skip. */
const DESCRIBE = `${RESOLVE}[ -z "$linked" ] || { echo linked; exit; }
if [ -d "$path" ]; then cd "$path" || exit 2; entry=.; echo folder
elif [ -f "$path" ]; then cd "\${path%/*}/" || exit 2; entry=./\${path##*/}; echo file
else
  problem=$(ls -d "$path" 2>&1 >/dev/null) && exit
  case $problem in *'No such file or directory' | *'Not a directory') exit 0 ;; esac
  echo "$problem" >&2 && exit 2
fi
find "$entry" "$@" -prune -o ${DIGEST_OF_FILES}
[ "$entry" = . ] || { [ ! -s "$entry" ] || echo file; exit 0; }
find . -mindepth 1 "$@" -prune -o ! -type d ! -type s -printf file -quit
find . -mindepth 1 "$@" -prune -o -type d -empty -printf folder -quit`;

/**
 * Empties a file, or a folder except for what the arguments skip. The path itself stays, because it may be
 * mounted. `$1` is the type that the path must have afterwards, or `any`.
 */
const CLEAR = `${RESOLVE}type=$1 && shift
[ -z "$linked" ] || { echo "$path is behind a symbolic link" >&2; exit 2; }
if [ -d "$path" ]; then
  cd "$path" || exit 2
  find . -mindepth 1 "$@" -prune -o ! -type d -exec rm -f {} + &&
    find . -mindepth 1 "$@" -prune -o -type d -print0 | sort -rz | xargs -0r rmdir --ignore-fail-on-non-empty || exit 2
  [ "$type" != file ] || rmdir "$path" || exit 2
elif [ -f "$path" ]; then
  if [ "$type" = folder ]; then rm "$path"; else : >"$path"; fi || exit 2
fi
[ "$type" != any ] || [ ! -e "$path" ] || sync -f "$path"`;

const ENTRIES = `${RESOLVE}if [ -d "$path" ]; then find "$path" -mindepth 1 -maxdepth 1 -printf '%f\\0'
elif [ -s "$path" ]; then printf .
fi`;

export interface FolderAddress {
  readonly node: string;
  /** The path as the node's pods name it. */
  readonly path: string;
  readonly via: readonly string[];
  readonly root: string;
  readonly rest: string;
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

  /** Returns undefined if the path is neither a folder nor a file. */
  async describe(): Promise<FolderState | 'linked' | undefined> {
    const [type, line = '', contents = ''] = (await this.#run(DESCRIBE, this.#skipped)).split('\n');
    if (type === 'linked') return type;
    if (type !== 'folder' && type !== 'file') return undefined;
    const emptiness = { hasNoFiles: !contents.includes('file'), isEmpty: contents === '' };
    return { digest: line.slice(0, 64), ...emptiness, ...(type === 'file' && { isFile: true }) };
  }

  /** Returns the names in a folder, or `['.']` for a file that is not empty. */
  async entries(): Promise<string[]> {
    return (await this.#run(ENTRIES, [])).split('\0').filter(Boolean);
  }

  pack({ isFile }: Pick<FolderState, 'isFile'>, archive: string): Promise<void> {
    const entry = isFile ? `./${posix.basename(this.path)}` : '.';
    return pack(this.#placeFor(isFile), [...this.#tarOptions, entry], archive);
  }

  /** Prepares the path for `unpack`. Without `next`, it only removes the files. */
  async clear(next?: Pick<FolderState, 'isFile'>): Promise<void> {
    const type = next === undefined ? 'any' : next.isFile ? 'file' : 'folder';
    await this.#run(CLEAR, [type, ...this.#skipped]);
  }

  unpack({ isFile }: Pick<FolderState, 'isFile'>, archive: string): Promise<void> {
    // A single file keeps its inode, because it may be mounted.
    const options = isFile ? ['--overwrite', `./${posix.basename(this.path)}`] : this.#tarOptions;
    return unpack(this.#placeFor(isFile), options, archive);
  }

  #run(script: string, words: readonly string[]): Promise<string> {
    const { root, rest } = this.#address;
    return runAt(this.#placeFor(undefined), ['sh', '-c', script, root, rest, ...words]);
  }

  #placeFor(isFile: true | undefined): Place {
    const { via, root, rest } = this.#address;
    return { name: this.name, via, path: isFile ? posix.dirname(root + rest) : root + rest };
  }

  get #relative(): string[] {
    return this.#address.excluded.map((path) => `.${path.slice(this.path.length)}`);
  }

  get #skipped(): string[] {
    const tests = this.#relative.flatMap((path) => ['-o', '-path', path.replaceAll(/[\\*?[]/g, '\\$&')]);
    return ['(', '-false', ...tests, ')'];
  }

  get #tarOptions(): string[] {
    return ['--anchored', '--no-wildcards', ...this.#relative.map((path) => `--exclude=${path}`)];
  }
}
