import type { Readable } from 'node:stream';
import { LABEL } from '../../core/names.ts';
import type { RuntimeEvent } from '../../core/runtime.ts';
import { call, type Engine } from './engine.ts';
import { linesOf } from './progress.ts';

const TYPES: Readonly<Record<string, RuntimeEvent['type']>> = {
  start: 'started',
  die: 'died',
  oom: 'oom',
  destroy: 'removed',
};

/** The part of an engine event that is used here. */
interface EngineEvent {
  readonly Action?: string;
  readonly Actor?: { readonly ID?: string; readonly Attributes?: Readonly<Record<string, string>> };
}

/** Follows the engine's events for this node's containers until the connection ends. */
export async function watchEvents(
  engine: Engine,
  ours: string,
  onEvent: (event: RuntimeEvent) => void,
  signal: AbortSignal,
): Promise<void> {
  const stream = await call(
    engine.getEvents({ filters: { type: ['container'], label: [ours], event: Object.keys(TYPES) } }),
  );
  // dockerode returns a Readable, but its type declaration omits `destroy`.
  const stop = () => (stream as Readable).destroy();
  signal.addEventListener('abort', stop, { once: true });
  try {
    for await (const line of linesOf(stream)) {
      const event = parseEvent(line);
      if (event !== undefined) onEvent(event);
    }
  } catch {
    // If the engine becomes unavailable, that is treated like the end of the stream, and the caller
    // reconnects.
  } finally {
    signal.removeEventListener('abort', stop);
  }
}

function parseEvent(line: string): RuntimeEvent | undefined {
  const { Action, Actor } = JSON.parse(line) as EngineEvent;
  const type = TYPES[Action ?? ''];
  const podUid = Actor?.Attributes?.[LABEL.podUid];
  return type === undefined || podUid === undefined || Actor?.ID === undefined
    ? undefined
    : { type, podUid, id: Actor.ID };
}
