/** Converts CRI's responses to the kubelet's types. */
import { LABEL, podOf } from '../../core/names.ts';
import type {
  AppliedResources,
  ContainerRecord,
  EngineFeatures,
  ImageInfo,
  PodSandbox,
} from '../../core/runtime.ts';
import { CRI_SIGNALS } from '../../core/signals.ts';
import { withoutAlias } from '../image-alias.ts';
import { RESOURCES_ANNOTATION, STOP_SIGNAL_ANNOTATION, TERMINAL_ANNOTATION } from './configs.ts';
import {
  CONTAINER_STATE,
  type ContainerStatus,
  type Image,
  type Int64,
  type PodSandboxStatus,
  SANDBOX_READY,
  type StatusResponse,
} from './messages.ts';

/** Converts nanoseconds to milliseconds; 0 means "not yet". */
export function timeMs(nanoseconds: Int64): number | undefined {
  return Number(nanoseconds) === 0 ? undefined : Math.floor(Number(nanoseconds) / 1e6);
}

export function sandboxRecord(status: PodSandboxStatus): PodSandbox {
  const isReady = status.state === SANDBOX_READY;
  const moreIps = (status.network?.additionalIps ?? []).map(({ ip }) => ip);
  return {
    id: status.id,
    pod: podOf(status.labels),
    attempt: status.metadata?.attempt ?? 0,
    isReady,
    createdAtMs: timeMs(status.createdAt) ?? 0,
    ip: isReady ? (status.network?.ip ?? '') : '',
    ...(isReady && moreIps.length > 0 ? { moreIps } : {}),
  };
}

export function containerRecord(status: ContainerStatus, sandboxId: string): ContainerRecord {
  const startedAtMs = timeMs(status.startedAt);
  const createdAtMs = timeMs(status.createdAt) ?? 0;
  const isRunning = status.state === CONTAINER_STATE.running;
  // A container that could not start is reported as exited, with a reason but without a start time.
  const hasEnded = status.state === CONTAINER_STATE.exited || status.state > CONTAINER_STATE.exited;
  const cannotStart = hasEnded && startedAtMs === undefined;
  const resources = resourcesOf(status.annotations[RESOURCES_ANNOTATION]);
  const stopSignal = CRI_SIGNALS[status.stopSignal ?? 0] ?? status.annotations[STOP_SIGNAL_ANNOTATION];
  const user = status.user?.linux;
  return {
    id: status.id,
    pod: podOf(status.labels),
    name: status.metadata?.name ?? '',
    attempt: status.metadata?.attempt ?? 0,
    sandboxId,
    hash: status.labels[LABEL.hash] ?? '',
    state: isRunning ? 'running' : hasEnded ? 'exited' : 'created',
    image: withoutAlias(status.image?.image ?? ''),
    imageId: withoutAlias(status.imageRef),
    tty: hasTerminal(status),
    createdAtMs,
    ...(stopSignal === undefined ? {} : { stopSignal }),
    ...(resources === undefined ? {} : { resources }),
    ...(user && {
      user: { uid: Number(user.uid), gid: Number(user.gid), groups: user.supplementalGroups.map(Number) },
    }),
    ...(startedAtMs === undefined ? {} : { startedAtMs }),
    ...(hasEnded
      ? {
          finishedAtMs: timeMs(status.finishedAt) ?? createdAtMs,
          exitCode: status.exitCode,
          oomKilled: status.reason === 'OOMKilled',
          ...(status.reason === 'Unknown' ? { isLost: true } : {}),
          ...(cannotStart && status.message !== '' ? { error: status.message } : {}),
        }
      : {}),
  };
}

/**
 * Reports whether the container was created with a terminal. CRI does not report this, so it is read from an
 * annotation.
 */
export function hasTerminal({ annotations }: ContainerStatus): boolean {
  return annotations[TERMINAL_ANNOTATION] === 'true';
}

function resourcesOf(text: string | undefined): AppliedResources | undefined {
  return text === undefined ? undefined : (JSON.parse(text) as AppliedResources);
}

export function imageInfo(image: Image): ImageInfo {
  return {
    id: image.id,
    names: image.repoTags.map(withoutAlias),
    digests: image.repoDigests.map(withoutAlias),
    sizeBytes: Number(image.size),
    user: image.uid === null ? image.username : String(image.uid.value),
    isPinned: image.pinned,
  };
}

/**
 * A runtime that does not report a feature, such as containerd 1.x, would silently ignore the corresponding
 * CRI fields.
 */
export function engineFeatures({ runtimeHandlers, features }: StatusResponse): EngineFeatures {
  const handlers = new Map(
    runtimeHandlers.map(({ name, features: own }) => [
      name,
      {
        userNamespaces: own?.userNamespaces === true,
        recursiveReadOnly: own?.recursiveReadOnlyMounts === true,
      },
    ]),
  );
  const byDefault = handlers.get('') ?? { userNamespaces: false };
  handlers.delete('');
  const strictGroups = features?.supplementalGroupsPolicy === true;
  return { ...byDefault, appArmor: false, seLinux: false, strictGroups, handlers };
}
