/** Writes the logs of kube-proxy and DNS where log collectors look for the logs of their pods. */
import { createHash } from 'node:crypto';
import { appendFileSync, mkdirSync, renameSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { attempt } from '@kubelab/component-base';
import type { BuiltInPod } from '@kubelab/kube-proxy';

/** The kubelet's default for containerLogMaxSize. */
const FILE_BYTES_MAX = 10 * 1024 * 1024;

/**
 * Returns the log file of the mirror pod that represents a component. The kubelet does not know such a pod,
 * so the file takes the place of the usual link. Collectors expect a container ID in its name.
 */
export function mirrorPodLog(component: string, nodeName: string): string {
  const pod = `${component}-${nodeName}`;
  const id = createHash('sha256').update(pod).digest('hex');
  return `/var/log/containers/${pod}_kube-system_${component}-${id}.log`;
}

/**
 * Returns the log file of a built-in pod's container, which prints nothing. The kubelet links and removes it.
 */
export function builtInPodLog({ name, uid, container, restartCount }: BuiltInPod): string {
  return `/var/log/pods/kube-system_${name}_${uid}/${container}/${restartCount}.log`;
}

/** Returns a logger's output that appends each line to the files in CRI's format. */
export function podLogOutput(files: () => readonly string[], bytesMax = FILE_BYTES_MAX) {
  const append = (path: string, text: string) => {
    const size = statSync(path, { throwIfNoEntry: false })?.size;
    if (size === undefined) mkdirSync(dirname(path), { recursive: true });
    else if (size >= bytesMax) renameSync(path, `${path}.1`);
    appendFileSync(path, text);
  };

  return {
    write(line: string): void {
      const text = `${new Date().toISOString().replace('Z', '000000Z')} stderr F ${line}`;
      // A full disk must not stop the component. The node's own log has the line too.
      for (const path of files()) attempt(() => append(path, text));
    },
  };
}
