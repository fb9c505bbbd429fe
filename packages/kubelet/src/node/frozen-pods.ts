/**
 * Thaws the pods that a save, backup or reset has left frozen, because it was killed or suspended. A command
 * that still needs the freeze touches the pod's freezer file every second: see `freeze-pods.ts` in the lab
 * package.
 */
import { readFileSync } from 'node:fs';
import { stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expecting } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import type { KubeletContext } from '../context.ts';
import { QOS_FOLDERS } from '../core/pod-cgroup.ts';
import { namesIn } from '../files.ts';
import { every } from '../loops.ts';

const CHECK_MS = 3000;
/** Checks are counted instead of time, because the whole node may have been paused. */
const UNRENEWED_CHECKS_MAX = 4;
/** `kubelab why` only trusts a recent event, so the event is repeated. */
const CHECKS_PER_EVENT = 10;

/** With cgroup v1, `freezer.state` also says FROZEN if only a parent is frozen. */
const V1 = {
  hierarchy: 'freezer',
  flag: 'freezer.self_freezing',
  control: 'freezer.state',
  thawed: 'THAWED',
};
const V2 = { hierarchy: '', flag: 'cgroup.freeze', control: 'cgroup.freeze', thawed: '0' };
const ifRemoved = expecting('ENOENT', 'ENODEV');

interface Freeze {
  readonly checks: number;
  readonly renewedMs: number | undefined;
  readonly unrenewedChecks: number;
}

type Options = Pick<KubeletContext, 'clock' | 'log' | 'event' | 'workers'>;

export class FrozenPods {
  readonly #options: Options;
  readonly #files: typeof V1;
  readonly #parent: string;
  #freezes = new Map<string, Freeze>();

  constructor(options: Options, cgroupRoot: string, mount = '/sys/fs/cgroup') {
    this.#options = options;
    this.#files = pathExists(join(mount, V1.hierarchy)) ? V1 : V2;
    this.#parent = join(mount, this.#files.hierarchy, cgroupRoot, 'kubepods');
  }

  run(signal: AbortSignal): Promise<void> {
    return every(this.#options, CHECK_MS, signal, () => this.check());
  }

  async check(): Promise<void> {
    const freezes = new Map<string, Freeze>();
    for (const [uid, folder] of await this.#frozenCgroups()) {
      const file = join(folder, this.#files.control);
      const renewedMs = (await stat(file).catch(ifRemoved))?.mtimeMs;
      const last = this.#freezes.get(uid);
      const unrenewedChecks =
        last !== undefined && last.renewedMs === renewedMs ? last.unrenewedChecks + 1 : 0;
      if (unrenewedChecks >= UNRENEWED_CHECKS_MAX) {
        await writeFile(file, this.#files.thawed).catch(ifRemoved);
        this.#options.log.info('thawed a pod that a command had left frozen', { podUID: uid });
        continue;
      }

      const checks = (last?.checks ?? 0) + 1;
      freezes.set(uid, { checks, renewedMs, unrenewedChecks });
      // An ordinary save is over before the second check, and causes no events.
      if (checks % CHECKS_PER_EVENT === 2)
        this.#report(uid, 'Warning', 'Frozen', "The pod's processes are frozen");
    }

    for (const [uid, { checks }] of this.#freezes)
      if (checks >= 2 && !freezes.has(uid))
        this.#report(uid, 'Normal', 'Thawed', "The pod's processes are running again");
    this.#freezes = freezes;
  }

  async #frozenCgroups(): Promise<(readonly [uid: string, folder: string])[]> {
    const found: [string, string][] = [];
    for (const qos of Object.values(QOS_FOLDERS))
      for (const name of await namesIn(this.#parent + qos)) {
        const folder = join(this.#parent + qos, name);
        if (name.startsWith('pod') && this.#isFrozen(folder)) found.push([name.slice('pod'.length), folder]);
      }
    return found;
  }

  /** Reads synchronously, which costs an idle node far less. */
  #isFrozen(folder: string): boolean {
    try {
      return readFileSync(join(folder, this.#files.flag), 'utf8').trim() === '1';
    } catch (error) {
      return ifRemoved(error) ?? false;
    }
  }

  #report(uid: string, type: 'Normal' | 'Warning', reason: string, message: string): void {
    const pod = this.#options.workers.byUid.get(uid)?.pod;
    if (pod !== undefined) this.#options.event(pod, type, reason, message);
  }
}
