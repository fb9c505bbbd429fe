/**
 * Fails one file system call of this process, or kills the process at it.
 *
 * It wraps the native functions below `node:fs`, so that it sees each step of a function such as `writeFile`.
 * These are not a public API, so `disk-faults.test.ts` checks that they still work as expected.
 */
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';

export interface DiskFault {
  /** Only calls on paths in this folder are counted. */
  readonly root: string;
  /** The name of the call, such as `rename lab/lab.json.*.new #2`. Without it, calls are only reported. */
  readonly call?: string | undefined;
  /** `fail` returns EIO instead of making the call, and `kill` sends SIGKILL just before it. */
  readonly effect?: 'fail' | 'kill';
}

type Native = (...args: unknown[]) => unknown;

/** The system call for each native function. `close` is left out. `open` becomes `create` if it can write. */
const SYSTEM_CALLS = {
  access: ['access', 'existsSync'],
  open: ['open', 'openFileHandle'],
  read: ['read', 'readBuffers', 'readFileUtf8'],
  write: ['writeBuffer', 'writeBuffers', 'writeString', 'writeFileUtf8'],
  fsync: ['fsync', 'fdatasync'],
  stat: ['stat', 'lstat', 'fstat', 'statfs'],
  scandir: ['readdir'],
  readlink: ['readlink', 'realpath'],
  mkdir: ['mkdir', 'mkdtemp'],
  rm: ['unlink', 'rmdir', 'rmSync'],
  rename: ['rename'],
  link: ['link', 'symlink'],
  copyfile: ['copyFile'],
  ftruncate: ['ftruncate'],
  chmod: ['chmod', 'fchmod'],
  chown: ['chown', 'fchown', 'lchown'],
  utime: ['utimes', 'futimes', 'lutimes'],
};
/** The parts of file names that differ between runs: UUIDs, hashes and process IDs. */
const RANDOM = new RegExp(`[\\da-f]{8}-[\\da-f-]{27}|[\\da-f]{16,}|(?<=\\.)${process.pid}\\b`, 'g');
/** O_WRONLY and O_RDWR. */
const WRITABLE = 3;

export const isWrite = (call: string) => !/^(access|open|read|stat|scandir|readlink) /.test(call);

/** Passes the name of each call to `onCall`, and injects the fault, until the result is disposed. */
export function injectDiskFault(fault: DiskFault, onCall: (call: string) => void): Disposable {
  const natives = (process as unknown as { binding(name: 'fs'): Record<string, Native> }).binding('fs');
  const originals: Record<string, Native> = {};
  const names = new CallNames(fault.root);
  for (const [syscall, functions] of Object.entries(SYSTEM_CALLS))
    for (const name of functions) {
      const original = natives[name];
      if (original === undefined) throw new Error(`this version of Node.js has no native fs.${name}`);
      originals[name] = original;
      natives[name] = (...args) => {
        const target = args[syscall === 'link' ? 1 : 0];
        const path = names.pathOf(target);
        const call = names.next(syscall === 'open' && Number(args[1]) & WRITABLE ? 'create' : syscall, path);
        if (name === 'mkdtemp') names.temporary.add(path);
        if (call !== undefined) onCall(call);
        if (call === undefined || call !== fault.call) {
          const result = original.apply(natives, args);
          return syscall === 'open' ? whenOpen(result, args, (fd) => names.open.set(fd, path)) : result;
        }
        // This function opens and writes in one call. The worst moment is after it has truncated the file.
        if (name === 'writeFileUtf8') original.apply(natives, args.with(1, ''));
        if (fault.effect === 'kill') process.kill(process.pid, 'SIGKILL');
        if (name === 'existsSync') return false;
        // Like Node, leave out the path if the file is already open.
        const hasPath = typeof target !== 'number' && !name.endsWith('Utf8');
        return fail(args, natives.kUsePromises, syscall, hasPath ? path : undefined);
      };
    }
  return { [Symbol.dispose]: () => void Object.assign(natives, originals) };
}

/** Gives each call a name that is the same in every run, even if concurrent calls change their order. */
class CallNames {
  readonly open = new Map<number, string>();
  /** The prefixes that were passed to `mkdtemp`. */
  readonly temporary = new Set<string>();
  readonly #counts = new Map<string, number>();
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  pathOf(target: unknown): string {
    return typeof target === 'number' ? (this.open.get(target) ?? '') : resolve(String(target));
  }

  next(syscall: string, path: string): string | undefined {
    if (!`${path}/`.startsWith(`${this.#root}/`)) return undefined;
    const prefix = this.temporary.values().find((each) => path.startsWith(each));
    const stable = prefix === undefined ? path : `${prefix}*${path.slice(prefix.length + 'XXXXXX'.length)}`;
    const name = `${syscall} ${stable.slice(this.#root.length + 1).replaceAll(RANDOM, '*') || '.'}`;
    const count = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, count);
    return `${name} #${count}`;
  }
}

/**
 * Returns the argument that holds the callback. Synchronous calls and calls that return a promise have none.
 */
function requestIn(args: readonly unknown[]) {
  return args.find((arg): arg is { oncomplete: Native } => arg instanceof Object && 'oncomplete' in arg);
}

function whenOpen(result: unknown, args: readonly unknown[], use: (fd: number) => void): unknown {
  if (result instanceof Promise)
    return result.then((handle: { readonly fd: number }) => {
      use(handle.fd);
      return handle;
    });
  const request = requestIn(args);
  if (request === undefined) use(Number(result));
  else {
    const done = request.oncomplete.bind(request);
    request.oncomplete = (error, fd) => {
      use(Number(fd));
      done(error, fd);
    };
  }
  return result;
}

function fail(args: readonly unknown[], usePromises: unknown, syscall: string, path?: string): unknown {
  const error = new Error(`EIO: i/o error, ${syscall}${path === undefined ? '' : ` '${path}'`}`);
  Object.assign(error, { code: 'EIO', errno: -5, syscall }, path === undefined ? {} : { path });
  if (args.includes(usePromises)) return Promise.reject(error);
  const request = requestIn(args);
  if (request === undefined) throw error;
  return void setImmediate(() => request.oncomplete(error));
}

// `runWithDiskFault` preloads this module into a process. Its children get no faults.
const preloaded = process.env.KUBELAB_TEST_DISK_FAULT;
if (preloaded !== undefined) {
  delete process.env.KUBELAB_TEST_DISK_FAULT;
  const fault = JSON.parse(preloaded) as DiskFault & { readonly log: string };
  injectDiskFault(fault, (call) => writeFileSync(fault.log, `${call}\n`, { flag: 'a' }));
}
