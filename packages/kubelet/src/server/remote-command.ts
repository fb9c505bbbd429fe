import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import {
  acceptRemoteCommand,
  exitStatus,
  failure,
  refuseUpgrade,
  remoteCommandOptions,
  success,
} from '@kubelab/streams';
import { errorMessage } from '@kubelab/component-base';
import type { Runtime } from '../core/runtime.ts';
import { newestByName, type PodObject } from '../core/types.ts';
import type { Attacher } from './attach.ts';

export interface RemoteCommandRequest {
  readonly what: 'exec' | 'attach';
  readonly pod: PodObject;
  readonly container: string;
  readonly query: URLSearchParams;
}

/** Serves exec and attach on an upgraded connection, over WebSocket or SPDY/3.1. */
export async function serveRemoteCommand(
  { runtime, attacher }: { readonly runtime: Runtime; readonly attacher: Attacher },
  { what, pod, container, query }: RemoteCommandRequest,
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
): Promise<void> {
  const { containers } = await runtime.listPods(pod.metadata.uid);
  const record = newestByName(containers).get(container);
  const isThere =
    record !== undefined && (what === 'attach' ? attacher.accepts(record) : record.state === 'running');
  if (!isThere) {
    refuseUpgrade(socket, 404, `container not found ("${container}")`);
    return;
  }
  const options = remoteCommandOptions(query);
  if (!options.stdin && !options.stdout && !options.stderr) {
    refuseUpgrade(socket, 400, 'you must specify at least 1 of stdin, stdout, stderr');
    return;
  }
  const session = await acceptRemoteCommand(request, socket, head, options);
  if (session === undefined) return;
  try {
    if (what === 'attach') {
      await attacher.attach(record, session);
      await session.finish(success);
    } else {
      const code = await runtime.exec(record.id, query.getAll('command'), options.tty, session);
      await session.finish(exitStatus(code));
    }
  } catch (error) {
    const doing = what === 'attach' ? 'attaching to' : 'executing command in';
    const why = `error ${doing} container: ${errorMessage(error)}`;
    await session.finish(failure(`Internal error occurred: ${why}`));
  }
}
