import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { createInterface } from 'node:readline/promises';
import type { MemberLog } from '@kubelab/lab';
import { LineChooser, type LogRequest } from '../core/member-log.ts';

/** Sends a member's log as a kubelet sends a container's: first the requested last lines, then new ones. */
export async function sendMemberLog(
  log: MemberLog,
  component: string | undefined,
  request: LogRequest,
  response: ServerResponse,
): Promise<void> {
  response.writeHead(200, { 'content-type': 'text/plain' });
  response.flushHeaders();
  const chooser = new LineChooser(request, component);
  let bytesLeft = request.limitBytes ?? Number.POSITIVE_INFINITY;
  const send = async (line: string) => {
    const bytes = Buffer.from(`${line}\n`).subarray(0, bytesLeft);
    bytesLeft -= bytes.length;
    if (!response.write(bytes) && !response.destroyed)
      await Promise.race([once(response, 'drain'), once(response, 'close')]);
  };
  const { tailLines } = request;
  const last: string[] = [];
  for await (const line of createInterface({ input: await log.written() })) {
    const chosen = chooser.choose(line);
    if (chosen === undefined) continue;
    if (tailLines === undefined) await send(chosen);
    else {
      last.push(chosen);
      if (last.length > tailLines) last.shift();
    }
    if (bytesLeft <= 0 || response.destroyed) break;
  }
  for (const line of last) await send(line);
  if (request.follow && bytesLeft > 0 && !response.destroyed) {
    const coming = await log.coming();
    response.once('close', () => coming.destroy());
    coming.once('error', () => response.destroy());
    for await (const line of createInterface({ input: coming })) {
      const chosen = chooser.choose(line);
      if (chosen !== undefined) await send(chosen);
      if (bytesLeft <= 0 || response.destroyed) break;
    }
    coming.destroy();
  }
  response.end();
}
