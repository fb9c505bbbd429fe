/** Emulates the kubelet for the operator's Pod, which runs as a process on this machine. */
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { availableParallelism, totalmem } from 'node:os';
import { join, resolve } from 'node:path';
import { type ConfigMap, type Container, type Pod, type Secret, ServiceAccount } from '@kubelab/api';
import { errorMessage, harmless, ifMissing, must, realClock } from '@kubelab/component-base';
import { removeTree } from '@kubelab/component-base/remove-tree';
import {
  API_SERVER_NAMES,
  type ApiRequest,
  type Launch,
  type Observer,
  type OperatorPod,
  type Proxy,
} from '@kubelab/crashtest';
import {
  containerEnv,
  expandAll,
  expandPath,
  type FieldContext,
  type PayloadSources,
  secretTexts,
  volumePayload,
  writeAtomically,
} from '@kubelab/kubelet/container-inputs';
import { CERTIFICATE_NAME } from './certificates.ts';
import { Installation, type InstallOptions, type Manifests } from './install.ts';
import { type Isolation, LOOPBACK } from './isolation.ts';
import { commandLine, isShellScript } from './operator-spec.ts';
import { Relocation, withoutLeaderElection } from './relocation.ts';
import { type Mount, neededPaths } from './root-folder.ts';
import { Routes } from './routes.ts';

export interface LocalPodOptions extends Omit<InstallOptions, 'client'> {
  readonly manifests: Manifests;
  readonly isolation: Isolation;
  /** A temporary folder for the volumes. */
  readonly folder: string;
}

interface Installed {
  readonly observer: Observer;
  readonly pod: Pod;
  readonly container: Container;
  readonly routes: Routes;
  readonly token: string;
  /** Set if the volumes cannot be mounted. */
  readonly relocation: Relocation | undefined;
}

const TOKEN_SECONDS = 30 * 24 * 3600;
const PROBE_EVERY_MS = 100;
const VERBS: Readonly<Record<string, string>> = { POST: 'create', PUT: 'update' };

export class LocalPod implements OperatorPod {
  readonly #options: LocalPodOptions;
  #installed: Installed | undefined;
  #ca = '';
  #syncedCount = -1;
  #checks = new Map<string, () => Promise<boolean>>();
  /**
   * The state of the current operator process: the checks that it has passed, and the time of its next probe.
   */
  #process = { passed: new Set<string>(), probeMs: Infinity };

  constructor(options: LocalPodOptions) {
    this.#options = options;
  }

  get whyNotReady(): string | undefined {
    return this.#checks.keys().find((failure) => !this.#process.passed.has(failure));
  }

