import { mainFile, sourceFile } from './main-file.ts';

/**
 * How kubelab starts its own processes: with the same Node, the same memory flags and the component's main
 * file.
 */
const MAINS: Readonly<Record<string, string>> = {
  'etcd-lite': '@kubelab/etcd-lite/main',
  apiserver: '@kubelab/apiserver/main',
  scheduler: '@kubelab/scheduler/main',
  'controller-manager': '@kubelab/controller-manager/main',
  kubelet: '@kubelab/kubelet/main',
  'kube-proxy': '@kubelab/kube-proxy/main',
  dns: '@kubelab/dns/main',
  coredns: '@kubelab/dns/coredns',
  ingress: '@kubelab/ingress/main',
  lb: '@kubelab/lb/main',
  dashboard: '@kubelab/dashboard/main',
  'docker-api': '@kubelab/kubelet/docker-api',
  'cri-load': '@kubelab/kubelet/cri-load',
  node: '@kubelab/node/main',
  'node-helpers': '@kubelab/node/helpers',
  images: '@kubelab/supervisor/containers',
  supervisor: '@kubelab/supervisor/main',
  'shared-process': '@kubelab/supervisor/shared-process',
  'envtest-apiserver': '@kubelab/envtest/main',
  proxy: './proxy/main.ts',
  publisher: '@kubelab/supervisor/publisher',
  'compose-init': './compose/main.ts',
};

/** Components that can be run as commands with upstream's flags. */
export const COMPONENTS = Object.keys(MAINS);

const ONE_COMPILER = '--v8-pool-size=1';

/**
 * Node.js flags that keep heaps small, because a lab runs two dozen processes on one machine. They shrink
 * V8's young generation and release memory early, without slowing a lab noticeably. They also give V8 one
 * compiler thread instead of four, as `./kubelab` does.
 *
 * Avoid adding more V8 flags. Most of them stop Node from using the precompiled code of its built-in modules,
 * which delays the start of each process by 50 ms.
 */
const NODE_OPTIONS = ['--max-semi-space-size=1', '--no-parallel-scavenge', ONE_COMPILER];

// Disable V8's background threads for etcd. They run at the lowest priority, so on a busy machine etcd would
// have to wait for them, and their pending work would fill memory.
const ETCD_OPTIONS = ['--max-semi-space-size=2', '--single-threaded-gc', '--no-concurrent-recompilation'];

const OWN_OPTIONS: Readonly<Record<string, readonly string[]>> = {
  // An API server creates many short-lived objects for each request. With a larger young generation, V8's
  // garbage collector has to copy fewer of them. The initial size of the old generation postpones the first
  // full collection until the server has started. During startup, V8 would see a high allocation rate, and
  // let 30 MB of garbage accumulate before the next collection.
  apiserver: ['--max-semi-space-size=4', '--initial-old-space-size=28'],
  // These two run a light lab's API server. They do without the second flag, which delays the start.
  'light-supervisor': ['--max-semi-space-size=4'],
  'shared-process': ['--max-semi-space-size=4'],
  'etcd-lite': ETCD_OPTIONS,
  // Stored values count towards V8's memory limit. By default, V8 would run a full collection after every few
  // megabytes of new values.
  'large-etcd': [...ETCD_OPTIONS, '--heap-growing-percent=100'],
  // A larger young generation, because many nodes may be busy at once.
  'busy-shared-process': ['--max-semi-space-size=16'],
  // Limit heap growth, because a large lab has several of these processes. By default, V8 lets a heap grow to
  // four times its live size before it collects garbage.
  'large-shared-process': ['--max-semi-space-size=4', '--heap-growing-percent=50'],
  // With hundreds of nodes, so many requests are under way that a small heap would spend a third of the time
  // on collecting garbage.
  'large-control-plane': ['--max-semi-space-size=16', '--heap-growing-percent=150'],
};

/** Returns the Node.js flags of a component, or of a key of `OWN_OPTIONS`. */
export function nodeFlags(sizedAs: string): string[] {
  // Commands exit soon, so they keep V8's default heap.
  return sizedAs === 'kubelab' ? [ONE_COMPILER] : [...NODE_OPTIONS, ...(OWN_OPTIONS[sizedAs] ?? [])];
}

/** Returns the variables that the launcher or the image has set for Node.js, to pass them to a script. */
export function nodeVariables(): Record<string, string | undefined> {
  const { NODE_COMPILE_CACHE, MALLOC_ARENA_MAX, MALLOC_MMAP_THRESHOLD_ } = process.env;
  return { NODE_COMPILE_CACHE, MALLOC_ARENA_MAX, MALLOC_MMAP_THRESHOLD_ };
}

export interface ProcessWords {
  readonly command: string;
  readonly args: readonly string[];
}

/**
 * Returns the command that runs `kubelab <words>` as a separate process, with the V8 flags of the component
 * `sizedAs`.
 */
export function kubelabCommand(words: readonly string[], sizedAs = words[0] ?? ''): ProcessWords {
  const [component = '', ...rest] = words;
  return {
    command: process.execPath,
    args: [...nodeFlags(sizedAs), mainFile(component, mainOf(component)), ...rest],
  };
}

function mainOf(component: string): string {
  const main = MAINS[component];
  if (main === undefined) throw new Error(`unknown component "${component}"`);
  return main;
}

export function sourceOf(component: string): string {
  return sourceFile(component, mainOf(component));
}

/** Runs a component in this process, as for `kubelab etcd-lite --help`. */
export async function runComponentHere(component: string, argv: readonly string[]): Promise<void> {
  const module = (await import(sourceOf(component))) as { main(argv: readonly string[]): Promise<void> };
  await module.main(argv);
}
