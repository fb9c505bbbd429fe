import type { ComponentOptions, FlagSpecs } from '@kubelab/component-base';

type Member = ComponentOptions<FlagSpecs>;
/** Registers a shutdown listener. It replaces the SIGPWR signal that the member would receive if it had its own process. */
type OnShutdown = (listener: () => void) => void;

// The kubelets of one process share a semaphore, so that only a few of them start at a time.
let kubelets: ((onShutdown: OnShutdown) => Member) | undefined;

/** The members that can share a process, by the first word of their command. Each is loaded when it is first needed. */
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

/** Loads the member that a command starts, and returns it with its arguments. A hollow node consists only of its kubelet. */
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
