/** Generates folder trees with everything that makes files hard to copy, and writes and reads them. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import * as fc from 'fast-check';

type Attributes = Readonly<Record<string, string>>;
interface Owned {
  readonly mode: number;
  readonly attributes: Attributes;
}
type File = Owned & { readonly type: 'file'; readonly content: string; readonly holeBytes: number };
type Folder = Owned & { readonly type: 'folder'; readonly entries: ReadonlyMap<string, Entry> };
type Entry =
  | File
  | Folder
  | { readonly type: 'symlink'; readonly target: string }
  /** A second name for the last file in the same folder. */
  | { readonly type: 'link' }
  /** Nested folders with names of 200 bytes. */
  | { readonly type: 'deep'; readonly depth: number };

/** Names have one character for each byte. There are few of them, so that similar ones meet in a folder. */
const name = fc.oneof(
  { weight: 3, arbitrary: fc.constantFrom('caf\xe0', 'caf\xe6', 'caf\xe9') },
  fc.constantFrom('a', '-C', ' a ', 'a\\tb', '"\\', 'a\n', '*', '[a]', 'caf\xc3\xa9', '\xff'.repeat(255)),
);
const attributes = fc.dictionary(fc.constantFrom('user.a', 'user.b=%'), fc.constantFrom('00', 'ff0a3d'), {
  maxKeys: 1,
});

export const file: fc.Arbitrary<File> = fc.record({
  type: fc.constant('file'),
  mode: fc.constantFrom(0o644, 0o600, 0o4755),
  attributes,
  content: fc.string(),
  holeBytes: fc.constantFrom(0, 0, 1 << 20),
});

function folderOf(depthLeft: number): fc.Arbitrary<Folder> {
  const entry = fc.oneof(
    { weight: 3, arbitrary: file },
    {
      weight: 3,
      arbitrary: fc.record({ type: fc.constant('symlink'), target: fc.oneof(name, fc.constant('/etc')) }),
    },
    { weight: 3, arbitrary: depthLeft === 0 ? file : folderOf(depthLeft - 1) },
    fc.constant({ type: 'link' } as const),
    fc.record({ type: fc.constant('deep'), depth: fc.constantFrom(2, 16, 21) }),
  );
  return fc.record({
    type: fc.constant('folder'),
    mode: fc.constantFrom(0o755, 0o700, 0o3777),
    attributes,
    entries: fc.array(fc.tuple(name, entry), { maxLength: 4 }).map((pairs) => new Map<string, Entry>(pairs)),
  });
}
export const folder = folderOf(2);

export function hasTooLongPath(entry: Entry): boolean {
  if (entry.type === 'folder') return entry.entries.values().some(hasTooLongPath);
  return entry.type === 'deep' && entry.depth > 20;
}

/** Replaces the contents of a folder or file. The path itself stays, as it does for a pod that mounts it. */
export function write(path: string, entry: File | Folder): void {
  if (entry.type === 'folder' && fs.existsSync(path))
    execFileSync('find', [path, '-mindepth', '1', '-delete']);
  create(Buffer.from(path), entry);
}

/** Every path is relative to an open folder, because a whole path may be too long for Linux. */
function create(path: Buffer, entry: Exclude<Entry, { type: 'link' }>): void {
  if (entry.type === 'symlink') return fs.symlinkSync(Buffer.from(entry.target, 'latin1'), path);
  if (entry.type === 'deep') {
    const inner: Entry =
      entry.depth > 1 ? { ...entry, depth: entry.depth - 1 } : { type: 'symlink', target: 'a' };
    return create(path, {
      type: 'folder',
      mode: 0o755,
      attributes: {},
      entries: new Map([['d'.repeat(200), inner]]),
    });
  }

  if (entry.type === 'folder') fs.mkdirSync(path, { recursive: true });
  const fd = fs.openSync(path, entry.type === 'folder' ? 'r' : 'w');
  const opened = `/proc/${process.pid}/fd/${fd}`;
  if (entry.type === 'file') fs.writeSync(fd, entry.content, entry.holeBytes);
  else createEntries(opened, entry);
  fs.fchmodSync(fd, entry.mode);
  for (const [key, hex] of Object.entries(entry.attributes))
    execFileSync('setfattr', ['-n', key, '-v', `0x${hex}`, opened]);
  fs.closeSync(fd);
}

function createEntries(parent: string, { entries }: Folder): void {
  let lastFile: Buffer | undefined;
  for (const [each, entry] of entries) {
    const path = Buffer.from(`${parent}/${each}`, 'latin1');
    if (entry.type !== 'link') create(path, entry);
    else if (lastFile !== undefined) fs.linkSync(lastFile, path);
    if (entry.type === 'file') lastFile = path;
  }
}

/** Sets an attribute on one of the files or folders at or below the path, and changes nothing else. */
export function changeOneAttribute(path: string, index: number): void {
  const choose = 'find "$0" -maxdepth 3 ! -type l -print0 | head -zn "$1" | tail -zn 1';
  execFileSync('sh', ['-c', `${choose} | xargs -0 setfattr -n user.a -v new`, path, String(index + 1)]);
}

const READ = String.raw`find . -type d -printf '%p %m\0' -o -printf '%p %y %m %n %T@ %l\0'
find . -type f -exec sha256sum -z {} +
getfattr -RPhd -e hex . | awk '/^# file/ { file = $0; next } NF { printf "%s %s%c", file, $0, 0 }'`;

/** Describes everything below a folder, including the contents of files. */
export function read(path: string): string[] {
  const env = { ...process.env, LC_ALL: 'C' };
  const printed = execFileSync('sh', ['-c', READ], { cwd: path, env, encoding: 'latin1', stdio: 'pipe' });
  return printed.split('\0').toSorted();
}
