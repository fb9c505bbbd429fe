import { mainFile, sourceFile } from './main-file.ts';

/** How kubelab starts its own processes: with the same Node, the same memory flags and the component's main file. */
const MAINS: Readonly<Record<string, string>> = {
  'etcd-lite': '@kubelab/etcd-lite/main',
  apiserver: '@kubelab/apiserver/main',
  scheduler: '@kubelab/scheduler/main',
  'controller-manager': '@kubelab/controller-manager/main',
  kubelet: '@kubelab/kubelet/main',
  'kube-proxy': '@kubelab/kube-proxy/main',
  dns: '@kubelab/dns/main',
  ingress: '@kubelab/ingress/main',
  lb: '@kubelab/lb/main',
  dashboard: '@kubelab/dashboard/main',
  'docker-api': '@kubelab/kubelet/docker-api',
  node: '@kubelab/node/main',
  'node-helpers': '@kubelab/node/helpers',
  images: '@kubelab/images/main',
  supervisor: '@kubelab/supervisor/main',
  'shared-process': '@kubelab/supervisor/shared-process',
  'envtest-apiserver': '@kubelab/envtest/main',
  proxy: './proxy/main.ts',
  'compose-init': './compose/main.ts',
};

/** Components that can be run as commands with upstream's flags. */
export const COMPONENTS = Object.keys(MAINS);

/**
 * Small heaps, because a lab has two dozen processes on one machine. The young generation is small and memory is returned early, which
 * costs some speed that is not noticeable in a lab. It has its whole size from the start, as V8 would collect it more often otherwise. One
 * compiler thread is used instead of four, as in `./kubelab`.
 */
const NODE_OPTIONS = [
  '--min-semi-space-size=2',
  '--max-semi-space-size=2',
  '--v8-pool-size=1',
  '--disable-warning=ExperimentalWarning',
  '--disable-warning=DEP0123',
];

const OWN_OPTIONS: Readonly<Record<string, readonly string[]>> = {
  // An API server creates many short-lived objects for each request. With a larger young generation fewer of them are copied.
  apiserver: ['--min-semi-space-size=8', '--max-semi-space-size=8'],
  // The young generation grows when hundreds of nodes are busy.
  'shared-process': ['--max-semi-space-size=16'],
  // The dashboard mostly passes data on, so the optimizing compiler is not worth its memory there.
  dashboard: ['--no-opt'],
};

export interface ProcessWords {
  readonly command: string;
  readonly args: readonly string[];
}

/** The command that runs `kubelab <words>` as a separate process. */
export function kubelabCommand(words: readonly string[]): ProcessWords {
  const [component = '', ...rest] = words;
  return {
    command: process.execPath,
    args: [
      ...NODE_OPTIONS,
      ...(OWN_OPTIONS[component] ?? []),
      mainFile(component, mainOf(component)),
      ...rest,
    ],
  };
}

function mainOf(component: string): string {
  const main = MAINS[component];
  if (main === undefined) throw new Error(`no component "${component}"`);
  return main;
}

/** The source file that starts a component. */
export function sourceOf(component: string): string {
  return sourceFile(component, mainOf(component));
}

/** Runs a component in this process, as for `kubelab etcd-lite --help`. */
export async function runComponentHere(component: string, argv: readonly string[]): Promise<void> {
  const module = (await import(sourceOf(component))) as { main(argv: readonly string[]): Promise<void> };
  await module.main(argv);
}
