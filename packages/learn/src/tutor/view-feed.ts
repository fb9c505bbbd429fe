/**
 * Sends every change in the lesson to the open dashboards. While at least one dashboard is open, it also runs
 * the current step's check.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage, harmless } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import type { LessonView } from '@kubelab/ui-common/lesson';
import { check, currentOf } from '../player.ts';
import { lessonView } from '../view.ts';

const POLL_MS = 250;
const CHECK_PAUSE_MS = 2000;

export class ViewFeed {
  readonly #lab: OpenLab;
  readonly #pages = new Set<(view: string) => void>();
  #stop = new AbortController();
  #seen: string | undefined;

  constructor(lab: OpenLab) {
    this.#lab = lab;
  }

  /**
   * Subscribes to lesson changes: `send` is called with a `LessonView` as JSON. Returns a function that
   * unsubscribes.
   */
  subscribe(send: (view: string) => void): () => void {
    this.#pages.add(send);
    this.#seen = undefined;
    if (this.#pages.size === 1) {
      this.#stop = new AbortController();
      void this.#repeat(POLL_MS, () => this.#look());
      // `check` throws while the lesson is not ready, and the view already shows that state.
      void this.#repeat(CHECK_PAUSE_MS, () => check(this.#lab).catch(harmless('the check is repeated')));
    }
    return () => {
      if (this.#pages.delete(send) && this.#pages.size === 0) this.#stop.abort();
    };
  }

  async #repeat(pauseMs: number, work: () => unknown): Promise<void> {
    for (const { signal } = this.#stop; !signal.aborted; await delay(pauseMs)) await work();
  }

  #look(): void {
    try {
      const current = currentOf(this.#lab);
      this.#send(JSON.stringify([current?.place, current?.state]), () => lessonView(this.#lab));
    } catch (error) {
      this.#send(errorMessage(error), () => ({ course: [], problem: errorMessage(error) }));
    }
  }

  #send(stamp: string, view: () => LessonView): void {
    if (stamp === this.#seen) return;
    const text = JSON.stringify(view());
    this.#seen = stamp;
    for (const send of this.#pages) send(text);
  }
}
