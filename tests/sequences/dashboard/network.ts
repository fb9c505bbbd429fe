import { setTimeout as delay } from 'node:timers/promises';
import { seededRandom } from '@kubelab/component-base';
import type { Page, Request, Route, WebSocketRoute } from 'playwright-core';
import { soon } from '../../support/dashboard-lab.ts';
import type { Condition } from './sequence.ts';

const DELAY_MS_MAX = { fine: 0, slow: 700, failing: 200, down: 0 };
/** Of this many requests, one is rejected, one is lost, and one loses its response. */
const FAILURE_ODDS = 16;
const QUIET_MS = 1000;

/** Delays and breaks the requests between a page and the dashboard's server. */
export class Network {
  condition: Condition = 'fine';
  /** The number of requests and connections that were broken. */
  failureCount = 0;
  readonly #random = seededRandom(1);
  readonly #sockets = new Set<WebSocketRoute>();
  readonly #open = new Set<Request>();
  #lastMs = 0;
  #hold: { readonly pattern: RegExp; readonly until: Promise<void>; count: number } | undefined;

  /** Takes effect with the next reload. */
  async attach(page: Page): Promise<void> {
    await page.route(/^[^?]*\/(k8s|control)\//, (route) => this.#pass(route));
    await page.routeWebSocket(/\/channel$/, async (socket) => {
      if (this.condition === 'down') return socket.close();
      socket.connectToServer();
      this.#sockets.add(socket);
    });
  }

  get isBreaking(): boolean {
    return this.condition === 'failing' || this.condition === 'down';
  }

  async set(condition: Condition): Promise<void> {
    this.condition = condition;
    if (!this.isBreaking) return;

    this.failureCount++;
    // A socket of a page that has been reloaded is already closed.
    await Promise.allSettled([...this.#sockets].map((socket) => socket.close()));
    this.#sockets.clear();
  }

  /**
   * Holds back the responses that `start` asks for until `meanwhile` is done. Returns when no more are asked
   * for.
   */
  async hold(
    pattern: RegExp,
    start: () => Promise<unknown>,
    meanwhile: () => Promise<unknown>,
  ): Promise<void> {
    const { promise: until, resolve } = Promise.withResolvers<void>();
    const hold = { pattern, until, count: 0 };
    this.#hold = hold;
    try {
      await start();
      await soon('a request is held', () => hold.count > 0);
      await meanwhile();
    } finally {
      resolve();
    }

    const isOpen = () => [...this.#open].some((request) => pattern.test(request.url()));
    await soon(
      'the held requests are answered',
      () => !isOpen() && performance.now() - this.#lastMs > QUIET_MS,
    );
    this.#hold = undefined;
  }

  /** Resolves when every write that has begun has reached the server or has failed. */
  async writesDone(): Promise<void> {
    await soon('no write is in progress', () =>
      [...this.#open].every((request) => request.method() === 'GET'),
    );
  }

  async #pass(route: Route): Promise<void> {
    const request = route.request();
    const { condition } = this;
    const hold = this.#hold?.pattern.test(request.url()) ? this.#hold : undefined;
    const isDown = condition === 'down' && request.url().includes('/k8s/');
    const luck = isDown ? 0 : condition === 'failing' ? this.#random.int(FAILURE_ODDS) : Infinity;
    if (luck < 3) this.failureCount++;
    if (hold !== undefined) hold.count++;

    this.#open.add(request);
    try {
      if (luck === 0) return await route.fulfill({ status: 503, body: 'The test rejected this request.' });
      if (luck === 1) return await route.abort();

      const response = await route.fetch();
      await Promise.all([hold?.until, delay(this.#random.float() ** 2 * DELAY_MS_MAX[condition])]);
      await (luck === 2 ? route.abort() : route.fulfill({ response }));
    } catch {
      // The page has cancelled the request, or was closed. If the server failed instead, the page has to
      // know.
      await route.abort().catch(() => undefined);
    } finally {
      this.#open.delete(request);
      if (hold !== undefined) this.#lastMs = performance.now();
    }
  }
}
