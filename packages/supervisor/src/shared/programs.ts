import type { ComponentOptions, FlagSpecs } from '@kubelab/component-base';

type Member = ComponentOptions<FlagSpecs>;
/**
 * Registers a listener for machine shutdown. A component that shares a process is notified this way instead
 * of by SIGPWR.
 */
type OnShutdown = (listener: () => void) => void;

// The kubelets of one process share a semaphore, so that only a few of them start at a time.
let kubelets: ((onShutdown: OnShutdown) => Member) | undefined;

/**
 * Loaders for the components that can share a process, keyed by the first word of the component's command
 * line. Each component is imported when it is first needed.
 */
const MEMBERS: Readonly<Record<string, (onShutdown: OnShutdown) => Promise<Member>>> = {
  'etcd-lite': async () => (await import('@kubelab/etcd-lite/member')).etcdLite,
  apiserver: async () => (await import('@kubelab/apiserver/member')).apiserver,
  lb: async () => (await import('@kubelab/lb/member')).lb,
  scheduler: async () => (await import('@kubelab/scheduler/member')).scheduler,
  'controller-manager': async () => (await import('@kubelab/controller-manager/member')).controllerManager,
  dashboard: async () => (await import('@kubelab/dashboard/member')).dashboard,
  kubelet: async (onShutdown) => {
    const { kubeletsInTurns } = await import('@kubelab/kubelet/member');
    return (kubelets ??= kubeletsInTurns())(onShutdown);
  },
};

/**
 * Loads the `Member` that runs `component`, and returns it with its arguments. For `node` this is the
 * kubelet, because a hollow node runs nothing else.
 */
export async function loadProgram(
  component: string,
  argv: readonly string[],
  onShutdown: OnShutdown,
): Promise<{ readonly member: Member; readonly argv: readonly string[] }> {
  if (component === 'node') {
    const { hollowKubeletArguments } = await import('@kubelab/node/hollow');
    return loadProgram('kubelet', hollowKubeletArguments(argv), onShutdown);
  }
  const load = MEMBERS[component];
  if (load === undefined) throw new Error(`"${component}" cannot share a process`);
  return { member: await load(onShutdown), argv };
}
