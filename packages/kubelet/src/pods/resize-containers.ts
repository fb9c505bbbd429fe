import { errorMessage } from '@kubelab/component-base';
import { isSame, resizeProblem, resourceChange } from '../core/resize.ts';
import { containerResources } from '../core/resources.ts';
import { newestByName, podContainers, type PodRuntime } from '../core/types.ts';
import { killContainer, type Worker } from './carry-out.ts';

/** Interval at which a deferred resize is tried again, because other pods may have ended. */
const RETRY_MS = 5_000;
/** The waker's key for changes of running containers. */
const RESIZE = 'resize';

/** Accepts or refuses the resources that the pod requests. */
export function decideResize({ deps, view, waker }: Worker): void {
  const wanted = view.wantedResize;
  if (wanted === undefined) {
    view.resizeProblem = undefined;
    return;
  }
  const others = deps.workers.admitted().filter((other) => other.metadata.uid !== wanted.metadata.uid);
  const [pinned] = deps.parts.flatMap((part) => part.resizeProblem?.(wanted) ?? []);
  const problem =
    pinned === undefined
      ? resizeProblem(wanted, others, deps.facts.allocatable)
      : ({ reason: 'Infeasible', message: pinned } as const);
  if (problem !== undefined && problem.reason !== view.resizeProblem?.reason) {
    deps.event(
      wanted,
      'Warning',
      `Resize${problem.reason}`,
      `Pod resize ${problem.reason}: ${problem.message}`,
    );
  }
  view.resizeProblem = problem;
  if (problem === undefined) view.allocate();
  else waker.after(RETRY_MS);
}

/** Gives the pod and its running containers the allocated resources. Returns true after a change, which needs another pass. */
export async function resizeContainers(worker: Worker, runtime: PodRuntime): Promise<boolean> {
  const { deps, view, waker } = worker;
  const records = newestByName(runtime.containers);
  const changes = podContainers(view.pod).flatMap(({ spec, kind }) => {
    const record = records.get(spec.name);
    if (record?.state !== 'running' || kind === 'ephemeral' || kind === 'init') return [];
    const wanted = containerResources(view.pod, spec, deps.facts.size);
    const change = resourceChange(spec, record, wanted);
    return change === undefined ? [] : [{ spec, record, change }];
  });
  const { resources } = view.pod.spec;
  if (changes.length === 0 && isSame(resources, view.appliedResources)) {
    view.resizing = undefined;
    return false;
  }
  if (waker.isTooEarly(RESIZE)) return false;
  if (view.resizing === undefined) {
    view.resizing = {};
    view.tell(runtime);
  }
  try {
    const resize = async () => {
      for (const { spec, record, change } of changes) {
        if (change.needsRestart) await killContainer(worker, { record, spec, reason: 'resized' }, runtime);
        else await deps.runtime.updateContainerResources(record.id, change.resources);
      }
    };
    await (deps.cgroups === undefined ? resize() : deps.cgroups.resize(view.pod, resize));
    view.appliedResources = resources;
    waker.succeeded(RESIZE);
    deps.event(view.pod, 'Normal', 'ResizeCompleted', 'Pod resize completed');
    view.resizing = undefined;
  } catch (error) {
    view.resizing = { error: errorMessage(error) };
    deps.event(view.pod, 'Warning', 'ResizeError', `Pod resize failed: ${errorMessage(error)}`);
    waker.failed(RESIZE);
    view.tell(runtime);
    return false;
  }
  view.runtime = undefined;
  return true;
}
