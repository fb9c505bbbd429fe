/** Logs operations on a lab's members, so that recordings can show them and the stopwatch can time them. */
import { randomUUID } from 'node:crypto';
import { rmSync, unwatchFile, watch, watchFile } from 'node:fs';
import { appendFile, lchown, mkdir, open, readFile, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { attempt, harmless, ifMissing } from '@kubelab/component-base/errors';

/** The operations on members that the command line and the dashboard offer. */
export const OPERATIONS = ['kill', 'pause', 'resume', 'start', 'stop', 'cut', 'reconnect'] as const;
export type Operation = (typeof OPERATIONS)[number];

export interface LoggedFault {
  /** Milliseconds since the Unix epoch. */
  readonly atMs: number;
  /** For a reset, `members` is empty, because a reset restores every member. */
  readonly operation: Operation | 'reset';
  readonly members: readonly string[];
}

/**
 * One line of JSON for each operation. The file is in the lab's images folder, which the control service can
 * always access.
 */
const FILE = 'faults.jsonl';
/** When the file exceeds this size, its older half is dropped. */
const BYTES_MAX = 1024 * 1024;
/**
 * With more members, the first one says little about the recovery, and timing it would slow down a large lab.
 */
const TIMED_MEMBERS_MAX = 3;
const ifUnwritable = harmless('these files only annotate timelines, and operations must work on a full disk');

/**
 * Runs `work`, and logs it with its start time if it succeeds. If it is a fault, the stopwatch times the
 * first member's recovery. Errors from writing the log are ignored.
 */
export async function logFault(
  images: string,
  operation: LoggedFault['operation'],
  members: readonly { readonly name: string }[],
  work?: () => Promise<unknown>,
): Promise<void> {
  const names = members.map(({ name }) => name);
  const isFault = operation === 'kill' || operation === 'pause' || operation === 'cut';
  // Stopping several members is usually the end of the whole lab.
  const isTimed = isFault ? names.length <= TIMED_MEMBERS_MAX : operation === 'stop' && names.length === 1;
  const settle =
    isTimed && names[0] !== undefined ? await announce(images, operation as Operation, names[0]) : undefined;

  const fault: LoggedFault = { atMs: Date.now(), operation, members: names };
  try {
    await work?.();
  } catch (error) {
    await settle?.('failed');
    throw error;
  }

  await settle?.('done');
  if (members.length > 0 || operation === 'reset')
    await append(join(images, FILE), `${JSON.stringify(fault)}\n`).catch(ifUnwritable);
}

async function append(path: string, line: string): Promise<void> {
  await using file = await open(path, 'a+');
  const { size } = await file.stat();
  const kept = size > BYTES_MAX ? (await file.readFile('utf8')).slice(-BYTES_MAX / 2) : '';
  if (kept !== '') await file.truncate();
  await file.appendFile(kept + line);
}

/** Returns the faults, oldest first. Incomplete lines are skipped. */
export async function loggedFaults(images: string): Promise<LoggedFault[]> {
  const text = (await readFile(join(images, FILE), 'utf8').catch(ifMissing)) ?? '';
  const lines =
    text.match(/^\{"atMs":\d+,"operation":"\w+","members":\[("[\w.-]+"(,"[\w.-]+")*)?\]\}$/gm) ?? [];
  return lines.map((line) => JSON.parse(line) as LoggedFault).sort((a, b) => a.atMs - b.atMs);
}

/**
 * The etcd revisions before and after a reset. A reset bypasses the API servers, so traces use this range to
 * identify the reset's writes.
 */
export interface LoggedReset {
  readonly atMs: number;
  readonly revisions: readonly [after: number, last: number];
}

export async function logResetWrites(images: string, { atMs, revisions }: LoggedReset): Promise<void> {
  await append(join(images, FILE), `${JSON.stringify({ atMs, revisions })}\n`).catch(ifUnwritable);
}

export async function loggedResets(images: string): Promise<LoggedReset[]> {
  const text = (await readFile(join(images, FILE), 'utf8').catch(ifMissing)) ?? '';
  const lines = text.match(/^\{"atMs":\d+,"revisions":\[\d+,\d+\]\}$/gm) ?? [];
  return lines.map((line) => JSON.parse(line) as LoggedReset);
}

/** A fault is logged before it is injected, and again with its outcome. */
export interface Announcement {
  readonly id: string;
  readonly operation: Operation;
  readonly member: string;
  readonly outcome?: 'done' | 'failed';
}

/** What the lab's stopwatch publishes. */
interface Stopwatches<Timing> {
  /** The announcements for which the state before the fault has been read. */
  readonly ready: readonly string[];
  readonly timings: readonly Timing[];
}

/**
 * Commands and the stopwatch communicate through files, because a container lab publishes no port for this.
 */
const STOPWATCH_FILE = 'stopwatch.json';
/** The longest time that a fault waits for the stopwatch. */
export const ANNOUNCEMENT_MS = 5000;
const READY_POLL_MS = 10;
/** Some file systems that are shared with a virtual machine do not report changes. */
const LOG_POLL_MS = 1000;

/** Gives the stopwatch time to read the state before a fault. Returns a function that reports the outcome. */
async function announce(images: string, operation: Operation, member: string) {
  const read = () => readStopwatches(images).catch(ifUnwritable);
  if ((await read()) === undefined) return undefined;

  const announcement: Announcement = { id: randomUUID(), operation, member };
  const write = (outcome?: Announcement['outcome']) =>
    append(join(images, FILE), `${JSON.stringify({ ...announcement, outcome })}\n`);
  if ((await write().then(() => true, ifUnwritable)) !== true) return undefined;

  const endMs = performance.now() + ANNOUNCEMENT_MS;
  while ((await read())?.ready.includes(announcement.id) === false && performance.now() < endMs)
    await delay(READY_POLL_MS);
  return (outcome: Announcement['outcome']) => write(outcome).catch(ifUnwritable);
}

/**
 * Calls `hear` with each announcement and reset that is logged from now on. Returns a function that stops
 * this.
 */
export async function followAnnouncements(
  images: string,
  hear: (each: Announcement | LoggedFault) => void,
): Promise<() => void> {
  const path = join(images, FILE);
  const read = async () =>
    new Set((await readFile(path, 'utf8')).match(/\{("id":"|"atMs":\d+,"operation":"reset")[^{}\n]+\}$/gm));
  await mkdir(images, { recursive: true });
  await appendFile(path, '');
  const [earlier, { mtimeMs }] = [[...(await read())], await stat(path)];
  // A command may be waiting, because it has found the file of a stopwatch that was killed.
  const isAwaited =
    Date.now() - mtimeMs < ANNOUNCEMENT_MS && /"member":"[^"]+"\}$/.test(earlier.at(-1) ?? '');
  let heard = new Set(isAwaited ? earlier.slice(0, -1) : earlier);

  let reading = Promise.resolve();
  const readNew = async () => {
    const fresh = (await read()).difference(heard);
    heard = heard.union(fresh);
    for (const line of fresh) hear(JSON.parse(line) as Announcement | LoggedFault);
  };
  const onChange = () =>
    void (reading = reading.then(readNew).catch(harmless('the next change reads it again')));
  // Polling remains if the user has no inotify instances left.
  const watcher = attempt(() =>
    watch(images, (_, name) => name === FILE && onChange()).on('error', harmless('polling remains')),
  );
  watchFile(path, { interval: LOG_POLL_MS }, onChange);
  onChange();
  return () => {
    watcher?.close();
    unwatchFile(path, onChange);
    rmSync(join(images, STOPWATCH_FILE), { force: true });
  };
}

/** Replaces the file in one step. It is not flushed, because it is of no use after a crash. */
export async function publishStopwatches<Timing>(
  images: string,
  content: Stopwatches<Timing>,
): Promise<void> {
  const path = join(images, STOPWATCH_FILE);
  await writeFile(`${path}.new`, JSON.stringify(content));
  // In a container lab, the stopwatch runs as root.
  const { uid, gid } = await stat(images);
  if (process.getuid?.() === 0)
    await lchown(`${path}.new`, uid, gid).catch(harmless('the user can still read and delete it'));
  await rename(`${path}.new`, path);
}

/** Returns undefined if the lab's stopwatch does not run. */
export async function readStopwatches<Timing>(images: string): Promise<Stopwatches<Timing> | undefined> {
  const text = await readFile(join(images, STOPWATCH_FILE), 'utf8').catch(ifMissing);
  return attempt(() => JSON.parse(text ?? '') as Stopwatches<Timing>);
}
