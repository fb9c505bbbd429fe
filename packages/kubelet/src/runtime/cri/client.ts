import { errorMessage, must } from '@kubelab/component-base';
import { goStatusText, loadProto, RpcError, StatusCode } from '@kubelab/rpc';
import { Channel } from '@kubelab/rpc/client';
import { ignoreNotFound, RuntimeError } from '../../core/runtime.ts';
import type { ContainerStatus, PodSandboxStatus } from './messages.ts';

/** The two calls for each list. The streaming one has no limit on the size of the list. */
const LISTS = {
  sandboxes: { streaming: 'StreamPodSandboxes', unary: 'ListPodSandbox', field: 'items' },
  containers: { streaming: 'StreamContainers', unary: 'ListContainers', field: 'containers' },
  images: { streaming: 'StreamImages', unary: 'ListImages', field: 'images' },
} as const;

/** Calls the two services of a CRI runtime. Errors are `RuntimeError`s. */
export class CriClient {
  readonly channel: Channel;
  /** `containerd` or `cri-o`; undefined until the runtime has responded to `version`. */
  runtimeName: string | undefined;
  readonly #runtime = loadProto('cri').service('runtime.v1.RuntimeService');
  readonly #images = loadProto('cri').service('runtime.v1.ImageService');
  /** Becomes false when the runtime turns out to lack the streaming calls. */
  #streamsLists: boolean;

  /** `endpoint` is a URL such as `unix:///run/containerd/containerd.sock`. */
  constructor(endpoint: string, streamsLists = false) {
    this.#streamsLists = streamsLists;
    // Disable keepalive pings, because containerd disconnects clients that ping often.
    this.channel = new Channel(endpoint, { keepaliveTimeMs: 0 });
  }

  call<T>(rpc: string, request: object): Promise<T> {
    return withReason(this.channel.unary<T>(this.#runtime, rpc, request), rpc);
  }

  async list<T>(what: keyof typeof LISTS, request: object): Promise<T[]> {
    const { streaming, unary, field } = LISTS[what];
    type Page = Record<typeof field, T[]>;
    const service = what === 'images' ? this.#images : this.#runtime;
    if (!this.#streamsLists)
      return (await withReason(this.channel.unary<Page>(service, unary, request)))[field];

    try {
      const stream = this.channel.serverStream<Page>(service, streaming, request);
      return (await Array.fromAsync<Page>(stream)).flatMap((page) => page[field]);
    } catch (error) {
      if (!(error instanceof RpcError && error.code === StatusCode.UNIMPLEMENTED))
        throw runtimeError(error, streaming);
      this.#streamsLists = false;
      return this.list(what, request);
    }
  }

  /** `containerd://1.7.24` */
  async version(): Promise<string> {
    const { runtimeName, runtimeVersion } = await this.call<{ runtimeName: string; runtimeVersion: string }>(
      'Version',
      { version: 'v1' },
    );
    this.runtimeName = runtimeName;
    return `${runtimeName}://${runtimeVersion.replace(/^v/, '')}`;
  }

  async name(): Promise<string> {
    if (this.runtimeName === undefined) await this.version();
    return must(this.runtimeName);
  }

  /** Calls an RPC, and ignores the error if the sandbox or container does not exist. */
  async callIfExists(rpc: string, request: object): Promise<void> {
    await this.call(rpc, request).catch(ignoreNotFound);
  }

  callImages<T>(rpc: string, request: object): Promise<T> {
    return withReason(this.channel.unary<T>(this.#images, rpc, request), rpc);
  }

  async sandboxStatus(podSandboxId: string): Promise<PodSandboxStatus> {
    return (await this.call<{ status: PodSandboxStatus }>('PodSandboxStatus', { podSandboxId })).status;
  }

  async containerStatus(containerId: string): Promise<ContainerStatus> {
    return (await this.call<{ status: ContainerStatus }>('ContainerStatus', { containerId })).status;
  }

  /** Returns the status of a sandbox or container, and the extra JSON from the runtime's verbose response. */
  async inspect<Status, Info>(what: 'sandbox' | 'container', id: string): Promise<Inspected<Status, Info>> {
    const [rpc, key] =
      what === 'sandbox' ? ['PodSandboxStatus', 'podSandboxId'] : ['ContainerStatus', 'containerId'];
    const { status, info } = await this.call<{ status: Status; info: Record<string, string> }>(rpc, {
      [key]: id,
      verbose: true,
    });
    return { status, info: JSON.parse(info['info'] ?? '{}') as Info };
  }

  close(): void {
    this.channel.close();
  }
}

/** Converts a call's error to a `RuntimeError`, whose reason tells the kubelet how to react. */
export async function withReason<T>(answer: Promise<T>, rpc = ''): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    throw runtimeError(error, rpc);
  }
}

/** The calls whose errors appear in events with their gRPC status. Others show only the description. */
const SHOWS_STATUS = new Set(['RunPodSandbox', 'StopPodSandbox', 'UpdateContainerResources', 'ExecSync']);

function runtimeError(error: unknown, rpc: string): RuntimeError {
  if (error instanceof RuntimeError) return error;
  const code = error instanceof RpcError ? error.code : undefined;
  const reason =
    code === StatusCode.NOT_FOUND ? 'not-found' : code === StatusCode.UNAVAILABLE ? 'down' : 'refused';
  if (
    error instanceof RpcError &&
    (rpc === 'PullImage' ? code !== StatusCode.UNKNOWN : SHOWS_STATUS.has(rpc))
  )
    return new RuntimeError(reason, goStatusText(error), { cause: error });
  return new RuntimeError(reason, errorMessage(error).replace(/^\d+ [A-Z_]+: /, ''), { cause: error });
}

type Inspected<Status, Info> = { readonly status: Status; readonly info: Info };
