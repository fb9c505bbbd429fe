/**
 * Stops a container with its `lifecycle.stopSignal`. Older runtimes, such as containerd 1.6 and 1.7, ignore
 * that field of CRI and would send the image's signal. For those, the kubelet sends the signal itself.
 */
import { must } from '@kubelab/component-base';
import { ignoreNotFound } from '../../core/runtime.ts';
import { signalNumber } from '../../core/signals.ts';
import { STOP_SIGNAL_ANNOTATION } from './configs.ts';
import type { DialectContext } from './dialects.ts';
import { CONTAINER_STATE } from './messages.ts';

const POLL_MS = 100;

export async function stopContainer(
  { client, inventory, options: { clock } }: DialectContext,
  sendSignal: (id: string, signal: number) => Promise<void>,
  id: string,
  gracePeriodSeconds: number,
): Promise<void> {
  const stop = (timeout: number) => client.callIfExists('StopContainer', { containerId: id, timeout });
  const statusIfRunning = async () => {
    const status = await client.containerStatus(id).catch(ignoreNotFound);
    return status?.state === CONTAINER_STATE.running ? status : undefined;
  };
  if (gracePeriodSeconds <= 0) return stop(0);

  // A runtime that knows the field reports it in the container's status.
  const status = await statusIfRunning();
  const signal = status?.annotations[STOP_SIGNAL_ANNOTATION];
  if (signal === undefined || status?.stopSignal) return stop(gracePeriodSeconds);

  // A second call only shortens the grace period. Many programs would take a second signal as "exit now".
  const untilMs = clock.monotonic() + gracePeriodSeconds * 1000;
  if (!inventory.signaled.has(id)) {
    await sendSignal(id, must(signalNumber(signal))).catch(ignoreNotFound);
    inventory.signaled.add(id);
  }

  while (clock.monotonic() < untilMs && (await statusIfRunning()) !== undefined) await clock.sleep(POLL_MS);
  await stop(0);
}
