import type { Clock } from '@kubelab/component-base';
import type { Runtime } from '../../core/runtime.ts';
import { ignoreNotFound } from '../../core/runtime.ts';
import { HttpError } from '../../http-error.ts';
import { CriClient } from '../../runtime/cri/client.ts';
import { criRuntime } from '../../runtime/cri/cri-runtime.ts';
import { Ctr } from '../../runtime/cri/ctr.ts';
import type {
  ContainerStatus,
  Image,
  ListedContainer,
  PodSandboxStatus,
} from '../../runtime/cri/messages.ts';
import { Tasks } from '../../runtime/cri/tasks.ts';
import { type Container, containerOf, type ContainerInfo, sandboxOf, type SandboxInfo } from './container.ts';
import { type ImageConfig, type NodeImage, nodeImage } from './image.ts';
import { fullName } from './names.ts';

type Info = { readonly info: Readonly<Record<string, string>> };

export interface EngineOptions {
  readonly endpoint: string;
  readonly clock: Clock;
  /** The folder for the named pipes of exec sessions. */
  readonly folder: string;
}

interface Created {
  readonly createdAtMs: number;
  readonly id: string;
}

/** Orders by creation time, newest first. Ties are broken by ID, so that the order is stable. */
function newestFirst(a: Created, b: Created): number {
  return b.createdAtMs - a.createdAtMs || (a.id < b.id ? -1 : 1);
}

/** Gives the Docker Engine API routes access to the node's containerd. */
export class NodeEngine {
  readonly cri: CriClient;
  readonly tasks: Tasks;
  readonly ctr: Ctr;
  readonly runtime: Runtime;
  readonly clock: Clock;
  readonly folder: string;

  constructor({ endpoint, clock, folder }: EngineOptions) {
    this.cri = new CriClient(endpoint);
    this.tasks = new Tasks(this.cri.channel);
    this.ctr = new Ctr(endpoint.replace(/^unix:\/\//, ''));
    this.runtime = criRuntime({
      endpoint,
      clock,
      nodeName: '',
      logRoot: '/var/log/pods',
      stateDir: folder,
      cgroupParent: undefined,
    });
    this.clock = clock;
    this.folder = folder;
  }

  close(): void {
    this.runtime.close();
    this.cri.close();
  }

  /** Lists all containers, including each pod's sandbox, newest first. */
  async containers(): Promise<Container[]> {
    const [{ containers }, { items }] = await Promise.all([
      this.cri.call<{ containers: ListedContainer[] }>('ListContainers', {}),
      this.cri.call<{ items: { id: string }[] }>('ListPodSandbox', {}),
    ]);
    const found = await Promise.all([
      ...containers.map(({ id }) => this.#container(id).catch(ignoreNotFound)), // removed since it was listed
      ...items.map(({ id }) => this.#sandbox(id).catch(ignoreNotFound)),
    ]);
    return found.flatMap((one) => one ?? []).toSorted(newestFirst);
  }

  /** Finds a container by name, ID or ID prefix. */
  async find(wanted: string): Promise<Container> {
    const all = await this.containers();
    const name = wanted.replace(/^\//, '');
    const exact = all.find((one) => one.id === name || one.name === name);
    if (exact !== undefined) return exact;
    const near = all.filter(({ id }) => name !== '' && id.startsWith(name));
    if (near.length > 1) throw new HttpError(400, `Multiple IDs found with provided prefix: ${wanted}`);
    const [one] = near;
    if (one === undefined) throw new HttpError(404, `No such container: ${wanted}`);
    return one;
  }

  async findRunning(wanted: string): Promise<Container> {
    const found = await this.find(wanted);
    if (found.state !== 'running') throw new HttpError(409, `container ${found.id} is not running`);
    return found;
  }

  async #container(containerId: string): Promise<Container> {
    const { status, info } = await this.cri.inspect<ContainerStatus, ContainerInfo>('container', containerId);
    return containerOf(status, info);
  }

  async #sandbox(podSandboxId: string): Promise<Container> {
    const { status, info } = await this.cri.inspect<PodSandboxStatus, SandboxInfo>('sandbox', podSandboxId);
    return sandboxOf(status, info, (await this.#image(info.image ?? ''))?.id ?? '');
  }

  async images(): Promise<NodeImage[]> {
    const { images } = await this.cri.callImages<{ images: Image[] }>('ListImages', {});
    const found = await Promise.all(images.map(({ id }) => this.#image(id)));
    return found.flatMap((one) => one ?? []).toSorted(newestFirst);
  }

  /** Finds an image by name, ID or ID prefix. */
  async findImage(wanted: string): Promise<NodeImage> {
    const byName = await this.#image(fullName(wanted));
    if (byName !== undefined) return byName;
    const start = wanted.replace(/^sha256:/, '');
    const all = /^[0-9a-f]{4,64}$/.test(start) ? await this.images() : [];
    const near = all.find(({ id }) => id.startsWith(`sha256:${start}`));
    if (near === undefined) throw new HttpError(404, `No such image: ${wanted}`);
    return near;
  }

  async #image(name: string): Promise<NodeImage | undefined> {
    const { image, info } = await this.cri.callImages<{ image: Image | null } & Info>('ImageStatus', {
      image: { image: name },
      verbose: true,
    });
    if (image === null) return undefined;
    const { imageSpec } = JSON.parse(info['info'] ?? '{}') as { imageSpec?: ImageConfig };
    return nodeImage(image, imageSpec ?? {});
  }
}
