import {
  closeSync,
  copyFileSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  truncateSync,
  writeSync,
} from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import type { Clock } from '@kubelab/component-base';
import { hasCode } from '@kubelab/component-base/errors';

export interface LogFileOptions {
  /** `-` means standard output. */
  readonly path: string;
  /** Size in megabytes after which a new file is started; 0 for no limit. */
  readonly maxSize: number;
  /** Number of old files to keep; 0 for all. */
  readonly maxBackups: number;
  /** Number of days to keep old files; 0 keeps them forever. */
  readonly maxAge: number;
}

const DAY_MS = 86_400_000;
const STDOUT = 1;

/**
 * A log file that is rotated when it becomes too large. As in upstream, the names of old files contain the
 * time.
 */
export class LogFile {
  readonly #options: LogFileOptions;
  readonly #clock: Clock;
  #descriptor: number;
  #bytes: number;

  constructor(options: LogFileOptions, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
    if (options.path !== '-') mkdirSync(dirname(options.path), { recursive: true });
    [this.#descriptor, this.#bytes] = this.#open();
  }

  /** Appends a line synchronously, so that no response is sent before its request is logged. */
  write(line: string): void {
    const bytes = Buffer.from(`${line}\n`);
    const { maxSize, path } = this.#options;
    const isFull = maxSize > 0 && this.#bytes > 0 && this.#bytes + bytes.length > maxSize * 1024 * 1024;
    // Only rotate regular files. Rotation renames the path, which must not happen to a device, a pipe or a
    // symlink such as /dev/stdout.
    if (isFull && path !== '-' && lstatSync(path, { throwIfNoEntry: false })?.isFile() === true)
      this.#rotate();
    for (let at = 0; at < bytes.length;) at += writeSync(this.#descriptor, bytes, at);
    this.#bytes += bytes.length;
  }

  close(): void {
    if (this.#descriptor !== STDOUT) closeSync(this.#descriptor);
  }

  #open(): [number, number] {
    if (this.#options.path === '-') return [STDOUT, 0];
    const descriptor = openSync(this.#options.path, 'a', 0o600);
    return [descriptor, fstatSync(descriptor).size];
  }

  #rotate(): void {
    const { path, maxBackups, maxAge } = this.#options;
    const extension = extname(path);
    const stem = basename(path, extension);
    const time = new Date(this.#clock.now()).toISOString().slice(0, -1).replaceAll(':', '-');
    const backup = join(dirname(path), `${stem}-${time}${extension}`);
    try {
      renameSync(path, backup);
    } catch (error) {
      // A file that is mounted into a container on its own cannot be renamed.
      if (!hasCode(error, 'EBUSY')) throw error;
      copyFileSync(path, backup);
      truncateSync(path);
    }
    const previous = this.#descriptor;
    [this.#descriptor, this.#bytes] = this.#open();
    closeSync(previous);
    const shape = /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}$/;
    const timeOf = (name: string) => name.slice(stem.length + 1, name.length - extension.length);
    const old = readdirSync(dirname(path))
      .filter((name) => name.startsWith(`${stem}-`) && name.endsWith(extension) && shape.test(timeOf(name)))
      .toSorted()
      .toReversed();
    const oldestMs = this.#clock.now() - maxAge * DAY_MS;
    for (const [index, name] of old.entries()) {
      const text = timeOf(name);
      const writtenMs = Date.parse(`${text.slice(0, 10)}${text.slice(10).replaceAll('-', ':')}Z`);
      if ((maxBackups > 0 && index >= maxBackups) || (maxAge > 0 && writtenMs < oldestMs))
        rmSync(join(dirname(path), name));
    }
  }
}
