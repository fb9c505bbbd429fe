/** Logs operations on a lab's members, so that recordings can show them. */
import { open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { harmless, ifMissing } from '@kubelab/component-base/errors';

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

/** One line of JSON for each operation. The file is in the lab's images folder, which the control service can always access. */
const FILE = 'faults.jsonl';
/** When the file exceeds this size, its older half is dropped. */
const BYTES_MAX = 1024 * 1024;
const ifUnwritable = harmless('these files only annotate timelines, and operations must work on a full disk');

/** Runs `work`, and logs it with its start time if it succeeds. Errors from writing the log are ignored. */
export async function logFault(
  images: string,
  operation: LoggedFault['operation'],
  members: readonly { readonly name: string }[],
  work?: () => Promise<unknown>,
): Promise<void> {
  const fault: LoggedFault = { atMs: Date.now(), operation, members: members.map(({ name }) => name) };
  await work?.();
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
 * The etcd revisions before and after a reset. A reset bypasses the API servers, so traces use this range to identify the reset's writes.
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

/** The dashboard notices a fault up to a second late, so it reads the exact time from this file. */
const LAST_FAULT_FILE = 'last-fault.json';

export interface LastFault {
  readonly member: string;
  /** Milliseconds since the Unix epoch. */
  readonly atMs: number;
}

/** Records the member and time of the latest fault. Write errors are ignored, so that they do not prevent the fault from being injected. */
export async function noteFault(images: string, member: string): Promise<void> {
  await writeFile(join(images, LAST_FAULT_FILE), JSON.stringify({ member, atMs: Date.now() })).catch(
    ifUnwritable,
  );
}

export async function lastFault(images: string): Promise<LastFault | undefined> {
  return readFile(join(images, LAST_FAULT_FILE), 'utf8')
    .then((text) => JSON.parse(text) as LastFault)
    .catch(harmless('the dashboard then uses the time at which it noticed the fault'));
}
