/**
 * Stops the containers when the whole lab stops. Unlike a node shutdown, this fails no pod and writes no
 * status, so the pods run again when the lab starts. `kubelab stop` creates a request file for each group of
 * pods in turn and signals the kubelet, which deletes the file when the group has stopped. The command
 * also leaves a file there that makes `kubelab start` restart this kubelet, in case the lab never stops.
 */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { logFailure } from '@kubelab/component-base';
import type { KubeletContext } from '../context.ts';
import { isCritical } from '../core/eviction.ts';
import type { ContainerRecord, Runtime } from '../core/runtime.ts';
import { containerNamed, GRACE_SECONDS_DEFAULT, type PodObject, type PodSnapshot } from '../core/types.ts';
import { namesIn, textOrEmpty, writeState } from '../files.ts';

/** What this needs from the pod manager. */
interface Pods {
  freeze(): void;
  stopContainers(pod: PodObject, snapshot: PodSnapshot, graceSeconds: number): Promise<void>;
}

/** The longest grace period of each group, as in a node shutdown. */
const GRACE_SECONDS_MAX = { ordinary: 10, critical: 5 } as const;
/** What the runtimes report for a container whose node lost power. */
const INTERRUPTED = { exitCode: 255, isLost: true } as const;

const requestsOf = (rootDir: string) => join(rootDir, 'lab-stop');
const interruptedOf = (rootDir: string) => join(rootDir, 'interrupted-containers');
const readIds = async (rootDir: string) => (await textOrEmpty(interruptedOf(rootDir))).split('\n');

/**
 * Announces that the kubelet takes requests, deletes those for the previous kubelet, and returns the runtime
 * that it must use. A Job's container may exit with 0 on SIGTERM without having done its work, so that
 * runtime reports it as interrupted.
 */
export async function prepareLabStop(runtime: Runtime, rootDir: string): Promise<Runtime> {
  await mkdir(requestsOf(rootDir), { recursive: true });
  for (const name of await namesIn(requestsOf(rootDir)))
    await rm(join(requestsOf(rootDir), name), { force: true });

  const ids = new Set(await readIds(rootDir));
  const marked = (run: ContainerRecord) =>
    run.state === 'exited' && ids.has(run.id) ? { ...run, ...INTERRUPTED } : run;
  async function listPods(podUid?: string) {
    const listing = await runtime.listPods(podUid);
    return { ...listing, containers: listing.containers.map(marked) };
  }
  // A copy would freeze the getters of a CRI runtime, which change once it has reported its name.
  return new Proxy(runtime, {
    get: (target, name): unknown => (name === 'listPods' ? listPods : Reflect.get(target, name)),
  });
}

/** Serves the pending requests. Afterwards, the kubelet runs no pods until it restarts. */
export async function stopForLab(context: KubeletContext, pods: Pods): Promise<void> {
  const { flags, log, runtime, workers } = context;
  const rootDir = flags['root-dir'];
  const requests = await namesIn(requestsOf(rootDir));
  for (const [group, secondsMax] of Object.entries(GRACE_SECONDS_MAX)) {
    if (!requests.includes(group)) continue;
    try {
      pods.freeze();
      const { containers, sandboxes } = await runtime.listPods();
      const before = await readIds(rootDir);
      const dependsOnExitCode = ({ pod: { uid }, name }: ContainerRecord) => {
        const pod = workers.byUid.get(uid)?.pod;
        const spec = pod && containerNamed(pod, name);
        return (spec?.restartPolicy ?? pod?.spec.restartPolicy) !== 'Always' || spec?.restartPolicyRules;
      };
      const interrupted = containers.filter((run) =>
        run.state === 'running' ? dependsOnExitCode(run) : before.includes(run.id),
      );
      await writeState(interruptedOf(rootDir), interrupted.map(({ id }) => id).join('\n'));
      const stop = (pod: PodObject) => {
        const isOwn = (run: Pick<ContainerRecord, 'pod'>) => run.pod.uid === pod.metadata.uid;
        const own = { containers: containers.filter(isOwn), sandboxes: sandboxes.filter(isOwn) };
        const seconds = Math.min(pod.spec.terminationGracePeriodSeconds ?? GRACE_SECONDS_DEFAULT, secondsMax);
        return pods
          .stopContainers(pod, own, seconds)
          .catch((err: unknown) => logFailure(log, 'failed to stop a pod', err));
      };
      await Promise.all(
        workers
          .pods()
          .filter((pod) => isCritical(pod) === (group === 'critical'))
          .map(stop),
      );
    } finally {
      await rm(join(requestsOf(rootDir), group), { force: true });
    }
  }
}
