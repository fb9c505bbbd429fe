import { harmless } from '@kubelab/component-base/errors';
import { loadProto, RpcError, StatusCode } from '@kubelab/rpc';
import type { Channel } from '@kubelab/rpc/client';
import type { Clock } from '@kubelab/component-base';
import type { RuntimeEvent, StateEntry } from '../../core/runtime.ts';

interface Envelope {
  readonly topic: string;
  readonly event: { readonly value: Uint8Array } | null;
}

const TOPICS: Readonly<Record<string, RuntimeEvent['type']>> = {
  '/tasks/start': 'started',
  '/tasks/exit': 'died',
  '/tasks/oom': 'oom',
};
/** How long the runtime may take to update a container's state after reporting its exit. */
const RECORDED_MS_MAX = 5_000;
const RECORDED_POLL_MS = 10;
/** Upstream's relist interval, for runtimes without events. */
const RELIST_MS = 1_000;

export interface EventSource {
  readonly channel: Channel;
  readonly clock: Clock;
  /** Returns the uid of the container's pod, or undefined if the container does not belong to this node. */
  readonly podUidOf: (id: string, type: RuntimeEvent['type']) => Promise<string | undefined>;
  /** Whether the runtime still shows the container or sandbox as running. */
  readonly isRunning?: (id: string) => Promise<boolean>;
  /**
   * A map that is filled with the pid of each running container and sandbox. It saves asking CRI, which only
   * returns a pid together with the whole container spec.
   */
  readonly pids?: Map<string, number>;
  readonly listStates: () => Promise<readonly StateEntry[]>;
}

/**
 * Watches containerd's events. If the runtime has no event service, polls the container states every second
 * instead. Resolves when the connection ends.
 */
export async function watchEvents(
  source: EventSource,
  onEvent: (event: RuntimeEvent) => void,
  signal: AbortSignal,
): Promise<void> {
  try {
    await followEvents(source, onEvent, signal);
  } catch (error) {
    if (!(error instanceof RpcError) || error.code !== StatusCode.UNIMPLEMENTED) return;
    await compareStates(source, onEvent, signal);
  }
}

async function followEvents(
  source: EventSource,
  onEvent: (event: RuntimeEvent) => void,
  signal: AbortSignal,
): Promise<void> {
  const { channel, pids, podUidOf } = source;
  const proto = loadProto('containerd-events');
  const task = proto.message<{ containerId: string }>('containerd.services.events.v1.TaskEvent');
  const start = proto.message<{ pid: number }>('containerd.services.events.v1.TaskStart');
  const exit = proto.message<{ containerId: string; id: string }>('containerd.services.events.v1.TaskExit');
  const stream = channel.serverStream<Envelope>(
    proto.service('containerd.services.events.v1.Events'),
    'Subscribe',
    {
      filters: Object.keys(TOPICS).map((topic) => `topic==${JSON.stringify(topic)}`),
    },
  );
  const stop = () => stream.cancel();
  signal.addEventListener('abort', stop, { once: true });
  const take = async ({ topic, event }: Envelope) => {
    const type = TOPICS[topic];
    if (type === undefined || event === null) return;
    const bytes = Buffer.from(event.value);
    if (type === 'died') {
      const { containerId, id: ended } = exit.decode(bytes);
      if (ended !== containerId) return; // an exec process has exited, not the container
    }
    const { containerId: id } = task.decode(bytes);
    if (type === 'started') pids?.set(id, start.decode(bytes).pid);
    if (type === 'died') pids?.delete(id);
    const podUid = await podUidOf(id, type);
    if (podUid !== undefined && type === 'died') await recorded(source, id);
    if (podUid !== undefined) onEvent({ type, podUid, id });
  };
  await new Promise<void>((resolve, reject) => {
    stream.on(
      'data',
      (envelope: Envelope) =>
        void take(envelope).catch(harmless('the periodic relist finds a missed change')),
    );
    stream.on('end', resolve);
    stream.on('error', (error: { code?: number; message: string }) => {
      if (error.code === StatusCode.UNIMPLEMENTED)
        reject(new RpcError(StatusCode.UNIMPLEMENTED, error.message));
      else resolve(); // the connection has ended, or this side has closed it
    });
  });
  signal.removeEventListener('abort', stop);
}

/**
 * Waits until containerd lists the container as exited. This is needed because containerd sends the exit
 * event before it updates the container's state.
 */
async function recorded({ clock, isRunning }: EventSource, id: string): Promise<void> {
  const sinceMs = clock.monotonic();
  for (let pauseMs = RECORDED_POLL_MS; clock.monotonic() - sinceMs < RECORDED_MS_MAX; pauseMs *= 2) {
    if ((await isRunning?.(id)) !== true) return;
    await clock.sleep(pauseMs);
  }
}

/** Polls the container states and emits an event for each change. Rejects if the runtime does not respond. */
export async function compareStates(
  { clock, listStates }: Pick<EventSource, 'clock' | 'listStates'>,
  onEvent: (event: RuntimeEvent) => void,
  signal: AbortSignal,
): Promise<void> {
  let before = new Map((await listStates()).map((entry) => [entry.id, entry]));
  while (!signal.aborted) {
    await clock.sleep(RELIST_MS, signal).catch(harmless('only an abort interrupts the sleep'));
    const now = new Map((await listStates()).map((entry) => [entry.id, entry]));
    for (const [id, { podUid, isRunning }] of now) {
      if (before.get(id)?.isRunning !== isRunning)
        onEvent({ type: isRunning ? 'started' : 'died', podUid, id });
    }
    for (const [id, { podUid }] of before) if (!now.has(id)) onEvent({ type: 'removed', podUid, id });
    before = now;
  }
}
