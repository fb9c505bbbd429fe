/** A lab whose processes see another time, through libfaketime. The machine's clock is not changed. */
import { existsSync, globSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type Outcome, type RunOptions, TestLab } from './lab.ts';

export const MINUTE = 60;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

const [LIBRARY] = globSync('/usr/lib{,64}/{,*/}faketime/libfaketimeMT.so.1');
export const NO_FAKETIME = LIBRARY === undefined && 'libfaketime is not installed';

/** Each process reads the offset once a second. */
const NOTICED_MS = 1200;

export interface AgingOptions {
  /** The offset from the real time at first, in seconds. */
  readonly offset?: number;
  /** Whether timers advance with the wall clock. If not, a jump is like a Linux laptop's sleep. */
  readonly advancesTimers?: boolean;
}

/** kubectl and the container engines keep the real time, because Go does not ask the C library for it. */
export class AgingLab extends TestLab {
  readonly #file = join(this.home, 'time');
  readonly #env: Readonly<Record<string, string>>;
  #offset: number;
  #speed: number | undefined;

  constructor(purpose: string, { offset = 0, advancesTimers = false }: AgingOptions = {}) {
    super(purpose);
    this.#offset = offset;
    this.#write('w');
    this.#env = {
      LD_PRELOAD: LIBRARY ?? '',
      FAKETIME_TIMESTAMP_FILE: this.#file,
      FAKETIME_CACHE_DURATION: '1',
      FAKETIME_DONT_FAKE_MONOTONIC: advancesTimers ? '0' : '1',
      FAKETIME_XRESET: '1',
      NO_FAKE_STAT: '1',
    };
  }

  /** The time that the lab's processes see. */
  get nowMs(): number {
    return Date.now() + this.#offset * 1000;
  }

  /** Creates the lab with two `netns` nodes. They need a mount to see the file with the time. */
  async upWithNodes(flags: readonly string[], options: RunOptions): Promise<void> {
    const config = join(this.home, 'aging.json');
    const node = { mounts: [{ hostPath: this.#file, containerPath: this.#file }] };
    writeFileSync(config, JSON.stringify({ driver: 'netns', nodes: [node, node] }));
    await this.ok(['up', '--yes', '--config', config, ...flags], options);
  }

  /** Moves the lab's time forward, and waits until every process has seen that. */
  async advance(seconds: number): Promise<void> {
    this.#offset += seconds;
    this.#write('r+');
    await delay(NOTICED_MS);
  }

  /** Each process counts from when it sees the change, so this suits only a lab that is one process. */
  setSpeed(speed: number): void {
    this.#speed = speed;
    this.#write('r+');
  }

  override kubelab(words: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return super.kubelab(words, { ...options, env: { ...this.#env, ...options.env } });
  }

  override kubectl(words: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    // kubectl would keep using a cached discovery response whose date is in the future.
    rmSync(join(this.home, 'kube-cache/http'), { recursive: true, force: true });
    // For kubectl, the certificates of a lab in the past have expired.
    return super.kubectl(this.#offset < 0 ? ['--insecure-skip-tls-verify', ...words] : words, options);
  }

  override async remove(): Promise<void> {
    await super.remove();

    // libfaketime leaves these files behind if a process is killed or replaced.
    for (const path of globSync('/dev/shm/{faketime_shm,sem.faketime_sem}_*'))
      if (!existsSync(`/proc/${path.split('_').at(-1)}`)) rmSync(path, { force: true });
  }

  /**
   * The file is overwritten in place with text of one length, so that no process reads it while it is empty.
   */
  #write(flag: 'w' | 'r+'): void {
    const offset = `${this.#offset < 0 ? '-' : '+'}${Math.abs(this.#offset)}`;
    const line = this.#speed === undefined ? offset : `${offset} x${this.#speed}`;
    writeFileSync(this.#file, line.padEnd(20, '\n'), { flag });
  }
}