  get lacksCertificate(): boolean {
    return (this.#installed?.pod.spec.volumes ?? []).some(
      ({ name, secret: { secretName } = {} }) =>
        secretName !== undefined &&
        CERTIFICATE_NAME.test(name + secretName) &&
        Object.keys(this.#secret(secretName)?.data ?? {}).length === 0,
    );
  }

  async install(observer: Observer, setup: () => Promise<void>): Promise<string> {
    const { manifests, isolation, folder, warn } = this.#options;
    const { client } = observer;
    const pod = await new Installation(manifests, { ...this.#options, client }).run(setup);
    const { containers, initContainers = [], serviceAccountName: name = 'default' } = pod.spec;
    const container = must(containers.find((one) => one.name === manifests.operator.container));
    for (const other of [...initContainers, ...containers])
      if (other !== container && other.name !== 'kube-rbac-proxy')
        warn(`the container "${other.name}" of the operator's Pod will not be run.`);
    if (isShellScript([...(container.command ?? []), ...(container.args ?? [])]))
      warn('the container runs a shell script, so its arguments are ignored; pass them after "--".');
    // The token is not bound to the Pod, so that it stays valid if the workload deletes the Pod.
    const request = {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      spec: { expirationSeconds: TOKEN_SECONDS },
    };
    const account = { name, namespace: pod.metadata.namespace };
    const { token } = (
      await client.createSubresource<{ status: { token: string } }>(ServiceAccount, account, 'token', request)
    ).status;
    const routes = new Routes(pod, container, isolation);
    const targets = (container.volumeMounts ?? []).map(({ mountPath }) => resolve('/', mountPath));
    const relocation =
      isolation.whyNoMounts === undefined
        ? undefined
        : new Relocation(join(folder, 'container'), targets, warn);
    this.#installed = { observer, pod, container, routes, token, relocation };
    await Promise.all(['services', 'secrets', 'configmaps'].map((resource) => observer.catchUp(resource)));
    await routes.update(client, observer.objects());
    return token;
  }

  async begin(proxy: Proxy): Promise<void> {
    const { isolation, folder } = this.#options;
    isolation.proxyPort = proxy.port;
    this.#ca = proxy.ca;
    await removeTree(join(folder, 'volumes'));
  }

  async launch(local: Launch): Promise<Launch> {
    const { isolation, folder } = this.#options;
    const { pod, container, relocation } = must(this.#installed);
    const [hostname, kubeconfig] = [
      pod.spec.hostname ?? pod.metadata.name.slice(0, 63),
      must(local.env.KUBECONFIG),
    ];
    const port = String(isolation.apiPort);
    const config = (await readFile(kubeconfig, 'utf8'))
      .replace(/(?<="server": "https:\/\/127\.0\.0\.1:)\d+/, port)
      .replace('"namespace": "default"', `"namespace": "${pod.metadata.namespace}"`);
    await writeFile(kubeconfig, config);
    const services = new Map([['HOSTNAME', hostname]]);
    if (relocation === undefined)
      services.set('KUBERNETES_SERVICE_HOST', LOOPBACK).set('KUBERNETES_SERVICE_PORT', port);
    let variables: Map<string, string>;
    try {
      const objects = (kind: string, name: string) =>
        kind === 'Secret'
          ? this.#secret(name) && secretTexts(this.#secret(name)?.data)
          : this.#configMap(name) && { ...this.#configMap(name)?.data };
      variables = containerEnv({ container, services, objects, fields: this.#fields() });
      await this.#writeVolumes();
    } catch (cause) {
      throw new Error(
        `the operator's Pod cannot start: ${errorMessage(cause)}. Create the missing object in --setup.`,
        {
          cause,
        },
      );
    }
    const mounts: Mount[] = [];
    for (const { name, mountPath, subPath = '', subPathExpr, readOnly } of container.volumeMounts ?? []) {
      const volume = join(folder, 'volumes', name);
      const source = join(volume, subPathExpr === undefined ? subPath : expandPath(subPathExpr, variables));
      if (!existsSync(source)) await mkdir(source, { recursive: true });
      mounts.push({
        source,
        target: resolve('/', mountPath),
        isReadOnly: readOnly === true || existsSync(join(volume, '..data')),
      });
    }
    const [command = [], args = []] = [
      expandAll(container.command, variables),
      expandAll(container.args, variables),
    ];
    const words = commandLine(local.words, { command, args });
    // Keep the local PATH, because the container's PATH would not find the programs on this machine.
    const envWith = (TMPDIR: string, own: Iterable<readonly [string, string]>) => ({
      ...local.env,
      TMPDIR,
      ...Object.fromEntries(own),
      PATH: local.env.PATH,
      KUBECONFIG: kubeconfig,
    });
    this.#process = { passed: new Set(), probeMs: 0 };
    this.#syncedCount = -1;
    if (relocation !== undefined) {
      relocation.start(mounts);
      const relocated = relocation.commandLine(words, local.words);
      const own = [...variables].map(([name, value]) => [name, relocation.text(value)] as const);
      relocation.explain(isolation.whyNoMounts ?? '');
      return {
        words: withoutLeaderElection(relocated, local.words, variables.keys(), this.#options.warn),
        env: envWith(relocation.temporaryFolder, own),
      };
    }
    await mkdir(folder, { recursive: true });
    const hosts = join(folder, 'hosts');
    const names = [hostname, ...(isolation.apiPort === 443 ? API_SERVER_NAMES : [])];
    await writeFile(
      hosts,
      `${(await readFile('/etc/hosts', 'utf8').catch(ifMissing)) ?? ''}\n${LOOPBACK} ${names.join(' ')}\n`,
    );
    mounts.unshift({ source: hosts, target: '/etc/hosts', isReadOnly: true });
    return {
      words: [
        ...(await isolation.prefix(join(folder, 'container'), hostname, mounts, neededPaths(local))),
        ...words,
      ],
      env: envWith('/tmp', variables),
    };
  }

  async sync(): Promise<void> {
    const { observer, routes } = must(this.#installed);
    const [seenCount, present] = [this.#syncedCount, this.#process];
    this.#syncedCount = observer.changes.length;
    const changed = observer.changes.slice(Math.max(0, seenCount)).map(({ resource }) => resource);
    if (
      seenCount === -1 ||
      changed.some((one) =>
        /^(secrets|configmaps|services|customresourcedefinitions|\w+webhookconf)/.test(one),
      )
    ) {
      await this.#writeVolumes().catch(harmless('like a kubelet, keep the old files if a refresh fails'));
      await routes.update(observer.client, observer.objects()).catch(() => {
        // The next sync tries again.
        this.#syncedCount = -1;
      });
      this.#checks = routes.checks(observer.objects());
    }
    if (this.whyNotReady === undefined || realClock.monotonic() < present.probeMs) return;
    present.probeMs = Infinity;
    const pending = [...this.#checks].filter(([failure]) => !present.passed.has(failure));
    // A check that throws has not passed, and is repeated.
    void Promise.allSettled(
      pending.map(async ([failure, passes]) => (await passes()) && present.passed.add(failure)),
    ).then(() => (present.probeMs = realClock.monotonic() + PROBE_EVERY_MS));
  }

  onForbidden({ verb, method, resource, subresource }: ApiRequest): void {
    const action = verb === 'write' ? (VERBS[method] ?? method.toLowerCase()) : verb;
    const account = this.#installed?.pod.spec.serviceAccountName;
    this.#options.warn(
      `the service account ${account} is not allowed to ${action} ${resource}${subresource === '' ? '' : `/${subresource}`} (RBAC).`,
    );
  }

  #secret(name: string): Secret | undefined {
    const { observer, pod } = must(this.#installed);
    return observer.get('secrets', { name, namespace: pod.metadata.namespace });
  }

  #configMap(name: string): ConfigMap | undefined {
    const { observer, pod } = must(this.#installed);
    const found: ConfigMap | undefined = observer.get('configmaps', {
      name,
      namespace: pod.metadata.namespace,
    });
    // Add the proxy's CA to kube-root-ca.crt, because the operator reaches the API server through the proxy.
    return name === 'kube-root-ca.crt'
      ? ({ ...found, data: { 'ca.crt': this.#ca + (found?.data?.['ca.crt'] ?? '') } } as ConfigMap)
      : found;
  }

  #fields(): FieldContext {
    const { observer, pod } = must(this.#installed);
    const [nodeName] = observer
      .objects()
      .flatMap(({ kind, metadata }) => (kind === 'Node' ? metadata.name : []))
      .sort();
    const allocatable = { cpuMillis: 1000 * availableParallelism(), memoryBytes: totalmem() };
    return {
      pod: { ...pod, spec: { ...pod.spec, nodeName } },
      podIps: [LOOPBACK],
      hostIps: [LOOPBACK],
      allocatable,
    };
  }

  async #writeVolumes(): Promise<void> {
    const { pod, container, token, relocation } = must(this.#installed);
    const sources: PayloadSources = {
      objects: {
        configMap: async (_, name) => this.#configMap(name),
        secret: async (_, name) => this.#secret(name),
      },
      tokens: { token: async () => token },
      fields: () => this.#fields(),
    };
    for (const volume of pod.spec.volumes ?? []) {
      if (!container.volumeMounts?.some(({ name }) => name === volume.name)) continue;
      const files = await volumePayload(pod, volume, sources);
      // The process runs as the current user, regardless of the user that the Pod specifies.
      const payload = new Map(
        [...(files ?? [])].map(([path, { content, mode }]) => [
          path,
          { content: relocation?.file(content, pod.metadata.namespace ?? '') ?? content, mode: mode | 0o400 },
        ]),
      );
      if (files !== undefined) writeAtomically(join(this.#options.folder, 'volumes', volume.name), payload);
    }
    relocation?.link();
  }
}
