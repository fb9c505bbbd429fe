import type { Writable } from 'node:stream';
import type { Clock } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { missedOutput } from '../core/join-output.ts';
import type { ContainerRecord, LogSinks, Runtime, StreamIo } from '../core/runtime.ts';
import { ignoreNotFound } from '../core/runtime.ts';
import { sinkOf, write } from '../runtime/sinks.ts';
import { flushed, HeldOutput } from './held-output.ts';

/** How long a client on a busy machine may need to attach to a container that it has just started. */
const JUST_STARTED_MS = 60_000;
/** How long to wait for the live output to start arriving. */
const SETTLE_MS = 100;
const END_POLL_MS = 50;
const END_POLLS_MAX = 100;

/**
 * Attaches clients to containers.
 *
 * `kubectl run -i` only attaches once the pod is running, and by then the container may have written output
 * or exited. So the first client that attaches to a newly started container receives the output from the
 * beginning.
 *
 * kubectl 1.36 and later read the log before they attach. For those clients, the output continues where the
 * log ended.
 */
export class Attacher {
  readonly #runtime: Runtime;
  readonly #clock: Clock;
  readonly #attachedAtMs = new Map<string, number>();
  readonly #logReads = new Map<string, { readonly bytes: number; readonly atMs: number }>();

  constructor(runtime: Runtime, clock: Clock) {
    this.#runtime = runtime;
    this.#clock = clock;
  }

  /**
   * Records that a client has read a container's whole log, so that the next attach does not send those bytes
   * again.
   */
  logWasRead(id: string, bytes: number): void {
    this.#forget();
    this.#logReads.set(id, { bytes, atMs: this.#clock.now() });
  }

  /**
   * Whether a client can attach: the container is running, or it has just exited and no client has seen its
   * output.
   */
  accepts(record: ContainerRecord): boolean {
    return record.state === 'running' || (record.state === 'exited' && this.#isNew(record));
  }

  async attach(record: ContainerRecord, io: StreamIo): Promise<void> {
    if (!this.#isNew(record)) return this.#runtime.attach(record.id, io);
    const now = this.#clock.now();
    const read = this.#logReads.get(record.id);
    this.#forget();
    this.#attachedAtMs.set(record.id, now);
    const rest = skipping(read !== undefined && now - read.atMs < JUST_STARTED_MS ? read.bytes : 0);
    if (record.state === 'running') await this.#attachFromStart(record, io, rest);
    else await this.#readLog(record, {}, rest(io), io.signal);
  }

  #isNew({ id, startedAtMs }: ContainerRecord): boolean {
    if (startedAtMs === undefined || this.#attachedAtMs.has(id)) return false;
    return this.#clock.now() - startedAtMs < JUST_STARTED_MS;
  }

  /**
   * Sends the container's log and then its live output. The live output is buffered until the log has been
   * sent, because the two may overlap.
   */
  async #attachFromStart(record: ContainerRecord, io: StreamIo, rest: Skipping): Promise<void> {
    const { id } = record;
    const sinceMs = this.#clock.now();
    const stdout = new HeldOutput(io.stdout);
    const stderr = new HeldOutput(io.stderr);
    const live: StreamIo = {
      stdin: io.stdin,
      stdout: io.stdout && stdout,
      stderr: io.stderr && stderr,
      signal: io.signal,
      onResize: (handler) => io.onResize(handler),
    };
    let hasEnded = false;
    const attached = this.#runtime.attach(id, live).then(
      () => void (hasEnded = true),
      async (error: unknown) => {
        if (!(await this.#ends(id))) throw error;
        hasEnded = true;
      },
    );
    attached.catch(harmless('it is awaited below'));
    await this.#readLog(record, { untilMs: sinceMs - 1 }, rest(io), io.signal);
    await Promise.race([attached, this.#clock.sleep(SETTLE_MS)]);
    // Wait for the runtime to report that the container has exited, because only then is the log complete.
    if (hasEnded) hasEnded = await this.#ends(id);
    const isComplete = hasEnded;
    const logged = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
    const into = (chunks: Buffer[]) => sinkOf((chunk) => void chunks.push(chunk));
    const sinks = { stdout: into(logged.stdout), stderr: into(logged.stderr) };
    await this.#readLog(record, { sinceMs }, rest(sinks), io.signal);
    await Promise.all([
      stdout.release(missedOutput(Buffer.concat(logged.stdout), stdout.bytes, { hasEnded: isComplete })),
      stderr.release(missedOutput(Buffer.concat(logged.stderr), stderr.bytes, { hasEnded: isComplete })),
    ]);
    await attached;
    await Promise.all([flushed(stdout), flushed(stderr)]);
  }

  async #readLog(
    { id, tty }: ContainerRecord,
    range: { readonly sinceMs?: number; readonly untilMs?: number },
    out: LogSinks,
    signal: AbortSignal,
  ): Promise<void> {
    const { sinceMs, untilMs } = range;
    const whole = { follow: false, timestamps: false, tailLines: undefined, tty };
    await this.#runtime.logs(id, { ...whole, sinceMs, untilMs }, out, signal);
    await Promise.all([flushed(out.stdout), flushed(out.stderr)]);
  }

  /** Waits briefly for the container to exit, and returns whether it has. */
  async #ends(id: string): Promise<boolean> {
    for (let polls = 0; polls < END_POLLS_MAX; polls++) {
      const status = await this.#runtime.containerStatus(id).catch(ignoreNotFound);
      if (status?.state !== 'running') return true;
      await this.#clock.sleep(END_POLL_MS);
    }
    return false;
  }

  #forget(): void {
    const now = this.#clock.now();
    for (const [id, atMs] of this.#attachedAtMs)
      if (now - atMs > JUST_STARTED_MS) this.#attachedAtMs.delete(id);
    for (const [id, { atMs }] of this.#logReads) if (now - atMs > JUST_STARTED_MS) this.#logReads.delete(id);
  }
}

type Skipping = (to: Pick<StreamIo, 'stdout' | 'stderr'>) => LogSinks;

/** Skips the first bytes of a log, counted across both streams and all calls. */
function skipping(bytes: number): Skipping {
  let left = bytes;
  const sink = (target: Writable | undefined) =>
    sinkOf((chunk) => {
      const piece = chunk.subarray(Math.min(left, chunk.length));
      left -= chunk.length - piece.length;
      return target === undefined || piece.length === 0 ? undefined : write(target, piece);
    });
  return ({ stdout, stderr }) => ({ stdout: sink(stdout), stderr: sink(stderr) });
}
