import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

/** A process waits for a server only during its first seconds, when the whole lab is probably starting. */
const STARTUP_SECONDS = 8;
const POLL_MS = 60;
const CONNECT_MS = 250;

/** The clients of a process share one wait, because polling takes CPU time from the starting servers. */
const waits = new Map<string, Promise<void>>();

/**
 * Waits while all of the servers refuse connections. An API server opens its gRPC port when it is ready, and
 * a component that called it earlier would back off for up to two seconds. Never rejects.
 */
export function awaitServer(urls: readonly string[], signal: AbortSignal): Promise<void> {
  const key = urls.toSorted().join();
  const wait = waits.get(key) ?? poll(urls, signal).finally(() => waits.delete(key));
  waits.set(key, wait);
  return wait;
}

async function poll(urls: readonly string[], signal: AbortSignal): Promise<void> {
  if (!urls.every((url) => url.startsWith('grpcs:') && URL.canParse(url))) return;

  while (process.uptime() < STARTUP_SECONDS && !signal.aborted) {
    const refusals = await Promise.all(urls.map((url) => isRefused(new URL(url))));
    if (refusals.includes(false)) return;
    await delay(POLL_MS);
  }
}

function isRefused({ hostname, port }: URL): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({
      host: hostname.replace(/^\[(.*)\]$/, '$1'),
      port: Number(port),
      timeout: CONNECT_MS,
    });
    const finish = (error?: NodeJS.ErrnoException) => {
      socket.destroy();
      resolve(error?.code === 'ECONNREFUSED');
    };
    socket.once('connect', finish).once('timeout', finish).on('error', finish);
  });
}
